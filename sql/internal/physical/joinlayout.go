package physical

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/multijoin"
	"github.com/weirstream/weir/sql/internal/joinedit"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file connects multi-way joins with package joinedit, so that an edited query can keep their rows. layout
// describes a join for the comparison of two versions of a job. inheritRows applies the result of that comparison to
// the new version's operator.

// allowsEdits reports whether n is a multi-way join whose rows an edited query can take over. Downstream of a shared source it is
// not, because that source decides by itself which tables it reads again after an edit.
func (b *builder) allowsEdits(n *logical.Node) bool {
	return n.Kind == logical.KindMultiJoin && b.sharedIdentity(n) == ""
}

// inheritRows gives an edited multi-way join the rows of the previous version of its job.
func (b *builder) inheritRows(n *logical.Node, step *jobgraph.Node) {
	edit := b.Renamed[jobconfig.EditedJoin+step.UID]
	if edit == "" || !b.allowsEdits(n) {
		return
	}
	from, err := b.of(n).chain.layout().Predecessor(edit)
	if err != nil {
		step.Check = func() error { return err }
		return
	}
	create := step.New
	step.Inner, step.New = []string{from.UID}, func() operators.Operator { return multijoin.Inheriting(create(), from) }
}

// layout describes the state of the chain's multi-way join. Its inputs have the parents and keys with which the
// operator stores them, after rooted has chosen the root. The digest Joins is of the joins as the query has them, so it
// does not depend on that choice.
func (c *joinChain) layout() (l joinedit.Layout) {
	for i, spec := range c.rooted() {
		n, written := c.inputs[i], c.specs[i]
		in := joinedit.Input{
			Tables: n.TableList(), Rows: selectionOf(n), Columns: layoutColumns(n),
			Parent: spec.Parent, Keys: spec.Keys, ParentKeys: spec.ParentKeys, Outer: spec.Outer, Unique: spec.Unique,
		}
		l.Inputs, l.Joins = append(l.Inputs, in), digest(l.Joins, in.Rows, written.Parent, written.Outer, logical.Origins(n, written.Keys))
		if i > 0 {
			l.Joins = digest(l.Joins, logical.Origins(c.inputs[written.Parent], written.ParentKeys))
		}
	}
	fields := c.fields()
	for _, x := range c.conditions {
		l.Joins = digest(l.Joins, logical.NewBound(x, func(position int) (logical.Field, bool) {
			input, _ := c.locate(position)
			return logical.Field{Lineage: fmt.Sprint(input, fields[position].Origin())}, true
		}).Field.Origin())
	}
	return l
}

// selectionOf returns joinedit.Input.Rows for the input top: a digest of the nodes that decide which rows it has. It
// leaves out projections, so it stays the same if a query only selects other columns.
func selectionOf(top *logical.Node) (text string) {
	for _, n := range logical.InputsFirst(top) {
		switch {
		case n.IsFilter():
			for _, c := range logical.OpOf[logical.FilterOp](n).Conditions {
				text = digest(text, c.Field.Origin())
			}
		case !n.IsProjection():
			text = digest(text, n.Kind, n.Text)
		}
	}
	return text
}

// layoutColumns describes the columns of n. Two versions of a query match their columns by origin, which is the
// column's expression in terms of the tables' columns.
//
// An origin can be ambiguous. It does not name its table, which matters downstream of a join or a union, and different
// columns may share one, as two calls of LAG do. An ambiguous origin gets a suffix such as "(2 of 5)", so it matches
// only at the same position among as many columns.
func layoutColumns(n *logical.Node) (all []joinedit.Column) {
	isCombined := slices.ContainsFunc(logical.InputsFirst(n), func(up *logical.Node) bool { return len(up.Inputs) > 1 })
	for i, f := range n.Columns {
		c := joinedit.Column{Origin: f.Origin() + " " + f.Type.Nullable().String(), Form: joinedit.FormOf(f.Type), NotNull: f.Type.NotNull}
		isAmbiguous := isCombined
		for k, other := range n.Columns {
			isCopy := k == i || n.Mapping != nil && n.Mapping[i] >= 0 && n.Mapping[i] == n.Mapping[k]
			isAmbiguous = isAmbiguous || !isCopy && other.Origin() == f.Origin()
		}
		if isAmbiguous {
			c.Origin += fmt.Sprintf(" (%d of %d)", i+1, len(n.Columns))
		}
		all = append(all, c)
	}
	return all
}

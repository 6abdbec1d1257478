package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file tells a source which other scan its rows must match in a join. A source that has an index can then read the
// other scan's keys first, and look them up (dynamic filter pushdown). Unlike a runtime filter, it adds no operator.

// columnPair is an equality of a join: a column of the node that is filtered, and one of the node that has the values.
type columnPair struct{ own, other int }

// joinFilters collects the filters of each scan.
type joinFilters struct {
	plan    *Plan
	readers map[*logical.Node]int
	byScan  map[*logical.Node][]contract.JoinFilter
}

// planJoinFilters follows the keys of each join upstream on both sides. It needs the sources that pushDown has made.
func (p *Plan) planJoinFilters() {
	order := logical.InputsFirst(p.sinks...)
	if len(order) > maxFilteredNodes || !slices.ContainsFunc(order, func(n *logical.Node) bool { return p.joinFiltered(n) != nil }) {
		return
	}
	f := joinFilters{p, map[*logical.Node]int{}, map[*logical.Node][]contract.JoinFilter{}}
	for _, n := range order {
		for _, in := range n.Inputs {
			f.readers[in]++
		}
	}
	for _, n := range order {
		for side := range n.Inputs {
			f.addJoin(n, side)
		}
	}
	for _, n := range order {
		if filters := f.byScan[n]; filters != nil {
			p.of(n).notes = append(p.of(n).notes, p.joinFiltered(n).FilterByJoins(filters)...)
		}
	}
}

// joinFiltered returns the source of n if it takes join filters, or else nil.
func (p *Plan) joinFiltered(n *logical.Node) contract.JoinFiltered {
	if n.Scan() == nil {
		return nil
	}
	source, _ := p.of(n).scan.Source.(contract.JoinFiltered)
	return source
}

// addJoin filters one side of n, if n is a join that drops the rows of that side which have no partner.
func (f joinFilters) addJoin(n *logical.Node, side int) {
	join := n.Join()
	if join == nil || join.Keeps(side) {
		return
	}
	var pairs []columnPair
	for k, own := range join.Keys[side] {
		if k >= len(join.NullSafe) || !join.NullSafe[k] {
			pairs = append(pairs, columnPair{own, join.Keys[1-side][k]})
		}
	}
	own, other := func(p *columnPair) *int { return &p.own }, func(p *columnPair) *int { return &p.other }
	trace(n.Inputs[side], pairs, own, f.mayDropUpstream, func(scan *logical.Node, pairs []columnPair) {
		if f.plan.joinFiltered(scan) == nil {
			return
		}
		always := func(*logical.Node, int) bool { return true }
		trace(n.Inputs[1-side], pairs, other, always, func(from *logical.Node, pairs []columnPair) { f.add(scan, from, pairs) })
	})
}

func (f joinFilters) add(scan, from *logical.Node, pairs []columnPair) {
	if from == scan || f.readers[scan] > 1 {
		return
	}
	var filter contract.JoinFilter
	for _, p := range pairs {
		filter.Columns, filter.OtherColumns = append(filter.Columns, p.own), append(filter.OtherColumns, p.other)
		if from.Scan() != nil {
			filter.OtherTypes = append(filter.OtherTypes, from.Scan().Read[p.other].Type)
		} else {
			filter.OtherTypes = append(filter.OtherTypes, from.Columns[p.other].Type)
		}
	}
	if values := logical.OpOf[logical.ValuesOp](from); values != nil {
		filter.Values = values.Batch
	} else {
		filter.Other = f.plan.of(from).scan.Source
	}
	f.byScan[scan] = append(f.byScan[scan], filter)
}

// mayDropUpstream reports whether dropping a row from an input of n only drops the rows of n that have its values, and
// affects no other reader.
func (f joinFilters) mayDropUpstream(n *logical.Node, input int) bool {
	if join := n.Join(); join != nil {
		return f.readers[n] == 1 && !join.Pads(input)
	}
	return f.readers[n] == 1 && n.Mapping != nil
}

// trace follows some columns of n upstream through the nodes that pass allows, and calls visit for each source that some
// of them are copied from. field selects the column of a pair that is followed. visit gets it as a column that the
// source reads.
func trace(n *logical.Node, pairs []columnPair, field func(*columnPair) *int, pass func(n *logical.Node, input int) bool,
	visit func(source *logical.Node, pairs []columnPair)) {
	var byInput [2][]columnPair
	for _, p := range pairs {
		input, c := copiedFrom(n, *field(&p))
		if c >= 0 {
			*field(&p) = c
			byInput[input] = append(byInput[input], p)
		}
	}
	for input, pairs := range byInput {
		switch {
		case pairs == nil:
		case len(n.Inputs) == 0:
			visit(n, pairs)
		case pass(n, input):
			trace(n.Inputs[input], pairs, field, pass, visit)
		}
	}
}

// copiedFrom returns the column of an input that has each value of column c of n, apart from null; -1 if there is none.
// For a scan, it is a column that the connector reads.
func copiedFrom(n *logical.Node, c int) (input, column int) {
	switch {
	case n.Scan() != nil || n.IsProjection() && n.Expressions != nil:
		if of := contract.UncastColumn(n.Expressions[c]); of != nil {
			return 0, of.Index
		}
	case n.Join() != nil && c >= len(n.Inputs[0].Columns):
		return 1, c - len(n.Inputs[0].Columns)
	case c < len(groupKeys(n)):
		return 0, groupKeys(n)[c]
	case n.Kind == logical.KindValues, n.Mapping != nil, n.Join() != nil, n.Sort() != nil,
		n.Kind == logical.KindRank && c < len(n.Inputs[0].Columns):
		return 0, c
	}
	return 0, -1
}

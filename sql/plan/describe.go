package plan

import (
	"cmp"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
)

// described is n.make, with operators that name the columns of their state in snapshots.
func (n *Node) described() func() operators.Operator {
	if !n.keepsRows() && !takesParts(n.Kind) || n.Kind == "LookupJoin" {
		return n.make
	}
	var d exec.Description
	if n.keys != nil {
		d.Key = namedColumns(n.Inputs[0], n.keys[0])
	}
	for _, in := range n.Inputs {
		if n.keepsRows() {
			d.Rows = append(d.Rows, namedColumns(in, upTo(len(in.Columns))))
		}
	}
	for _, c := range n.calls {
		a := exec.NamedAggregate{Text: cmp.Or(c.spec.Name, c.text), Call: c.call}
		for _, t := range c.call.Args {
			a.Args = append(a.Args, exec.NameOf("", t))
		}
		a.Call.Args = nil
		d.Aggregates = append(d.Aggregates, a)
	}
	return func() operators.Operator { return exec.Describe(n.make(), d) }
}

// namedColumns gives some columns of a step names of their own. One without a name is called by what it is made of.
func namedColumns(n *Node, columns []int) (all []exec.Named) {
	fields := make([]Field, len(columns))
	for i, c := range columns {
		fields[i] = Field{Name: keyNames(n, []int{c}), Type: n.Columns[c].Type}
	}
	for _, f := range uniquely(fields) {
		all = append(all, exec.NameOf(f.Name, f.Type))
	}
	return all
}

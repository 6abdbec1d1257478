package plan

import (
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
	"github.com/weirstream/weir/sql/types"
)

// Field is a column of a query.
type Field struct {
	Name string
	Type types.Type
	Time TimeKind
}

// TimeKind says whether a column is a time attribute.
type TimeKind = logical.TimeKind

// A column is no time attribute, one of event time, or one of processing time.
const (
	NoTime   = logical.NoTime
	Rowtime  = logical.Rowtime
	Proctime = logical.Proctime
)

// Node is a tree of operators that a program has built itself. The planner neither takes nor returns one: use
// Query.Explain to see a plan.
type Node struct {
	// Kind is the operator's name in Flink, and Text its arguments.
	Kind, Text string
	Inputs     []*Node
	Columns    []Field
}

// Changes reports whether the operator retracts rows. That is not known of a Node, so it returns false.
func (*Node) Changes() bool { return false }

// Explain renders the tree as Query.Explain does.
func (n *Node) Explain(changelog bool) string {
	plan := physical.New(&logical.Planner{}, nil)
	return plan.Explain(n.logical(map[*Node]*logical.Node{}), physical.ExplainOptions{Changelog: changelog})
}

func (n *Node) logical(known map[*Node]*logical.Node) *logical.Node {
	if known[n] == nil {
		known[n] = logical.NewCustom(n.Kind, n.Text)
		for _, in := range n.Inputs {
			known[n].Inputs = append(known[n].Inputs, in.logical(known))
		}
	}
	return known[n]
}

package logical

import "github.com/weirstream/weir/flow"

// State describes what the operator of a node stores. All fields except TTLs are hashed into the operator's UID or
// written to savepoints. Their values must therefore never change for a query that a release could run.
type State struct {
	// Description tells users what is stored, such as "groups of orders by customer".
	// It is empty for a stateless node. frozen.go has the formats.
	Description string
	// Parts name the pieces that can be restored one by one after the query has changed: the aggregates of a GROUP BY.
	Parts []string
	// Parameters renders the arguments that must stay the same for the state to be restored, such as the kind of a join
	// or the size of a window. The tables and the keys must stay the same too, and are not repeated here.
	Parameters string
	// AtEnd says that the operator emits its final rows at the end of its input, instead of updating them.
	AtEnd bool
	// Revised marks a node whose results a bug fix has changed, so that the state of older releases is wrong for it. An
	// example is an aggregate with ORDER BY, which older releases ignored. The node gets another UID, and so starts empty.
	Revised bool
	// TTLs has the time to live of each input's state; 0 means forever.
	TTLs []flow.Time
}

// HasState reports whether the operator stores anything, if only the position of a source or a sink.
func (n *Node) HasState() bool { return n.State.Description != "" }

// HasKeyedState reports whether n has state, and is neither a source nor a sink.
func (n *Node) HasKeyedState() bool { return n.HasState() && !n.IsSource() && n.Kind != KindSink }

// StoresRows reports whether the state of n is whole input rows, and not the accumulators of a GROUP BY.
func (n *Node) StoresRows() bool { return n.HasKeyedState() && !n.Kind.RestoresParts() }

// EmitAtEnd makes an updating operator emit only its final rows, at the end of its input. That changes its UID on
// purpose. With the state of the updating operator, it would emit rows again that were already emitted.
func (n *Node) EmitAtEnd() {
	n.Updating = false
	n.State.AtEnd = true
}

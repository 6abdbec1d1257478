package logical

// This file has the traversals of a plan, and the questions that depend on all nodes upstream of one.

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
)

// InputsFirst lists some nodes and all upstream of them in topological order: each once, and after its inputs.
func InputsFirst(tops ...*Node) (order []*Node) {
	seen := map[*Node]bool{}
	var visit func(all []*Node)
	visit = func(all []*Node) {
		for _, n := range all {
			if !seen[n] {
				seen[n] = true
				visit(n.Inputs)
				order = append(order, n)
			}
		}
	}
	visit(tops)
	return order
}

// preorder visits n and then the nodes upstream of it. It skips those in seen, and adds the others.
func (n *Node) preorder(seen map[*Node]bool, visit func(n *Node)) {
	if seen[n] {
		return
	}
	seen[n] = true
	visit(n)
	for _, in := range n.Inputs {
		in.preorder(seen, visit)
	}
}

// SkipAliases returns the first node, from n upstream, that does more than rename columns.
func (n *Node) SkipAliases() *Node {
	for n.Kind == KindAlias {
		n = n.Inputs[0]
	}
	return n
}

// CountReaders returns the number of readers of each node upstream of top. It looks through aliases.
func CountReaders(top *Node) map[*Node]int {
	readers := map[*Node]int{}
	for _, n := range InputsFirst(top) {
		if n.Kind == KindAlias {
			continue
		}
		for _, in := range n.Inputs {
			readers[in.SkipAliases()]++
		}
	}
	return readers
}

// tables returns the names of the tables upstream of n, each once. UIDs depend on their order (I2).
func (n *Node) tables() []string {
	var all []string
	n.preorder(map[*Node]bool{}, func(n *Node) {
		if (n.IsSource() || n.Step() != nil) && !slices.Contains(all, n.Text) {
			all = append(all, n.Text)
		}
	})
	return all
}

// Bounded reports whether all sources upstream of n are bounded.
func (n *Node) Bounded() bool {
	bounded := true
	n.preorder(map[*Node]bool{}, func(n *Node) {
		switch op := n.Op.(type) {
		case *ScanOp:
			bounded = bounded && op.Source.Bounded()
		case *contract.Step:
			bounded = bounded && op.Bounded
		}
	})
	return bounded
}

// HasWatermarks reports whether a node of a batch plan may get watermarks before the end of its input. Only the streams
// of a Go program have them. An operator that emits by watermarks must then still do so, or its rows would be late
// downstream.
func (n *Node) HasWatermarks() bool {
	return slices.ContainsFunc(InputsFirst(n), func(n *Node) bool { return n.Step() != nil })
}

// RetractingNode names the node at which the retractions of n originate, for error messages.
func (n *Node) RetractingNode() string {
	for {
		updating := slices.IndexFunc(n.Inputs, func(in *Node) bool { return in.Updating })
		if updating < 0 {
			return n.Kind.String() + " " + n.Text
		}
		n = n.Inputs[updating]
	}
}

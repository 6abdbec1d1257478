package logical

import "slices"

// A column is volatile if the retraction of a row may have another value there than its insert had: it comes from a non-deterministic
// function, a lookup, or the metadata of a changelog. Operators that look a retracted row up in their state must not compare it.

// VolatileColumns marks the volatile columns of each node, and has nil for one without any. nodes has a plan, inputs first.
func VolatileColumns(nodes []*Node) map[*Node][]bool {
	known := map[*Node][]bool{}
	for _, n := range nodes {
		known[n] = volatileColumns(n, known)
	}
	return known
}

// volatileColumns marks the volatile columns of n; nil if there are none. known has those of its inputs.
func volatileColumns(n *Node, known map[*Node][]bool) []bool {
	if !n.Updating {
		return nil
	}
	marks := make([]bool, len(n.Columns))
	switch {
	case n.Scan() != nil:
		copy(marks, n.Scan().Unstable)
	case n.Op == nil || n.IsFilter():
		for _, in := range n.Inputs {
			for c, is := range known[in] {
				marks[c] = marks[c] || is
			}
		}
	case n.IsCalc():
		for c, x := range n.Expressions {
			marks[c] = IsVolatile(x, known[n.Inputs[0]])
		}
	case n.Kind == KindLookupJoin || n.Kind == KindTemporalJoin,
		n.Kind == KindCorrelate || n.Kind == KindWindowFunction:
		in := n.Inputs[0]
		copy(marks, known[in])
		for c := len(in.Columns); c < len(marks); c++ {
			marks[c] = known[in] != nil || n.Kind == KindLookupJoin || n.Kind == KindTemporalJoin
		}
	}
	if !slices.Contains(marks, true) {
		return nil
	}
	return marks
}

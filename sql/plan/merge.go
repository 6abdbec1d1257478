package plan

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/expr"
)

// sameExpressions is Node.same and Node.reads of a step that works expressions out.
func sameExpressions(what string, all []bound) (same string, reads []int) {
	texts, repeatable := []string{what}, true
	for _, b := range all {
		if b.x == nil {
			return "", nil
		}
		if b.column < 0 || what == "where" {
			reads = append(reads, b.uses()...)
		}
		texts, repeatable = append(texts, b.x.String()), repeatable && expr.IsDeterministic(b.x)
	}
	if !repeatable {
		return "", reads
	}
	return strings.Join(texts, "\n"), reads
}

// merged has steps that do the same with the same rows run once.
func merged(sinks []*Node) []*Node {
	known, as := map[string]*Node{}, map[*Node]*Node{}
	var visit func(n *Node) *Node
	visit = func(n *Node) *Node {
		if m := as[n]; m != nil {
			return m
		}
		as[n] = n
		id := n.Kind + "\n" + n.same
		for i, in := range n.Inputs {
			n.Inputs[i] = visit(in)
			id += fmt.Sprintf("\n%p", n.Inputs[i].real())
		}
		if n.same == "" {
			return n
		}
		if m := known[id]; m != nil {
			as[n] = m
			return m
		}
		known[id] = n
		return n
	}
	for _, s := range sinks {
		visit(s)
	}
	return sinks
}

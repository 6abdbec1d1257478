package rules

import (
	"fmt"

	"github.com/weirstream/weir/sql/internal/logical"
)

// mergeCommon makes nodes that do the same with the same rows one node. It runs in all modes.
func mergeCommon(sinks []*logical.Node) {
	known, as := map[string]*logical.Node{}, map[*logical.Node]*logical.Node{}
	var visit func(n *logical.Node) *logical.Node
	visit = func(n *logical.Node) *logical.Node {
		if m := as[n]; m != nil {
			return m
		}
		as[n] = n
		id := n.Kind.String() + "\n" + n.Digest
		for i, in := range n.Inputs {
			n.Inputs[i] = visit(in)
			id += fmt.Sprintf("\n%p", n.Inputs[i].SkipAliases())
		}
		if n.Digest == "" {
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
}

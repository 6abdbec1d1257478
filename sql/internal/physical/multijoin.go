package physical

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/multijoin"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file replaces chains of regular joins by multi-way joins. The logical plan keeps the chain, and the choice for its
// last join names the node that runs in its place. That node has the same columns and the same partitioning.

// planMultiJoins finds the longest chains, from the sources on.
func (p *Plan) planMultiJoins() {
	nodes, readers := logical.InputsFirst(p.sinks...), map[*logical.Node]int{}
	for _, n := range nodes {
		for _, in := range n.Inputs {
			readers[in]++
		}
	}
	unavailable, ordered := WhyJoinsStayAsWritten(&p.planner.Settings, nodes), orderedNodes(nodes)
	chains, refused := map[*logical.Node]*joinChain{}, map[*logical.Node]string{}
	for _, n := range nodes {
		if n.Kind != logical.KindJoin {
			continue
		}
		refused[n] = cmp.Or(unavailable, p.obstacle(n))
		if refused[n] == "" && ordered[n] && n.Join().MultiJoin == logical.MultiJoinIfCheaper {
			refused[n] = needsOrder
		}
		if refused[n] != "" {
			continue
		}
		chains[n], refused[n] = p.chainOf(n, chains, readers)
		if chains[n] == nil {
			chains[n] = newChain(n)
		}
	}
	merged := map[*logical.Node]bool{}
	for _, n := range slices.Backward(nodes) {
		if c := chains[n]; c != nil && len(c.joins) > 1 && !merged[n] {
			for _, join := range c.joins {
				merged[join] = true
			}
			p.of(n).replacement = p.multiJoin(c)
			p.planner.HasMultiJoin = true
			p.planner.NeedsVersion4 = p.planner.NeedsVersion4 || slices.ContainsFunc(c.joins, hasTTL)
			p.passAllDeletes(n)
		}
	}
	for _, n := range nodes {
		if n.Kind == logical.KindJoin && !merged[n] {
			p.noteUnmerged(n, refused, unavailable == "")
		}
	}
}

// WhyJoinsStayAsWritten says why no streaming joins of a job are reordered or merged into multi-way joins; empty if they may be.
func WhyJoinsStayAsWritten(s *contract.Settings, nodes []*logical.Node) string {
	ofProgram := func(n *logical.Node) bool {
		lookup := logical.OpOf[logical.LookupJoinOp](n)
		if lookup != nil {
			_, ok := lookup.Table.(contract.JobLookup)
			return ok
		}
		return n.Step() != nil && !n.Step().FromSQL || feedsSteps(n)
	}
	switch {
	case s.Batch:
		return "it applies only to streaming jobs"
	case s.StreamingVersion < contract.StreamingV3:
		return "it needs table.optimizer.streaming-plan-version 3"
	case slices.ContainsFunc(nodes, ofProgram): // such a job cannot fall back to the plan that its savepoint needs
		return inProgram
	}
	return ""
}

// previousJoin returns the regular join whose rows n has, and the filters and projections from there up to n. The join is nil
// if there is none.
func previousJoin(n *logical.Node) (join *logical.Node, between []*logical.Node) {
	for ; n.Mapping != nil; n = n.Inputs[0] {
		between = append(between, n)
	}
	if n.Kind != logical.KindJoin {
		return nil, nil
	}
	slices.Reverse(between)
	return n, between
}

// chainOf returns the chain of several joins that ends with n, or else nil and the reason. chains has those of earlier joins.
func (p *Plan) chainOf(n *logical.Node, chains map[*logical.Node]*joinChain, readers map[*logical.Node]int) (*joinChain, string) {
	previous, between := previousJoin(n.Inputs[logical.LeftSide])
	c := chains[previous]
	switch {
	case c == nil:
		return nil, ""
	case slices.ContainsFunc(append(between, previous), func(in *logical.Node) bool { return readers[in] > 1 }):
		return nil, hasOtherReader
	case len(c.inputs) == maxChainInputs:
		return nil, hasManyInputs
	case n.State.TTLs[logical.LeftSide] != c.resultTTL() && n.Join().MultiJoin == logical.MultiJoinIfCheaper:
		return nil, hasOwnTTL
	}
	for _, step := range between {
		c = c.through(step)
		if c == nil {
			return nil, hasComputed
		}
	}
	next, ok := c.extended(n)
	switch {
	case !ok:
		return nil, hasSplitKey
	case n.Join().MultiJoin == logical.MultiJoinIfCheaper && !c.pays(next):
		return nil, isSlower
	case n.Join().MultiJoin == logical.MultiJoinIfCheaper && c.isSmallBefore(next):
		return nil, savesLittle
	}
	return next, ""
}

// noteUnmerged tells EXPLAIN why a join that follows another runs by itself, and reports a hint that asks otherwise.
func (p *Plan) noteUnmerged(n *logical.Node, refused map[*logical.Node]string, available bool) {
	previous, _ := previousJoin(n.Inputs[logical.LeftSide])
	reason := refused[n]
	if previous != nil {
		reason = cmp.Or(reason, refused[previous])
	}
	if previous != nil && available && reason != "" {
		p.of(n).notes = append(p.of(n).notes, "multiJoin=[no: "+reason+"]")
	}
	if n.Join().MultiJoin == logical.MultiJoinByHint && (reason != "" || !p.isFollowedByHintedJoin(n)) {
		p.planner.IgnoreHint(logical.MultiJoinHint, cmp.Or(reason, hasFewInputs))
	}
}

// isFollowedByHintedJoin reports whether the warning about the hint of a join is left to the next one, which knows the reason.
func (p *Plan) isFollowedByHintedJoin(join *logical.Node) bool {
	return slices.ContainsFunc(logical.InputsFirst(p.sinks...), func(n *logical.Node) bool {
		if n.Kind != logical.KindJoin || n.Join().MultiJoin != logical.MultiJoinByHint {
			return false
		}
		previous, _ := previousJoin(n.Inputs[logical.LeftSide])
		return previous == join
	})
}

// multiJoin returns the node that runs a chain.
func (p *Plan) multiJoin(c *joinChain) *logical.Node {
	last := c.joins[len(c.joins)-1]
	n := &logical.Node{Kind: logical.KindMultiJoin, Inputs: c.inputs, Columns: last.Columns, Updating: last.Updating}
	var texts, keyNames, parameters []string
	for i, spec := range c.specs[1:] {
		left, right := logical.KeyNames(c.inputs[spec.Parent], spec.ParentKeys), logical.KeyNames(c.inputs[i+1], spec.Keys)
		texts = append(texts, "["+c.joins[i].Text+"]")
		keyNames = append(keyNames, fmt.Sprintf(logical.EqualKeysText, left, right))
	}
	specs, top := c.rooted(), c.specs[len(c.joins)]
	for _, spec := range specs {
		n.PartitionKeys = append(n.PartitionKeys, spec.Keys)
		parameters = append(parameters, fmt.Sprintf(logical.MultiJoinParameters, spec.Parent, spec.ParentKeys, spec.Outer, spec.Unique))
	}
	n.Text = strings.Join(texts, ", ")
	n.State = logical.State{
		Description: fmt.Sprintf(logical.MultiJoinState, n.TableList(), strings.Join(keyNames, "; ")),
		Parameters:  strings.Join(parameters, "\n"),
	}
	for _, spec := range specs {
		n.State.TTLs = append(n.State.TTLs, spec.TTL)
	}
	p.of(n).retractsErrors, p.of(n).chain = p.chainRetractsErrors(c), c
	n.Op = creating(multijoin.New, opspec.MultiJoinSpec{
		Inputs: specs, Output: c.columns, Condition: p.joinCondition(n, c.conditions, c.fields()), PairCondition: p.pairCondition(c),
		PartitionInput: top.Parent, PartitionKeys: top.ParentKeys, Rewrites: p.of(last).rewrites,
	})
	for in := last; in != c.joins[0]; in = in.Inputs[logical.LeftSide] {
		if in.IsFilter() {
			p.of(n).notes = slices.Insert(p.of(n).notes, 0, in.Text)
		}
	}
	return n
}

// pairCondition returns the opspec.MultiJoinSpec.PairCondition of a chain.
func (p *Plan) pairCondition(c *joinChain) func(a, b int) func(*opspec.Runtime) opspec.Filter {
	return func(a, b int) func(*opspec.Runtime) opspec.Filter {
		isOfOther := func(position int) bool {
			input, _ := c.locate(position)
			return input != a && input != b
		}
		terms := slices.DeleteFunc(slices.Clone(c.conditions), func(x expr.Expr) bool { return slices.ContainsFunc(expr.Columns(x), isOfOther) })
		if len(terms) == 0 {
			return nil
		}
		return exec.Lenient(p.allOf(terms))
	}
}

// replaced returns the node that runs in place of n, which is mostly n.
func (p *Plan) replaced(n *logical.Node) *logical.Node { return cmp.Or(p.of(n).replacement, n) }

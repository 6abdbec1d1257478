package plan

import (
	"fmt"
	"slices"
	"strings"
)

// Rule is the name of an optimizer rule, as in the setting table.optimizer.disabled-rules.
type Rule string

// The rules. No rule changes the result of a query.
const (
	Decorrelation              Rule = "decorrelation"
	ConstantFolding            Rule = "constant-folding"
	CommonFactors              Rule = "common-factors"
	PredicatePushdown          Rule = "predicate-pushdown"
	NullAwareAntiJoin          Rule = "null-aware-anti-join"
	SemiJoinReduction          Rule = "semi-join-reduction"
	JoinReordering             Rule = "join-reordering"
	ColumnPruning              Rule = "column-pruning"
	BuildSideSelection         Rule = "build-side-selection"
	DistinctAggregateExpansion Rule = "distinct-aggregate-expansion"
	TwoPhaseAggregation        Rule = "two-phase-aggregation"
	LimitIntoSort              Rule = "limit-into-sort"
)

// pass is a rule, and the function that applies it to a whole plan.
type pass struct {
	rule  Rule
	apply func(o *optimizer)
}

// passes are in the order in which they run. The last four choose physical operators.
var passes = []pass{
	{Decorrelation, nil}, // applied while binding: see correlated.go
	{ConstantFolding, (*optimizer).foldConstants},
	{CommonFactors, (*optimizer).extractCommonFactors},
	{PredicatePushdown, (*optimizer).pushPredicates},
	{NullAwareAntiJoin, (*optimizer).keyAntiJoins},
	{SemiJoinReduction, (*optimizer).reduceAggregates},
	{JoinReordering, (*optimizer).reorderJoins},
	{ColumnPruning, (*optimizer).pruneColumns},
	{BuildSideSelection, (*optimizer).chooseBuildSides},
	{DistinctAggregateExpansion, (*optimizer).expandDistinct},
	{TwoPhaseAggregation, (*optimizer).splitAggregates},
	{LimitIntoSort, (*optimizer).pushLimits},
}

// Rules returns all rules, in the order in which they run.
func Rules() []Rule {
	all := make([]Rule, len(passes))
	for i, p := range passes {
		all[i] = p.rule
	}
	return all
}

// ParseRules reads a list of rules that commas separate. "all" stands for every rule.
func ParseRules(list string) (rules []Rule, _ error) {
	for _, name := range strings.FieldsFunc(strings.ToLower(list), func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		switch {
		case name == "all":
			rules = append(rules, Rules()...)
		case slices.Contains(Rules(), Rule(name)):
			rules = append(rules, Rule(name))
		default:
			return nil, fmt.Errorf("there is no rule %q; the rules are %s", name,
				strings.NewReplacer(" ", ", ", "[", "", "]", "").Replace(fmt.Sprint(Rules())))
		}
	}
	return rules, nil
}

// optimizes reports whether the optimizer runs. It does not for streaming jobs and older batch plans, whose state belongs
// to the operators that the binder creates.
func (p *planner) optimizes() bool { return p.blocks() && p.settings.BatchVersion != BatchV2 }

// disabled reports whether the user has switched a rule off. That has no effect on plans that are not optimized.
func (p *planner) disabled(r Rule) bool {
	return p.optimizes() && slices.Contains(p.settings.Disabled, r)
}

// optimizer rewrites the plan of one job. The plan is a DAG: a node with several readers is computed once, so a rule must
// not specialize it for one of them.
type optimizer struct {
	*planner
	estimator
	sinks   []*Node
	readers map[*Node]int
}

// physical turns the bound plan below some sinks into the one that runs. It changes the sinks in place, and may be called
// repeatedly.
func (j *Job) physical(sinks []*Node) []*Node {
	if j.planner.optimizes() && slices.ContainsFunc(sinks, func(s *Node) bool { return !s.optimized }) {
		o := &optimizer{planner: j.planner, sinks: sinks}
		for _, p := range passes {
			if p.apply != nil && (!o.disabled(p.rule) || p.rule == BuildSideSelection) { // which also applies hints
				o.begin(j)
				p.apply(o)
			}
		}
		o.checkHints()
		for _, s := range sinks {
			s.optimized = true
		}
	}
	return pushDown(merged(sinks))
}

// begin prepares a pass.
func (o *optimizer) begin(j *Job) {
	o.estimator, o.readers = newEstimator(j), map[*Node]int{}
	for _, n := range inputsFirst(o.sinks...) {
		for _, in := range n.Inputs {
			o.readers[in]++
		}
	}
}

// shared reports whether n has several readers.
func (o *optimizer) shared(n *Node) bool { return o.readers[n] > 1 }

// bottomUp replaces each node, after its inputs, by one with the same rows and columns.
func (o *optimizer) bottomUp(rewrite func(n *Node) *Node) {
	o.topDown(func(n *Node, visit func(*Node) *Node) *Node {
		if n = o.withVisited(n, visit); n.changes {
			return n
		}
		return rewrite(n)
	})
}

// topDown calls rewrite for each sink. That calls visit for the nodes upstream that it keeps; visit rewrites each once.
func (o *optimizer) topDown(rewrite func(n *Node, visit func(*Node) *Node) *Node) {
	done := map[*Node]*Node{}
	var visit func(n *Node) *Node
	visit = func(n *Node) *Node {
		if done[n] == nil {
			now := rewrite(n, visit)
			done[n], o.readers[now] = now, max(o.readers[now], o.readers[n])
		}
		return done[n]
	}
	for _, s := range o.sinks {
		visit(s) // which is opaque, and so stays the same node
	}
}

// withVisited returns n over its rewritten inputs.
func (o *optimizer) withVisited(n *Node, visit func(*Node) *Node) *Node {
	ins := make([]*Node, len(n.Inputs))
	for i, in := range n.Inputs {
		ins[i] = visit(in)
	}
	return o.withInputs(n, ins...)
}

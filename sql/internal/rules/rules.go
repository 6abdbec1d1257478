package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// rule is a named rewrite.
type rule struct {
	name contract.Rule
	// since is the first batch plan version that runs the rule. Older versions must keep their plans.
	since int
	// apply rewrites a whole plan.
	apply func(o *optimizer)
}

// inOrder has all rules, in the order in which they run. Those from BuildSideSelection on choose how operators run, and
// come last because the other rules do not keep their choices.
var inOrder = []rule{
	{contract.Decorrelation, contract.BatchV3, nil}, // the binder applies it: see ModeOf
	{contract.ConstantFolding, contract.BatchV3, (*optimizer).foldConstants},
	{contract.CommonFactors, contract.BatchV3, (*optimizer).extractCommonFactors},
	{contract.PredicatePushdown, contract.BatchV3, (*optimizer).pushPredicates},
	{contract.NullAwareAntiJoin, contract.BatchV3, (*optimizer).keyAntiJoins},
	{contract.SemiJoinReduction, contract.BatchV3, (*optimizer).reduceAggregates},
	{contract.JoinReordering, contract.BatchV3, (*optimizer).reorderJoins},
	{contract.ColumnPruning, contract.BatchV3, (*optimizer).pruneColumns},
	{contract.BuildSideSelection, contract.BatchV3, (*optimizer).chooseBuildSides},
	{contract.DistinctAggregateExpansion, contract.BatchV4, (*optimizer).expandDistinct},
	{contract.TwoPhaseAggregation, contract.BatchV3, (*optimizer).splitAggregates},
	{contract.LimitIntoSort, contract.BatchV3, (*optimizer).pushLimits},
}

// Names returns the names of all rules, in the order in which they run.
func Names() []contract.Rule {
	all := make([]contract.Rule, len(inOrder))
	for i, r := range inOrder {
		all[i] = r.name
	}
	return all
}

// ModeOf returns what the binder does under some settings. history says that the job reads the changes of a table, and
// so needs retractions in batch mode too. The binder's rewrites work on the syntax tree, and those of BatchV2 are older
// than the optimizer. Once that runs, the rule with the same purpose switches them off.
func ModeOf(s contract.Settings, history bool) logical.Mode {
	version := contract.VersionOf(s)
	optimized := version >= contract.BatchV3 && !history
	enabled := func(r contract.Rule) bool { return !optimized || !slices.Contains(s.Disabled, r) }
	return logical.Mode{
		Blocking:            version >= contract.BatchV2 && !history,
		Optimized:           optimized,
		Decorrelates:        enabled(contract.Decorrelation),
		ImpliesKeys:         version >= contract.BatchV2 && enabled(contract.CommonFactors),
		AvoidsCrossProducts: version >= contract.BatchV2 && enabled(contract.JoinReordering),
		HashesWindows:       version >= contract.BatchV4 && !history,
	}
}

// Binder is what the rules need of the binder.
type Binder interface {
	// Planner returns the planner that has created the plan.
	Planner() *logical.Planner
	// Names reports whether the statements may read a column of this name.
	Names(column string) bool
	// Rescan returns a scan of the table of n with fewer columns, which include the named ones; nil if there is none.
	Rescan(n *logical.Node, columns map[string]bool) *logical.Node
}

// Rewriter applies the rules to the plans of one job.
type Rewriter struct {
	binder Binder
	// statistics has an entry for each table that a rule has asked about; nil if the table has none.
	statistics map[string]*contract.Statistics
	done       map[*logical.Node]bool // the sinks that have been optimized
}

// New returns the rewriter for the plans of a binder.
func New(binder Binder) *Rewriter {
	return &Rewriter{binder: binder, statistics: map[string]*contract.Statistics{}, done: map[*logical.Node]bool{}}
}

// Apply rewrites the plan upstream of some sinks, which it changes in place. It may be called repeatedly.
func (w *Rewriter) Apply(sinks []*logical.Node) {
	p := w.binder.Planner()
	switch {
	case !slices.ContainsFunc(sinks, func(s *logical.Node) bool { return !w.done[s] }):
	case !p.Settings.Batch:
		o := &optimizer{Planner: p, sinks: sinks}
		o.postponeDivisions()
		o.begin(w)
		o.reorderStreamingJoins()
		o.begin(w)
		o.pruneStreamingJoins()
		o.begin(w)
		o.aggregateBeforeJoins()
		o.joinWholePartitions()
	case p.Mode.Optimized:
		version := contract.VersionOf(p.Settings)
		o := &optimizer{Planner: p, operators: physical.OperatorsOf(version), sinks: sinks}
		for _, r := range inOrder {
			enabled := !o.disabled(r.name) || r.name == contract.BuildSideSelection // which also applies hints
			if r.apply != nil && r.since <= version && enabled {
				o.begin(w)
				r.apply(o)
			}
		}
		o.checkHints()
	}
	for _, s := range sinks {
		w.done[s] = true
	}
	mergeCommon(sinks)
}

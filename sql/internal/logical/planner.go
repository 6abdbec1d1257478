package logical

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
)

// Planner creates nodes, and derives their properties from those of their inputs. The binder and the rules share it.
type Planner struct {
	Settings contract.Settings
	Mode     Mode
	// Constants counts the memory of the constants that are computed during planning. It may be nil.
	Constants *expr.Constants
	// TicksStamps says that the join with the clock also renews columns such as now() AS t: see clocktable.go.
	TicksStamps bool
	// IgnoredHints are the hints that have no effect.
	IgnoredHints []contract.IgnoredHint
	// IgnoredClauses has the reason for each clause that has no effect.
	IgnoredClauses map[string]string
	// UsedVersion is the newest streaming plan version that has introduced one of the nodes made so far; 0 for none.
	UsedVersion int
	// HasMultiJoin says that the job has a multi-way join, which needs contract.StreamingV3. UsedVersion does not count it.
	HasMultiJoin bool
	// HasRewrittenJoins is the same for streaming joins that a rule has reordered or pruned.
	HasRewrittenJoins bool
	// HasSinkOperators is the same for a table that is written with its contract.SinkOperators.
	HasSinkOperators bool
	// HasStandardClause says that contract.StreamingV3 gives a clause a wrong result or error, which later versions correct.
	HasStandardClause bool
	// NeedsVersion4 says that contract.StreamingV3 would give another plan. UsedVersion does not count that either.
	NeedsVersion4 bool
	// HasExactSum says that Settings.RoundedSums would give an aggregate another accumulator.
	HasExactSum bool
	// RemembersResults says that Settings.RecomputesRetractions would give another plan.
	RemembersResults bool
	// Corrected says that Settings.LegacyPlan would give another plan.
	Corrected bool
}

// Mode is how the runtime mode and the batch plan version affect binding. Package rules derives it from the settings.
type Mode struct {
	// Blocking says that an operator which would retract rows waits for the end of its input instead. A row that is
	// retracted later could fail a CAST downstream, or leave a NaN in a sum, although it is not part of the result.
	Blocking bool
	// Optimized says that the optimizer's rules run. Join hints have no effect otherwise.
	Optimized bool
	// Decorrelates says that the conditions of a correlated subquery are lifted to its join where that is possible.
	Decorrelates bool
	// ImpliesKeys says that equalities which all branches of an OR have in common become join keys.
	ImpliesKeys bool
	// AvoidsCrossProducts says that a table is joined only once an equality connects it to the earlier tables.
	AvoidsCrossProducts bool
	// HashesWindows says that a join of windows is planned as a regular join, which can spill.
	HashesWindows bool
}

// zone is that of the session.
func (p *Planner) zone() *time.Location {
	if p.Settings.Zone == nil {
		return time.UTC
	}
	return p.Settings.Zone
}

// Env is the environment in which expressions are bound, and constants evaluated. Running subtasks call it concurrently.
func (p *Planner) Env() *expr.Env {
	s := &p.Settings
	return &expr.Env{
		Zone: p.zone(), Now: s.Now, Catalog: s.Catalog, Database: s.Database, LegacyCasts: s.LegacyCasts, Remote: p.remote,
		Ignore: p.IgnoreClause, Refuse: p.Refuse, GoPattern: p.keepsGoPattern, SmallConstants: s.SmallConstants, Constants: p.Constants,
	}
}

// Function finds a function that runs in a worker. Its fields are all unset if there is none.
func (p *Planner) Function(name string) (contract.Function, error) {
	if p.Settings.Functions == nil {
		return contract.Function{}, nil
	}
	return p.Settings.Functions(name)
}

// remote is expr.Env.Remote.
func (p *Planner) remote(name string) (expr.BindRemote, error) {
	f, err := p.Function(name)
	if f.Process != nil || f.Aggregate != nil {
		return nil, fmt.Errorf("%s is not a scalar function, and is not allowed here", name)
	}
	return f.Call, err
}

// IgnoreHint records, once, that a hint has no effect.
func (p *Planner) IgnoreHint(hint, reason string) {
	if h := (contract.IgnoredHint{Hint: hint, Reason: reason}); !slices.Contains(p.IgnoredHints, h) {
		p.IgnoredHints = append(p.IgnoredHints, h)
	}
}

// IgnoreClause records, once, that a clause has no effect.
func (p *Planner) IgnoreClause(clause, reason string) {
	if p.IgnoredClauses == nil {
		p.IgnoredClauses = map[string]string{}
	}
	p.IgnoredClauses[clause] = reason
}

// Corrects reports whether to plan a clause correctly that release 0.4 got wrong. A job with the state of that release
// cannot: the state lacks the rows that the right result needs. It gets a warning instead.
func (p *Planner) Corrects(clause string) bool {
	if p.Settings.LegacyPlan {
		p.IgnoreClause(clause, contract.LegacyReason)
		return false
	}
	p.Corrected = true
	return true
}

// Refuse returns err, which is about a clause that release 0.4 ignored. With the plan of that release it warns instead
// and returns nil, so that a running job restarts after an upgrade. err may be nil.
func (p *Planner) Refuse(err error) error {
	if err == nil || !p.Settings.LegacyPlan {
		return err
	}
	p.IgnoreClause(err.Error(), contract.LegacyReason)
	return nil
}

// keepsGoPattern is expr.Env.GoPattern.
func (p *Planner) keepsGoPattern() bool {
	p.Corrected = p.Corrected || !p.Settings.LegacyPlan
	return p.Settings.LegacyPlan
}

// ignoreTTL reports a time of the hint that an operator does not use, because time bounds its state.
func (p *Planner) ignoreTTL(ttls ...flow.Time) {
	if slices.ContainsFunc(ttls, func(ttl flow.Time) bool { return ttl > 0 && ttl != flow.Duration(p.Settings.TTL) }) {
		p.IgnoreHint("STATE_TTL", "a window or an interval bounds that state")
	}
}

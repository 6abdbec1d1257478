package contract

import (
	"cmp"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// Settings are those of a session that change what a query means.
type Settings struct {
	// Batch is execution.runtime-mode = batch: results are final, and come at the end of the input.
	Batch bool
	// BatchVersion is table.optimizer.batch-plan-version: BatchV1 to NewestBatch. 0 is the newest.
	BatchVersion int
	// StreamingVersion is table.optimizer.streaming-plan-version: StreamingV1 to NewestStreaming. 0 is StreamingV1.
	StreamingVersion int
	// LegacyPlan is table.optimizer.legacy-plan: the job keeps the operators of release 0.4 where they give wrong results.
	LegacyPlan bool
	// RoundedSums is table.exec.rounded-float-sums: no aggregate has aggregate.Call.Exact.
	RoundedSums bool
	// SharedCapture sets SharedScan.Always for all tables. No key sets it.
	SharedCapture bool
	// NarrowScans lets the tables that share a source read only the columns that are named. No key sets it.
	NarrowScans bool
	// KeptColumns is jobconfig.KeptColumns: scans read these columns as if the query named them. No key sets it.
	KeptColumns string
	// PrunesUnderStar is table.optimizer.prune-under-star: a final SELECT * over subqueries that list their columns reads only those.
	PrunesUnderStar bool
	// SourceTypes returns those of a table's columns, by their names. It may be nil. It can change the plan, so it is not for jobs
	// that another process plans again. No key sets it.
	SourceTypes func(*Relation) map[string]*SourceType
	// StoredTypes is table.exec.source-types, which replaces SourceTypes in such a job. Tables can be renamed, so it lists them in the
	// order in which the binder meets them.
	StoredTypes []map[string]*SourceType
	// WarnOfSource reports a result that may differ from the source's. It may be nil. No key sets it.
	WarnOfSource func(text string)
	// LacksLabel reports whether the source of an enum, which a materialized table has stored, confirms that it has no such label now.
	// known is false if the source cannot be asked. It may be nil. No key sets it.
	LacksLabel func(t *SourceType, label string) (lacks, known bool)
	// FindEnum returns the enum of a name from the sources of the tables that SourceTypes was called for, or nil. It may be nil.
	FindEnum func(name string) *SourceType
	// Pool is the memory of a node's query, and tells the planner when that must end. It may be nil. No key sets it.
	Pool *scratch.Pool
	// SmallConstants is expr.Env.SmallConstants. It must be false for a job that other processes plan too. No key sets it.
	SmallConstants bool
	// MultiJoins and NoMultiJoins are table.optimizer.multi-join.enabled = true and false. With neither, the planner chooses.
	MultiJoins, NoMultiJoins bool
	// Disabled is table.optimizer.disabled-rules.
	Disabled []Rule
	// TwoPhase is table.optimizer.agg-phase-strategy = TWO_PHASE: streaming jobs also pre-aggregate floating-point sums, whose rounding
	// then depends on the batches.
	TwoPhase bool
	// Statistics is table.optimizer.statistics: those of tables, by their names, in place of what their connectors report.
	Statistics map[string]Statistics
	// NoSourceStatistics is table.optimizer.source.report-statistics-enabled = false: connectors are not asked.
	NoSourceStatistics bool
	// BroadcastThreshold is table.optimizer.join.broadcast-threshold, in bytes. 0 is the default, and a negative one means never.
	BroadcastThreshold int64
	// Blocking is execution.batch-shuffle-mode = ALL_EXCHANGES_BLOCKING: a batch job runs stage by stage.
	Blocking bool
	// NoRuntimeFilters is table.optimizer.runtime-filter.enabled = false.
	NoRuntimeFilters bool
	// Zone is table.local-time-zone; nil is UTC.
	Zone *time.Location
	// TTL is table.exec.state.ttl; 0 keeps state for ever.
	TTL time.Duration
	// MiniBatch is table.exec.mini-batch.enabled: a group has one change for all rows that are at hand.
	MiniBatch bool
	// MaintainsClock is table.exec.maintain-clock-filters: rows enter and leave a filter on the current time as that passes.
	MaintainsClock bool
	// JoinsClock is table.exec.join-clock: expressions such as current_date are computed again for all rows when their value changes.
	JoinsClock bool
	// Idleness is table.exec.source.idle-timeout: a split that has had no row for so long holds no watermark back. 0 is for never.
	Idleness time.Duration
	// Duplicates is table.exec.source.cdc-events-duplicate: a change of a table with a primary key may come twice.
	Duplicates bool
	// DropNulls is table.exec.sink.not-null-enforcer = DROP: a row with a null in a NOT NULL column is not written.
	DropNulls bool
	// SkipErrors is table.exec.on-error: a row for which an expression fails is left out. DeadLetters, unless it is nil,
	// gets it.
	SkipErrors  bool
	DeadLetters connectors.Sink[connectors.DeadLetter]
	// RetractsErrors is table.exec.retract-errors: a materialized table counts the rows whose expressions fail, until they are retracted.
	RetractsErrors bool
	// RecomputesRetractions is table.exec.recompute-retractions: a non-deterministic expression is evaluated again for a retraction.
	RecomputesRetractions bool
	// LegacyCasts is table.exec.legacy-cast-behaviour = ENABLED: a CAST that fails gives null.
	LegacyCasts bool
	// RememberLookups is table.optimizer.non-deterministic-update.strategy = TRY_RESOLVE: a lookup join takes back what it has found for a
	// row, and not what the table has when the row goes.
	RememberLookups bool
	// DeleteDelay is table.exec.sink.delete-delay: how long an upsert sink waits for the insert that makes a delete an update. nil is the
	// default, and 0 writes deletes at once.
	DeleteDelay *time.Duration
	// Now is the clock by which constants such as CURRENT_DATE are worked out in VALUES.
	Now func() time.Time
	// Catalog and Database are the current ones.
	Catalog, Database string
	// Functions finds the functions that run in workers, and returns the zero Function for other names. It may be nil.
	Functions func(name string) (Function, error)
	// ParameterType is set only while a query with parameters is planned to find its types. A parameter that has no type
	// yet takes the suggested one, which may be the zero Type.
	ParameterType func(p *ast.Parameter, suggested types.Type) types.Type
}

// Versions of the batch planner. A job keeps the version with which it was submitted, because its state depends on it.
const (
	// BatchV1 runs the streaming operators in the written order, and materializes only the result.
	BatchV1 = 1
	// BatchV2 emits no retractions, reorders joins to avoid cross products, and finds join keys within OR.
	BatchV2 = 2
	// BatchV3 joins, aggregates and sorts with batch operators, which spill to disk and take no checkpoints.
	BatchV3 = 3
	// BatchV4 also has batch operators for OVER, Top-N, set operations, scalar subqueries, windows, and joins on a range
	// or an OR.
	BatchV4 = 4

	// NewestBatch is the version of new jobs.
	NewestBatch = BatchV4
)

// Versions of the streaming planner. A job keeps the version with which it was submitted, because its state depends on it.
const (
	// StreamingV1 has a set for each window of a COUNT(DISTINCT) over HOP or CUMULATE.
	StreamingV1 = 1
	// StreamingV2 has one set for all those windows of a key.
	StreamingV2 = 2
	// StreamingV3 reorders and prunes regular joins, runs a chain of them as one multi-way join, and writes a table with its SinkOperators.
	StreamingV3 = 3
	// StreamingV4 aggregates before a join, runs an OVER of whole partitions as a join, and has multi-way joins with a time to live.
	// It also postpones the divisions of PostgreSQL's dialect, and gives its correlated queries and totals the results of standard SQL.
	StreamingV4 = 4

	// NewestStreaming is the version of new jobs.
	NewestStreaming = StreamingV4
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

// IgnoredHint is a hint that has no effect.
type IgnoredHint struct{ Hint, Reason string }

// VersionOf returns the batch plan version under some settings, or 0 in streaming mode.
func VersionOf(s Settings) int {
	if !s.Batch {
		return 0
	}
	return cmp.Or(s.BatchVersion, NewestBatch)
}

// LegacyReason is the reason in the warning for a clause that Settings.LegacyPlan ignores.
const LegacyReason = "the job keeps the plan of release 0.4, so its results stay wrong until it runs from scratch"

package logical

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/types"
)

// Op is a pointer to one of the types in this file, or the *contract.Step of a table that other operators of the job
// feed. Many of them are, or embed, the spec of their operator. Its functions are then unset (I1): the Op has
// expressions and time zones in their place, which package physical compiles.
type Op any

// OpOf returns the Op of n if it is a *T, and else nil.
func OpOf[T any](n *Node) *T {
	op, _ := n.Op.(*T)
	return op
}

// ScanOp reads a table. Node.Expressions compute the node's columns from Read.
type ScanOp struct {
	opspec.ScanSpec
	Relation *contract.Relation
	Ref      *ast.TableRef
	From     *contract.Scan
	Read     []contract.Column
	// Hints is a digest of the hints of Ref; empty for none.
	Hints string
	// WatermarkExpr is nil if the job needs no watermarks of the table.
	WatermarkExpr expr.Expr
	// Unstable marks the columns whose value a retraction may not repeat.
	Unstable []bool
}

// ValuesOp is a source of constant rows.
type ValuesOp struct {
	Rows  int
	Batch *column.Batch
	// Clocks has for each column the function of the current time from which it was computed, or "". It may be nil.
	Clocks []string
	// Differs is set if the only row is not that of Batch, but the current time: see exec.ClockTable.
	Differs func(a, b flow.Time) bool
}

// FilterOp keeps the rows that meet all conditions.
type FilterOp struct{ Conditions []Bound }

// ClockFilterOp is a filter on the current time. Its fields are those of opspec.ClockFilterSpec.
type ClockFilterOp struct {
	Key         []int
	Enter, Stay []expr.Expr
}

// ProjectOp computes each column of its node.
type ProjectOp struct{ Columns []Bound }

// JoinOp is a join. Its conditions read the columns of the left input, followed by those of the right.
type JoinOp struct {
	Kind       opspec.JoinKind
	Keys       [2][]int
	NullSafe   []bool
	Conditions []expr.Expr
	Band       *opspec.Band
	Hint       JoinHint
	MultiJoin  MultiJoinChoice
	// BuildLeft and Broadcast are the choices for a hash join.
	BuildLeft, Broadcast bool
	// Time is set for an interval join or a window join.
	Time *JoinTime
	// Planner.Join sets Fields to the columns of the inputs, and AtEnd if unmatched rows wait for the end of the input.
	Fields [2][]Field
	AtEnd  bool
}

// JoinTime bounds the state of a join by time.
type JoinTime struct {
	// Windows says that rows of equal windows are joined, and Proctime that the interval is one of processing time.
	Windows, Proctime bool
	// The other fields describe the two inputs, as in opspec.Side. Zones are those of the windows.
	Rowtime [2]int
	Keep    [2]flow.Time
	Unique  [2]bool
	Zones   [2]*time.Location
}

// TemporalJoinOp joins each row with the version of a table at the row's time.
type TemporalJoinOp struct {
	opspec.TemporalSpec
	Conditions []expr.Expr
}

// LookupJoinOp joins each row with what an external table has for its key.
type LookupJoinOp struct {
	opspec.LookupSpec
	Name       string // of the table; "" for a model
	Table      contract.Lookup
	Conditions []expr.Expr
}

// GroupOp is GROUP BY. Zone is that of its windows.
type GroupOp struct {
	opspec.GroupSpec
	Zone *time.Location
}

// RankOp is Top-N or deduplication. Zone is that of its windows.
type RankOp struct {
	opspec.RankSpec
	Zone *time.Location
}

// OverOp computes Node.Calls over one window of OVER.
type OverOp struct {
	opspec.OverSpec
	// Numbers says that the only call is an ordered ROW_NUMBER, which a condition downstream may turn into Top-N.
	Numbers bool
}

// SingleOp fails if a scalar subquery has several rows for a key.
type SingleOp struct {
	opspec.SingleSpec
	// AskedKeys are met by each key that the outer query may ask for; nil for all keys.
	AskedKeys []expr.Expr
}

// MatchOp is MATCH_RECOGNIZE. Conditions and Values have the expression of each of Defines and Measures.
type MatchOp struct {
	opspec.MatchSpec
	Conditions, Values []expr.Expr
}

// MaterializerOp keeps the rows of each key of a sink, and emits one of them.
type MaterializerOp struct {
	opspec.MaterializerSpec
	// Retired says that the input has one row for each key anyway. The node stays in the plan for the sake of UIDs.
	Retired bool
}

// SinkOp writes to a table, or to whoever has asked for a query's rows.
type SinkOp struct {
	opspec.SinkSpec
	Mover contract.Mover
	// Table says that the rows go to a table, and Partitioned that watermarks may complete its partitions.
	Table, Partitioned bool
	// WholeDeletes says that a delete should have the whole row although KeyDeletes is set: the sink writes metadata
	// columns with it, or drops rows by their nulls.
	WholeDeletes bool
	// Stored says that the rows stay in the operator's state: there is no Sink.
	Stored bool
	// Key is the table's primary key, if any. A row may then replace an earlier one.
	Key []int
	// Options are those of the table.
	Options []ast.Option
	// Step replaces Sink, unless it is nil.
	Step *contract.SinkStep
	// Operators run in place of Sink, unless they are nil.
	Operators contract.SinkOperators
}

// WatermarkOp makes the watermarks of a table that a Step reads. Only the fields about watermarks are set.
type WatermarkOp ScanOp

// RecordsOp passes rows on to other operators of the job. Time is nil if they have no event time.
type RecordsOp struct {
	*contract.Records
	Time *RecordTime
}

// RecordTime says that the event time of a row is the value of a column plus Offset milliseconds.
type RecordTime struct {
	Column int
	Type   types.Type
	Offset int64
	// WindowEnd says that this is the end of a window, in Zone. The event time is then the window's last millisecond.
	WindowEnd bool
	Zone      *time.Location
}

// ChangelogOp is TO_CHANGELOG if Column is -1. Otherwise it is FROM_CHANGELOG, which reads the codes from that column.
type ChangelogOp struct {
	Column int
	Codes  opspec.OpCodes
}

// PredictOp is ML_PREDICT. Args are the input columns that the model reads.
type PredictOp struct {
	Model *contract.Model
	Args  []int
}

// ProcessOp is a function of a whole table that runs in a worker. Parallelism is 0 for that of the job.
type ProcessOp struct {
	opspec.ProcessSpec
	Parallelism int
}

// CustomOp is an operator that a program has named itself. It can only be explained.
type CustomOp struct{ Name string }

// DelayOp holds watermarks back.
type DelayOp struct{ By flow.Time }

// ClockOp replaces watermarks by processing time.
type ClockOp struct{}

type (
	// SortOp is ORDER BY or LIMIT in batch mode.
	SortOp opspec.SortSpec
	// StreamSortOp sorts by event time, or emits the rows that remain of a changelog. No rule changes it.
	StreamSortOp opspec.SortSpec
	// LocalGroupOp is the first phase of an aggregation.
	LocalGroupOp opspec.GroupSpec
	// PaneOp is a window aggregation that merges panes.
	PaneOp opspec.PaneSpec
	// WindowOp is a window table function.
	WindowOp opspec.WindowSpec
	// ExpandOp repeats each row for every grouping set.
	ExpandOp opspec.ExpandSpec
	// SetOp is DISTINCT, INTERSECT, EXCEPT, or the materialization of a changelog.
	SetOp opspec.SetSpec
	// UnnestOp is UNNEST.
	UnnestOp opspec.UnnestSpec
	// MirrorOp derives the changelog of a materialized table.
	MirrorOp opspec.MirrorSpec
	// NormalizeOp turns upserts into a changelog with retractions.
	NormalizeOp opspec.NormalizeSpec
)

// Join returns the Op of a join that time does not bound, or nil.
func (n *Node) Join() *JoinOp {
	if op := OpOf[JoinOp](n); op != nil && op.Time == nil {
		return op
	}
	return nil
}

// Group returns the Op of an aggregation that emits at the end of its input, or nil.
func (n *Node) Group() *GroupOp {
	if op := OpOf[GroupOp](n); op != nil && op.AtEnd {
		return op
	}
	return nil
}

// Sort returns the Op of a sort in batch mode, or nil.
func (n *Node) Sort() *SortOp { return OpOf[SortOp](n) }

// Expand returns the Op of the node that repeats rows for grouping sets, or nil.
func (n *Node) Expand() *ExpandOp { return OpOf[ExpandOp](n) }

// Scan returns the Op of a table scan, or nil.
func (n *Node) Scan() *ScanOp { return OpOf[ScanOp](n) }

// Step returns the Op of a table that other operators of the job feed, or nil.
func (n *Node) Step() *contract.Step { return OpOf[contract.Step](n) }

// IsSource reports whether n is a table scan or VALUES.
func (n *Node) IsSource() bool { return n.Scan() != nil || OpOf[ValuesOp](n) != nil }

// IsFilter reports whether n is a filter.
func (n *Node) IsFilter() bool { return OpOf[FilterOp](n) != nil }

// IsCalc reports whether n is a filter, or a projection that does more than rename columns.
func (n *Node) IsCalc() bool { return n.IsFilter() || OpOf[ProjectOp](n) != nil }

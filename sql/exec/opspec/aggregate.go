package opspec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Aggregate is one call of an aggregate function.
type Aggregate struct {
	// Func is the function. It is nil for a function that depends on the order of rows, such as RANK or LAG, and New then
	// creates its accumulators.
	Func *aggregate.Function
	New  func() Accumulator
	Args []int // the columns of the arguments
	// Filter is the column of FILTER (WHERE …); -1 for none.
	Filter int
	Type   types.Type // of the result
	// Name identifies the call in snapshots.
	Name string
}

// HasValues reports whether the accumulator has an entry for each distinct value, as that of COUNT(DISTINCT) has. A
// time to live can remove such entries one by one.
func (s Aggregate) HasValues() bool { return s.Func != nil && s.Func.NewExpirer != nil }

// Collects reports whether the accumulator keeps values that no time to live removes.
func (s Aggregate) Collects() bool { return s.Func != nil && s.Func.Collects }

// ResultTypes returns the result type of each aggregate.
func ResultTypes(specs []Aggregate) []types.Type {
	ts := make([]types.Type, len(specs))
	for i, s := range specs {
		ts[i] = s.Type
	}
	return ts
}

// Accumulator is the state of a function that depends on the order of rows. Only OVER has such functions.
type Accumulator interface {
	// Add accumulates row i of the arguments.
	Add(args []*column.Column, i int)
	// Result appends the value to out, which has n rows.
	Result(out *column.Column, n int)
	// Append appends the encoded accumulator to buf. Read decodes it from the front of buf, and returns the rest.
	Append(buf []byte) []byte
	Read(buf []byte) ([]byte, error)
}

// GroupSpec describes a GROUP BY. Its result has the keys, then the aggregates.
type GroupSpec struct {
	Types      []types.Type
	Keys       []int
	Aggregates []Aggregate
	// Updating says that the input has retractions.
	Updating bool
	// DueColumn is the key column with the end of a window. The groups of a window are emitted once, when the watermark
	// reaches that end minus Early milliseconds. DueColumn is -1 without windows, and each row then updates the result of
	// its group.
	DueColumn int
	Early     flow.Time
	// ToEpoch converts a value of DueColumn from milliseconds of local time to the time of watermarks; nil if they are the
	// same.
	ToEpoch func(ms int64) int64
	// ProcessingTime says that windows end in processing time, not by the watermark.
	ProcessingTime bool
	// AtEnd emits the groups only at the end of the input. EmitIfEmpty emits one row even if the input had none, as SELECT
	// COUNT(*) without GROUP BY must.
	AtEnd, EmitIfEmpty bool
	// MiniBatch emits one change of a group for all its rows in a batch.
	MiniBatch bool
	// Rewrites makes MiniBatch emit an update also if several rows together leave the result as it was.
	Rewrites Rewrites
	TTL      flow.Time // in milliseconds; 0 for none
	// Partials says that the exchange before the operator may pre-aggregate. The input then also has partial rows, each of
	// which stands for several rows of one key, and carries their accumulators.
	Partials bool
	// Deferred holds results back until the next checkpoint barrier. It then emits only the newest result of each changed
	// group, and no retraction. It needs append-only input and no TTL.
	Deferred bool
	// FeedsTables says that the results reach only materialized tables.
	FeedsTables bool
	// HoldsChanges emits one change of a group for all its rows between two checkpoint barriers. It needs FeedsTables.
	HoldsChanges bool
	// ReadsAllValues says that computing a result takes time in proportion to the rows of its group.
	ReadsAllValues bool
}

// SetKind is the kind of a set operation.
type SetKind uint8

// The set operations. Distinct and Remaining have only a left input. Distinct emits each row once, and Remaining as
// often as it was inserted and not retracted.
const (
	Distinct SetKind = iota
	Intersect
	IntersectAll
	Except
	ExceptAll
	Remaining
)

// Multiplicity returns how often the result has a row that the left input has l times, and the right input r times.
func (k SetKind) Multiplicity(l, r int64) int64 {
	switch k {
	case Distinct:
		return min(1, l)
	case Remaining:
		return l
	case Intersect:
		return min(1, l, r)
	case IntersectAll:
		return min(l, r)
	case Except:
		if r > 0 {
			return 0
		}
		return min(1, l)
	}
	return max(0, l-r)
}

// SetSpec describes a set operation over rows of equal types.
type SetSpec struct {
	Kind  SetKind
	Types []types.Type
	TTL   flow.Time
	// AtEnd says that rows are emitted at the end of the input. A retraction may then arrive before its row.
	AtEnd bool
}

// SingleSpec describes a scalar subquery, which has at most one row for each key.
type SingleSpec struct {
	Types []types.Type
	Key   []int
	// Updating says that rows are retracted. A key's new row may then overtake the retraction of its old one, so a second
	// row is an error only if it is still there at a checkpoint or at the end of the input.
	Updating bool
	// Retractable reports such a row as a failed row of each checkpoint that has it, instead of failing the job.
	Retractable bool
	// Batch says that only the rows at the end of the input count.
	Batch bool
	// Requested passes the rows whose key the outer query may ask for; nil passes all. For any other key, a second row is
	// no error.
	Requested func(*Runtime) Filter
	// TTL is for how many milliseconds a key is kept after its last row; 0 is for ever.
	TTL flow.Time
}

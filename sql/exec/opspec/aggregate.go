package opspec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Aggregate is one call of an aggregate function.
type Aggregate struct {
	// Func is the function; nil for one of those that need the order of rows, which New makes.
	Func *aggregate.Function
	New  func() Accumulator
	Args []int
	// Filter is the column of FILTER (WHERE …); -1 for none.
	Filter int
	Type   types.Type
	// Name tells the call from others in snapshots.
	Name string
}

// Accumulator is what a function that needs the order of rows knows of them. It is for OVER alone.
type Accumulator interface {
	// Add takes row i of the arguments in.
	Add(args []*column.Column, i int)
	// Result appends the value to out, which has n rows.
	Result(out *column.Column, n int)
	// Append writes the accumulator behind buf, and Read reads it from the front of buf.
	Append(buf []byte) []byte
	Read(buf []byte) ([]byte, error)
}

// ResultTypes are those of the aggregates.
func ResultTypes(specs []Aggregate) []types.Type {
	ts := make([]types.Type, len(specs))
	for i, s := range specs {
		ts[i] = s.Type
	}
	return ts
}

// GroupSpec describes a GROUP BY. Its result has the keys, then the aggregates.
type GroupSpec struct {
	Types      []types.Type
	Keys       []int
	Aggregates []Aggregate
	// Changes says that the input takes rows away.
	Changes bool
	// Due is the column, one of the keys, with the end of a window: its groups are emitted once, when the watermark has come to it less
	// Early milliseconds, or the clock if Clock is set. -1 is for groups that change with each row.
	Due     int
	Early   flow.Time
	ToEpoch func(ms int64) int64
	Clock   bool
	// AtEnd emits groups when the input has ended, and Empty a row though there was none.
	AtEnd, Empty bool
	// MiniBatch makes one change of all that the rows of a batch make of a group.
	MiniBatch bool
	TTL       flow.Time
	// Partials says that the input may have the partial rows of a Combining.
	Partials bool
	// Deferred emits only the newest result of a group before each barrier, and retracts nothing. It needs append-only input and no TTL.
	Deferred bool
}

// HasValues reports whether the accumulator has an entry for each value, which a time to live can remove.
func (s Aggregate) HasValues() bool { return s.Func != nil && s.Func.NewExpirer != nil }

func (s Aggregate) Collects() bool { return s.Func != nil && s.Func.Collects }

// SetKind is how often a row is in the result that the left has l times, and the right r times.
type SetKind uint8

// The kinds. Distinct and Remaining have only a left input: Distinct has each row once, and Remaining as often as it is there.
const (
	Distinct SetKind = iota
	Intersect
	IntersectAll
	Except
	ExceptAll
	Remaining
)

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
	// Changes says that rows are retracted. A key's new row may then overtake the retraction of its old one, so a second
	// row is an error only if it is still there at a checkpoint or at the end of the input, as with Refuse.
	Changes bool
	// Batch says that only the rows at the end of the input count.
	Batch bool
	// Asked passes the rows whose key the outer query may ask for; nil passes all. Other keys may have several rows.
	Asked func(*Runtime) Filter
	// TTL is for how many milliseconds a key is kept after its last row; 0 is for ever.
	TTL flow.Time
}

package opspec

import (
	"math"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Keeps reports whether rows of side s are emitted alone, depending on whether they have a match.
func (k JoinKind) Keeps(s int) bool {
	return k == FullOuter || s == 0 && (k == LeftOuter || k >= Semi) || s == 1 && k == RightOuter
}

// ByEquality reports whether a join needs no index by a range, and no check for pairs that several indexes find.
func (s *JoinSpec) ByEquality() bool {
	ranged := slices.ContainsFunc(s.AnyOf, func(c Comparison) bool { return c.Op != "=" })
	return !s.Interval && !s.Windows && s.Band == nil && (s.AnyOf == nil || s.Kind >= Semi && !ranged)
}

// JoinKind is the kind of a join.
type JoinKind uint8

// Kinds of joins. Semi and Anti give rows of the left alone: those that have a match, or none.
const (
	Inner JoinKind = iota
	LeftOuter
	RightOuter
	FullOuter
	Semi
	Anti
)

func (k JoinKind) String() string {
	return [...]string{"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI"}[k]
}

// Side is one input of a join.
type Side struct {
	Types []types.Type
	Keys  []int
	// Unique says that no two rows have the same keys.
	Unique bool
	// AppendOnly says that the input has no retractions.
	AppendOnly bool
	// Rowtime is the column of the row's time, and Keep for how many milliseconds behind it rows of the other side may match; for
	// joins with an interval.
	Rowtime int
	Keep    flow.Time
	// ToEpoch turns Rowtime, in milliseconds, into the time of watermarks; nil where it is that already.
	ToEpoch func(ms int64) int64
	// TTL is for how many milliseconds of processing time a row is kept after it has come; 0 is for ever. Joins with an interval have none.
	TTL flow.Time
}

// JoinSpec describes a join of two changelogs by equal keys.
type JoinSpec struct {
	Kind        JoinKind
	Left, Right Side
	// NullSafe says for each key whether nulls are equal (IS NOT DISTINCT FROM); else they match nothing.
	NullSafe []bool
	// Condition is what else must be true of a pair: a batch of the columns of the left, then of the right. nil for nothing.
	Condition func(*Runtime) Filter
	// Interval says that the condition bounds the distance of the rows' times: rows are forgotten when no other can match, and those
	// that had no match are emitted only then.
	Interval bool
	// Windows says that the interval is a window, which is among the keys. Its rows are joined when it ends, and later ones are dropped.
	Windows bool
	// Clock says that the interval is one of processing time.
	Clock bool
	// AtEnd says that rows without a match are emitted at the end of the input, which has no retractions.
	AtEnd bool
	// Band is a bound that Condition implies; nil for none.
	Band *Band
	// AnyOf lists comparisons of which Condition implies at least one; nil for none.
	AnyOf []Comparison
}

// Band says that the condition of a join only holds where two timestamps are near each other. It narrows the candidates; the
// condition still decides.
type Band struct {
	// Columns are a TIMESTAMP or TIMESTAMP_LTZ column of the left side, and one of the same kind of the right.
	Columns [2]int
	// Low and High bound the left time minus the right time, in milliseconds, inclusive. Both times are rounded down.
	Low, High int64
}

// Comparison compares a column of the left side of a join with one of the right that has the same stored form.
type Comparison struct {
	Columns [2]int
	// Op is "=", or for columns that are stored as integers also "<", "<=", ">" or ">=".
	Op string
	// OrNull makes the comparison hold if either column is NULL, as NOT IN and ALL need it.
	OrNull bool
}

// Bounds returns the range of values of the other side for which the comparison can hold with a value of side s.
func (c Comparison) Bounds(s int, value int64) (low, high int64) {
	low, high = value, value
	strict := c.Op == "<" || c.Op == ">"
	switch {
	case c.Op == "=":
	case (c.Op[0] == '<') == (s == 0):
		high = math.MaxInt64
		if strict && low < high {
			low++
		}
	default:
		low = math.MinInt64
		if strict && low < high {
			high--
		}
	}
	return low, high
}

// Bounds returns the bounds of the other side's time for a time of side s. units are those of the two columns in a millisecond.
func (b *Band) Bounds(s int, value int64, units [2]int64) (from, to int64) {
	ms, low, high, unit := flow.Time(rowdata.FloorDiv(value, units[s])), b.Low, b.High, units[1-s]
	if s == 0 {
		low, high = -high, -low
	}
	return rowdata.FromMillis(ms.Add(flow.Time(low)), unit), rowdata.FromMillis(ms.Add(flow.Time(high+1)), unit)
}

// LookupConn finds rows in a table outside.
type LookupConn interface {
	// Find calls found with a batch of the rows that match for each row i of keys, in order; with an empty one for none.
	Find(keys *column.Batch, found func(i int, rows *column.Batch)) error
	Close() error
}

// LookupSpec describes a join with a table that is asked for the rows of each key.
type LookupSpec struct {
	Types []types.Type
	Keys  []int
	// Found are the types of the rows that are found.
	Found []types.Type
	// Outer emits rows for which nothing was found as well.
	Outer     bool
	Condition func(*Runtime) Filter
	Open      func() (LookupConn, error)
	Retry     LookupRetry
	// Remember are the columns that tell rows of the input apart, if what was found for a row is to be kept until the row goes. It is
	// taken back as it was then, though the table has changed. nil keeps no state.
	Remember []int
	// TTL is for how many milliseconds that is kept at most; 0 is for ever. A row is then retracted with what is found at
	// that time.
	TTL flow.Time
}

// LookupRetry says how often a key without rows is looked up again, and after what pause.
type LookupRetry struct {
	Attempts int
	Delay    time.Duration
}

// TemporalSpec describes a join of rows with the version of a table that was valid at their time: input 0 has the rows,
// input 1 the versions, each valid from its time to that of the next of its key.
type TemporalSpec struct {
	// Left and Right are the inputs. Right.TTL is for how long a key is kept after the last row of either.
	Left, Right Side
	// Outer emits rows without a version as well.
	Outer bool
	// Condition is what else must be true of a row and its version; nil for nothing.
	Condition func(*Runtime) Filter
	// Now joins with the newest version at hand as rows come, whatever the time.
	Now bool
	// Stepwise keeps the output roughly in the order of time, however far a watermark advances.
	Stepwise bool
}

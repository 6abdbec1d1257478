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

// JoinKind is the kind of a join.
type JoinKind uint8

// The kinds of joins. Semi emits the left rows that have a match, and Anti those that have none.
const (
	Inner JoinKind = iota
	LeftOuter
	RightOuter
	FullOuter
	Semi
	Anti
)

// String returns the name of the kind in SQL.
func (k JoinKind) String() string {
	return [...]string{"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI"}[k]
}

// IsSemiOrAnti reports whether the join only filters its left input, so that its result has no columns of the right.
func (k JoinKind) IsSemiOrAnti() bool { return k >= Semi }

// EmitsPairs reports whether the join emits a row for each matching pair, as inner and outer joins do.
func (k JoinKind) EmitsPairs() bool { return k < Semi }

// Keeps reports whether rows of side s (0 is left, 1 is right) may be emitted on their own, without a row of the other
// side. That holds for the preserved sides of an outer join, and for the left side of a semi or anti join.
func (k JoinKind) Keeps(s int) bool {
	return k == FullOuter || s == 0 && (k == LeftOuter || k.IsSemiOrAnti()) || s == 1 && k == RightOuter
}

// Side is one input of a join.
type Side struct {
	Types []types.Type
	Keys  []int
	// Unique says that no two rows have the same keys.
	Unique bool
	// AppendOnly says that the input has no retractions.
	AppendOnly bool
	// Rowtime is the column of the row's time, in an interval join. Rows of the other side may match for Keep milliseconds
	// after that time.
	Rowtime int
	Keep    flow.Time
	// ToEpoch converts Rowtime, in milliseconds of local time, to the time of watermarks; nil if they are the same.
	ToEpoch func(ms int64) int64
	// TTL is for how many milliseconds of processing time a row is kept after its arrival; 0 for ever. Interval joins have
	// none.
	TTL flow.Time
}

// JoinSpec describes an equi-join of two changelogs.
type JoinSpec struct {
	Kind        JoinKind
	Left, Right Side
	// NullSafe says for each key whether nulls are equal (IS NOT DISTINCT FROM). Otherwise they match nothing.
	NullSafe []bool
	// Condition is the non-equi condition; nil for none. It reads the columns of the left side, followed by those of the
	// right.
	Condition func(*Runtime) Filter
	// Interval says that the condition bounds the distance between the times of two rows. A row is removed when no other
	// can match it any more, and only then is it emitted as unmatched.
	Interval bool
	// Windows says that this is a window join: the interval is a window, whose bounds are among the keys. The rows of a
	// window are joined when it ends, and rows that arrive later are dropped.
	Windows bool
	// ProcessingTime says that the interval is one of processing time.
	ProcessingTime bool
	// AtEnd says that rows without a match are emitted at the end of the input, which has no retractions.
	AtEnd bool
	// Consolidates lets a retraction and an insertion of equal rows in one batch cancel each other. It is for a regular join
	// without a time to live.
	Consolidates bool
	// Rewrites switches Consolidates off.
	Rewrites Rewrites
	// Band is a bound on the distance of two timestamps that Condition implies; nil for none.
	Band *Band
	// AnyOf lists comparisons of which at least one holds whenever Condition does, as for ON l.a = r.a OR l.b = r.b; nil
	// for none. A join can index its rows by each of them, and so need not test all pairs.
	AnyOf []Comparison
	// Range is nil if there is a Band or AnyOf, or if nothing compares the two sides.
	Range *Range
	// IndexDecides says that the Condition of a semi or anti join cannot fail, and is just the one inequality of Range, or that of NOT IN.
	IndexDecides bool
	// Updates is nil unless Consolidates is set. Rewrites switches it off too.
	Updates *Updates
}

// ByEquality reports whether all candidates for a match can be found by looking up equal values, with no search of a
// range. With AnyOf, several lookups may find the same pair. Only a semi or anti join tolerates that, because it emits
// no pairs.
func (s *JoinSpec) ByEquality() bool {
	ranged := slices.ContainsFunc(s.AnyOf, func(c Comparison) bool { return c.Op != "=" })
	return !s.Interval && !s.Windows && s.Band == nil && (s.AnyOf == nil || s.Kind.IsSemiOrAnti() && !ranged)
}

// Band says that the condition of a join only holds where two timestamps are near each other, as in l.t BETWEEN r.t -
// INTERVAL '1' SECOND AND r.t. It narrows the candidates; the condition still decides.
type Band struct {
	// Columns are a TIMESTAMP or TIMESTAMP_LTZ column of the left side, and one of the same kind of the right.
	Columns [2]int
	// Low and High bound the left time minus the right time, in milliseconds, inclusive. Both times are rounded down.
	Low, High int64
}

// Bounds returns the range of the other side's times that can match the time value of side s (0 is left, 1 is right).
// units says for the column of each side how many of its units are a millisecond.
func (b *Band) Bounds(s int, value int64, units [2]int64) (from, to int64) {
	ms, low, high, unit := flow.Time(rowdata.FloorDiv(value, units[s])), b.Low, b.High, units[1-s]
	if s == 0 { // Low and High bound left minus right, and this needs right minus left
		low, high = -high, -low
	}
	return rowdata.FromMillis(ms.Add(flow.Time(low)), unit), rowdata.FromMillis(ms.Add(flow.Time(high+1)), unit)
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
	case (c.Op[0] == '<') == (s == 0): // the other side's value must be the greater one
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

// LookupSpec describes a lookup join, which queries an external table for the key of each row.
type LookupSpec struct {
	Types []types.Type
	Keys  []int
	// Found are the types of the table's rows.
	Found []types.Type
	// Outer also emits the rows without a match.
	Outer     bool
	Condition func(*Runtime) Filter
	Open      func() (LookupConn, error)
	Retry     LookupRetry
	// StoreResultsBy are the columns that identify a row of the input. If they are set, the result of each row is stored
	// until the row is retracted, so that the same result is retracted even if the table has changed. If it is nil, the
	// join has no state.
	StoreResultsBy []int
	// TTL is for how many milliseconds a result is stored at most; 0 for ever. After that, a retraction is looked up
	// again.
	TTL flow.Time
}

// LookupConn is a connection to the external table of a lookup join.
type LookupConn interface {
	// Find calls found for each row i of keys, in order, with a batch of the matching rows, which may be empty.
	Find(keys *column.Batch, found func(i int, rows *column.Batch)) error
	Close() error
}

// LookupRetry says how often a key without rows is looked up again, and after what pause.
type LookupRetry struct {
	Attempts int // the number of retries, which does not include the first lookup
	Delay    time.Duration
}

// TemporalSpec describes a temporal join, which joins each row with the version of a table that was valid at the row's
// time. Input 0 has the rows, and input 1 the versions. A version is valid from its time until that of the next version
// of its key.
type TemporalSpec struct {
	// Left and Right are the inputs. Right.TTL is for how long a key is kept after the last row of either.
	Left, Right Side
	// Outer also emits the rows without a version.
	Outer bool
	// Condition is the non-equi condition on a row and its version; nil for none.
	Condition func(*Runtime) Filter
	// ProcessingTime joins each row on arrival with the newest version so far, as in a processing-time temporal join.
	ProcessingTime bool
	// EmitInTimeOrder makes the operator process a large advance of the watermark in small steps of time, so that the
	// output of all keys stays roughly in the order of time. Otherwise it emits all due rows of one key before those of
	// the next.
	EmitInTimeOrder bool
}

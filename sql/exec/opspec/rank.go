package opspec

import (
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// ResultTypes returns the types of the output.
func (s *RankSpec) ResultTypes() []types.Type {
	ts := slices.Clone(s.Types)
	if s.Number {
		ts = append(ts, types.Type{Kind: types.BigInt, NotNull: true})
	}
	return ts
}

// RankSpec describes Top-N: of each partition the rows in places Offset < n ≤ End by an order.
type RankSpec struct {
	Types     []types.Type
	Partition []int
	By        []rowdata.Order
	// Offset is how many rows are left out, and End the last place; MaxInt for none.
	Offset, End int
	// Number appends the place of a row as a BIGINT column.
	Number bool
	// NewestFirst has a row stand in front of older ones that are equal by the order.
	NewestFirst bool
	// Changes says that the input takes rows away: all rows are kept then, as each may get a place.
	Changes bool
	// Rising says that the changes are updates that never move a row down. Rows without a place need not be kept then.
	Rising bool
	// Due is a column with a time: when the watermark has come to it less Early milliseconds, the partition's rows are emitted, for
	// good. -1 is for none: rows are emitted as they come.
	Due   int
	Early flow.Time
	// ToEpoch turns Due, in milliseconds, into the time of watermarks; nil where it is that already.
	ToEpoch func(ms int64) int64
	// AtEnd says that all partitions are emitted at the end of the input, which has no retractions. Due is -1 then.
	AtEnd bool
	// Remember keeps a mark of partitions that were emitted, so that what comes for them later is dropped.
	Remember bool
	// MiniBatch lets a place have one change for all rows of a batch.
	MiniBatch bool
	TTL       flow.Time
}

// Capacity is the number of rows that a partition keeps.
func (s *RankSpec) Capacity() int {
	switch {
	case !s.Changes || s.End == math.MaxInt:
		return s.End
	case s.Rising:
		return s.End + 1 // which takes the last place between the two rows of an update
	}
	return math.MaxInt
}

// StampsRows reports whether each row has the time of its arrival in its TimeWord.
func (s *RankSpec) StampsRows() bool { return s.Changes && s.TTL > 0 }

// SortSpec describes an ORDER BY of all rows, at a parallelism of 1.
type SortSpec struct {
	Types []types.Type
	By    []rowdata.Order
	// Rowtime is the column of event time that the order begins with: rows are emitted as the watermark passes them, and those that are older
	// than one that was emitted are dropped. -1 is for input that ends: all are emitted then, what was taken away is not among them.
	Rowtime int
	// Skip rows are left out, and Limit are emitted at most; -1 is for all.
	Skip, Limit int
	// AppendOnly says that the input has no retractions. With a Limit, rows that cannot be in the result are then dropped early.
	AppendOnly bool
}

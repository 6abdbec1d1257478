package groupstate

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// A snapshot has a section with the names of the aggregates, in the order in which each group stores their
// accumulators. By these names a changed query finds the accumulators that it still has. Its other aggregates start
// empty.
const (
	namesState  = "aggregates"
	namesFormat = "names1"
)

// WrittenAggregates returns for each restored accumulator the index of its aggregate in the current query, as in a.Written. It is 0, 1,
// 2… unless the restored names say otherwise.
func WrittenAggregates(ctx *operators.Context, a *accum.Aggregator) ([]int, error) {
	written := rowdata.UpTo(len(a.Specs))
	err := ctx.Restore.All(ctx.UID, namesState, namesFormat, func(body []byte) (err error) {
		written, err = a.MatchNames(body)
		return err
	})
	return written, err
}

// OpenTable opens a table of groups. The codec c must use a.AppendParts and a.ReadParts. If the restored state was
// written with other aggregates, OpenTable reads and rewrites each entry.
func OpenTable[V any](ctx *operators.Context, a *accum.Aggregator, c opstate.Codec[V]) (*opstate.Table[V], error) {
	var err error
	if a.Written, err = WrittenAggregates(ctx, a); err != nil {
		return nil, err
	}
	const name = "groups"
	if slices.Equal(a.Written, rowdata.UpTo(len(a.Specs))) { // the aggregates are unchanged
		return opstate.OpenTable(ctx, name, c)
	}
	t, err := keyed.ConvertTable(ctx.State(), name, opstate.PackedKey, c)
	a.Written = rowdata.UpTo(len(a.Specs)) // from now on, the table reads only what it has written itself
	return &opstate.Table[V]{Table: t, Name: name}, err
}

// Snapshot adds a table from OpenTable to a snapshot, with the names of its aggregates.
func Snapshot[V any](s *state.Snapshot, ctx *operators.Context, out *exec.Out, a *accum.Aggregator, t *opstate.Table[V]) error {
	if ctx.State().MayHaveKeys(t.Rows) {
		s.AddBytes(ctx.Section(namesState, state.Broadcast, namesFormat), a.AppendNames(nil))
	}
	return t.AddToSnapshot(s, ctx, out)
}

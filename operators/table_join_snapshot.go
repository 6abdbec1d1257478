package operators

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// expiryTimers is the name of Join.keysDue.
const expiryTimers = "expiry"

// layout is what the order of the records on a disk, and their expiry, follow from.
func (j *Join[K, L, R, O]) layout() string {
	if i := j.spec.Interval; i != nil {
		return fmt.Sprintf("from %d to %d, until %v", i.Lower, i.Upper, j.spec.Until != nil)
	}
	return ""
}

// Snapshot implements Operator.
func (j *Join[K, L, R, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	writeRecords(s, j.ctx, leftRecords, &j.left, j.spec.Left.Codec, hashOf(j.spec.KeyType, j.spec.Left.Key), nil)
	writeRecords(s, j.ctx, rightRecords, &j.right, j.spec.Right.Codec, hashOf(j.spec.KeyType, j.spec.Right.Key), nil)
	if j.keys.cold.share(s, j.layout()) && j.keysDue != nil {
		DerivedTimers(j.ctx, expiryTimers, j.keysDue, j.spec.KeyType).Snapshot(s)
	}
	if err := j.earlyL.write(s, j.ctx, leftEarly, j.spec.Left.Codec); err != nil {
		return err
	}
	return j.earlyR.write(s, j.ctx, rightEarly, j.spec.Right.Codec)
}

func (j *Join[K, L, R, O]) restore() error {
	ctx := j.ctx
	rest, err := j.keys.cold.adopt(ctx.Restore, j.layout())
	if err == nil && rest != ctx.Restore && j.keysDue != nil {
		err = DerivedTimers(ctx, expiryTimers, j.keysDue, j.spec.KeyType).Restore(ctx.Restore)
	}
	if err != nil {
		return err
	}
	err = readRecords(ctx, rest, leftRecords, j.spec.Left.Codec, func(v *L, t flow.Time) {
		j.keepLeft(j.keys.one(j.spec.Left.Key(v)), 0, v, t)
		j.tidy(1)
	})
	if err != nil {
		return err
	}
	err = readRecords(ctx, rest, rightRecords, j.spec.Right.Codec, func(v *R, t flow.Time) {
		j.keepRight(j.keys.one(j.spec.Right.Key(v)), 0, v, t)
		j.tidy(1)
	})
	if err != nil {
		return err
	}
	return j.readEarly()
}

func (j *Join[K, L, R, O]) readEarly() error {
	left, right := hashOf(j.spec.KeyType, j.spec.Left.Key), hashOf(j.spec.KeyType, j.spec.Right.Key)
	err := readRecords(j.ctx, j.ctx.Restore, leftEarly, j.spec.Left.Codec, func(v *L, t flow.Time) { j.earlyL.add(left(v), v, t) })
	if err != nil {
		return err
	}
	return readRecords(j.ctx, j.ctx.Restore, rightEarly, j.spec.Right.Codec, func(v *R, t flow.Time) { j.earlyR.add(right(v), v, t) })
}

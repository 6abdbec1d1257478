package operators

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// ownReduce is combine, and what takes the first record, for accumulators that own all they refer to: combine may change that, and
// may take over what its record has. Records that refer to nothing which can change cost nothing more.
func ownReduce[T any](combine func(acc, v *T)) (add, first func(acc, v *T)) {
	own := codec.Owner[T]()
	if own == nil || combine == nil {
		return combine, func(acc, v *T) { *acc = *v }
	}
	return func(acc, v *T) {
			mine := *v
			own(&mine)
			combine(acc, &mine)
		}, func(acc, v *T) {
			*acc = *v
			own(acc)
		}
}

// bindOwned is Output.Bind for results that are made of accumulators which change later on: it gives each memory of its own, if an A has
// any to share.
func bindOwned[A, O any](out *Output[O], next *Next[O]) {
	own := ownResult[A, O]()
	if own == nil {
		out.Bind(next)
		return
	}
	out.Next()
	mine := new(O)
	*next = func(v *O, t flow.Time) {
		*mine = *v
		own(mine)
		out.next(mine, t)
	}
}

// ownResult gives a result of an accumulator memory of its own; it is nil where the two can have none in common.
func ownResult[A, O any]() func(*O) {
	if codec.Shareable[A]() {
		return nil
	}
	return codec.Owner[O]()
}

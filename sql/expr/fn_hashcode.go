package expr

import (
	"math"

	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	define("HASH_CODE(scalar) int", intFunc(func(r *row) int64 { return int64(hashCode(r)) }))
}

// hashCode is that of the argument in Java, so that rows fall into the same buckets as in Flink.
func hashCode(r *row) (h int32) {
	const nanosPerMilli = 1_000_000
	ofLong := func(v int64) int32 { return int32(v ^ v>>32) }
	switch t := &r.types[0]; {
	case isString(t):
		h = javatext.HashCode(r.text(0))
		return max(h, -h)
	case t.Kind == types.Boolean && r.bool(0):
		return 1231
	case t.Kind == types.Boolean:
		return 1237
	case t.Kind == types.Float:
		return int32(math.Float32bits(float32(r.float(0))))
	case t.Kind == types.Double:
		return ofLong(int64(math.Float64bits(r.float(0))))
	case t.Kind == types.Decimal:
		x := r.decimal(0).Abs()
		for _, word := range []int32{int32(x.Hi >> 32), int32(x.Hi), int32(x.Lo >> 32), int32(x.Lo)} {
			h = 31*h + word
		}
		return 31*h*int32(r.decimal(0).Sign()) + int32(t.Scale)
	case t.IsTimestamp():
		days, nanos := t.Split(r.int(0))
		return 31*ofLong(days*millisPerDay+nanos/nanosPerMilli) + int32(nanos%nanosPerMilli)
	case t.Kind == types.Time:
		return int32(r.int(0) / nanosPerMilli)
	case t.Kind == types.BigInt:
		return ofLong(r.int(0))
	}
	return int32(r.int(0))
}

package postgres

import (
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// maxOffset bounds the offset of a frame, so that adding a row's position cannot overflow.
const maxOffset = 1 << 62

// rangeKey returns the number on which the offsets of a RANGE are measured. For a time it counts microseconds.
func (b *binder) rangeKey(v value) value {
	switch {
	case isNumber(v.kind):
		return v
	case !isMoment(v.kind):
		b.fail("RANGE with an offset is not supported for the type %s", nameOf(v.kind))
	case v.kind == types.Date:
		v = b.convert(v, types.Timestamp)
	}
	return b.of(b.call("microseconds", types.Of(types.BigInt), func(a []types.Value) (types.Value, error) { return a[0], nil }, v.x))
}

// frameOffset returns the n of n PRECEDING as a literal, in the unit of rangeKey. order has the sort key of a RANGE, and nothing for ROWS.
func (b *binder) frameOffset(offset value, order []value) value {
	kind := types.BigInt
	if len(order) > 0 && isMoment(order[0].kind) {
		kind = intervalKind
	}
	if !widens(offset.kind, kind) {
		b.fail("the offset of this frame must have the type %s, not %s", nameOf(kind), nameOf(offset.kind))
	}
	if offset.kind == unknownKind {
		offset = b.convert(offset, kind)
	}
	l, constant := offset.x.(*expr.Literal)
	if !constant || l.Value == nil {
		b.fail("the offset of a frame must be a constant that is not null")
	}
	n, _ := l.Value.(int64)
	if kind == intervalKind {
		i, zone := intervalOf(l.Value), b.Scope.Env.Zone
		if i.months != 0 || i.days != 0 && order[0].kind == types.TimestampLtz && zone != nil && !hasOneOffset(zone) {
			b.fail("the offset of a RANGE must have a fixed length: write days in place of months, and hours for a timestamptz")
		}
		n = i.span()
	}
	if n < 0 || n > maxOffset {
		b.fail("the offset of a frame must be between 0 and %d", int64(maxOffset))
	}
	return b.of(&expr.Literal{Value: n, T: types.Of(types.BigInt).Required()})
}

func hasOneOffset(zone *time.Location) bool {
	start, end := time.Unix(0, 0).In(zone).ZoneBounds()
	return start.IsZero() && end.IsZero()
}

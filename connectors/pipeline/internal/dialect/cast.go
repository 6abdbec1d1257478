package dialect

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

func (b *binder) cast(e *ast.Cast) (expr.Expr, error) {
	args, err := b.all(e.X)
	if err != nil {
		return nil, err
	}
	x, from, to := args[0], args[0].Type(), e.To.Nullable()
	switch {
	case to.IsText(): // its length neither cuts nor pads
		return b.toText(x)
	case to.Kind == types.Boolean && from.IsNumber():
		return b.sql("a <> 0", x)
	case !from.IsText():
		return nil, nil
	case to.Kind == types.Boolean:
		return b.sql("LOWER(a) = 'true'", x)
	case to.IsWhole():
		return function("cast", to, stateless(func(v []types.Value) (types.Value, error) { return parseInteger(to, v[0].(string)), nil }), x), nil
	case to.IsNumber():
		return b.sql("TRY_CAST(a AS "+to.String()+")", x)
	case to.Kind == types.Timestamp:
		return function("cast", to, stateless(func(v []types.Value) (types.Value, error) {
			at, ok := parseISO(v[0].(string), b.zone)
			if !ok && e.Try {
				return nil, nil
			}
			return timestampOf(to, at, ok, v[0])
		}), x), nil
	}
	return nil, nil
}

// parseInteger drops a fraction, and narrows a number as Java does. It returns nil for what is no number.
func parseInteger(to types.Type, s string) types.Value {
	bits := map[types.Kind]int{types.TinyInt: 8, types.SmallInt: 16, types.Int: 32, types.BigInt: 64}[to.Kind]
	if n, err := strconv.ParseInt(s, 10, bits); err == nil { // other text may be a floating-point number
		return n
	}
	f, ok := types.ParseFloat(s, 64)
	if !ok {
		return nil
	}
	var n int64 // that of NaN
	switch limit := uint64(1) << (max(bits, 32) - 1); {
	case f >= float64(limit):
		n = int64(limit - 1)
	case f <= -float64(limit):
		n = int64(-limit)
	case f > 0 || f < 0:
		n = int64(f)
	}
	return n << (64 - bits) >> (64 - bits)
}

// parseISO returns the clock that a text shows, or for a text with an offset, that of zone at its instant.
func parseISO(s string, zone *time.Location) (time.Time, bool) {
	if at, err := time.Parse(time.RFC3339, s); err == nil { // other text may have no offset
		return clockOf(at.In(zone)), true
	}
	for _, layout := range []string{"2006-01-02T15:04:05", time.DateTime, "2006-01-02T15:04", time.DateOnly} {
		if at, err := time.Parse(layout, s); err == nil { // other text may have the next layout
			return at, true
		}
	}
	return time.Time{}, false
}

// timestampOf returns the result of parsing a text as a value of type t.
func timestampOf(t types.Type, at time.Time, parsed bool, given types.Value) (types.Value, error) {
	v := t.OfStd(at)
	if !parsed || t.Std(v).Year() != at.Year() {
		return nil, fmt.Errorf("cannot parse %.60q as %s", given, t)
	}
	return v, nil
}

// toText is CAST(x AS STRING).
func (b *binder) toText(x expr.Expr) (expr.Expr, error) {
	t := x.Type()
	if t.Kind != types.Boolean && t.Kind != types.Time && !t.IsTimestamp() {
		return b.sql("CAST(a AS STRING)", x)
	}
	return function("cast", text, stateless(func(v []types.Value) (types.Value, error) { return Text(t, v[0]), nil }), x), nil
}

// Text returns a scalar value as Java prints it. An instant is in UTC.
func Text(t types.Type, v types.Value) string {
	switch {
	case v == nil:
		return "null"
	case t.Kind == types.Boolean:
		return strconv.FormatBool(v.(bool))
	case t.Kind == types.Time:
		return clockText(time.Unix(0, v.(int64)).UTC())
	case t.IsTimestamp():
		at := t.Std(v.(int64))
		return at.Format(time.DateOnly) + "T" + clockText(at)
	}
	return types.Text(t, v, time.UTC)
}

// clockText leaves out the groups of three digits at the end that are zero, and then the seconds if they are.
func clockText(at time.Time) string {
	s := at.Format("15:04:05.000000000")
	for _, zeros := range []string{"000", "000", ".000", ":00"} {
		shorter, ok := strings.CutSuffix(s, zeros)
		if !ok {
			break
		}
		s = shorter
	}
	return s
}

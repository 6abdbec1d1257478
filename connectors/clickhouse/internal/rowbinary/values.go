package rowbinary

import (
	"database/sql/driver"
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// A plain value is nil, a bool, int64, uint64, float64, string, time.Time or []any, or has one of these types.
type (
	// wallClock is a date and time without a zone, as it would be in UTC.
	wallClock time.Time
	decimal   struct {
		unscaled types.Int128
		scale    int
	}
	// entries are those of a map: keys and values in turn.
	entries []any
)

func (w wallClock) String() string { return time.Time(w).Format("2006-01-02 15:04:05.999999999") }
func (d decimal) String() string   { return d.unscaled.Text(d.scale) }

// OfSQL converts a value of SQL. A TIME becomes a string.
func OfSQL(t *types.Type, v types.Value) any {
	switch x := v.(type) {
	case types.Int128:
		return decimal{x, t.Scale}
	case int64:
		switch t.Kind {
		case types.Date:
			return wallClock(time.Unix(x*secondsPerDay, 0).UTC())
		case types.Time:
			return types.TimeText(x, t.Precision)
		case types.Timestamp:
			return wallClock(t.Std(x))
		case types.TimestampLtz:
			return t.Std(x)
		}
	case []types.Value:
		list := make([]any, len(x))
		for i := range list {
			if t.Kind == types.Row {
				list[i] = OfSQL(&t.Fields[i].Type, x[i])
			} else {
				list[i] = OfSQL(t.Elem, x[i])
			}
		}
		return list
	case []types.Entry:
		key, value, all := t.Key, t.Elem, entries{}
		if t.Kind == types.Multiset {
			key, value = t.Elem, &types.Type{Kind: types.Int}
		}
		for _, e := range x {
			all = append(all, OfSQL(key, e.Key), OfSQL(value, e.Value))
		}
		return all
	}
	return v
}

// plain converts any value of Go. A list or a map may still have elements that are not plain.
func plain(v any) (any, error) {
	switch v.(type) {
	case nil, bool, int64, uint64, float64, string, time.Time, []any, wallClock, decimal, entries:
		return v, nil
	}
	r := reflect.ValueOf(v)
	if r.Kind() == reflect.Pointer && r.IsNil() {
		return nil, nil
	}
	switch x := v.(type) {
	case *time.Time:
		return *x, nil
	case driver.Valuer:
		inner, err := x.Value()
		if err != nil {
			return nil, err
		}
		return plain(inner)
	case encoding.TextMarshaler:
		text, err := x.MarshalText()
		return string(text), err
	}
	switch k := r.Kind(); {
	case k == reflect.Pointer:
		return plain(r.Elem().Interface())
	case k == reflect.Bool:
		return r.Bool(), nil
	case k == reflect.String:
		return r.String(), nil
	case r.CanInt():
		return r.Int(), nil
	case r.CanUint():
		return r.Uint(), nil
	case r.CanFloat():
		return r.Float(), nil
	case k == reflect.Slice && r.Type().Elem().Kind() == reflect.Uint8:
		return string(r.Bytes()), nil
	}
	return plainComposite(r)
}

func plainComposite(r reflect.Value) (any, error) {
	list := []any{}
	switch r.Kind() {
	case reflect.Slice, reflect.Array:
		for i := range r.Len() {
			list = append(list, r.Index(i).Interface())
		}
		return list, nil
	case reflect.Struct:
		for i := range r.NumField() {
			if r.Type().Field(i).IsExported() {
				list = append(list, r.Field(i).Interface())
			}
		}
		return list, nil
	case reflect.Map:
		keys := r.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		for _, key := range keys {
			list = append(list, key.Interface(), r.MapIndex(key).Interface())
		}
		return entries(list), nil
	}
	return nil, fmt.Errorf("a value of the type %v cannot be written", r.Type())
}

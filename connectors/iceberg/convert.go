package iceberg

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// converter changes a value that is not null to another type. A nil converter leaves values as they are.
type converter func(types.Value) (types.Value, error)

func (c converter) apply(v types.Value) (types.Value, error) {
	if c == nil || v == nil {
		return v, nil
	}
	return c(v)
}

var errTypes = errors.New("the types do not match")

// converterOf converts between the type of a job's column and that of the table's. lenient is for Go types, which cannot tell
// dates and the two kinds of timestamps apart, and have no decimals.
func converterOf(from, to types.Type, lenient bool) (converter, error) {
	switch {
	case partsOf(from) != nil && kindOf(from) == kindOf(to):
		return nestedConverter(from, to, lenient)
	case from.IsWhole() && to.IsWhole() && from.Kind > to.Kind:
		limit := int64(1) << (8<<(to.Kind-types.TinyInt) - 1)
		return func(v types.Value) (types.Value, error) {
			if n := v.(int64); n < -limit || n >= limit {
				return nil, fmt.Errorf("%d is out of range for %s", n, to.Nullable())
			}
			return v, nil
		}, nil
	case from.IsWhole() && to.IsWhole(), from.IsText() && to.IsText(), from.IsBytes() && to.IsBytes(),
		from.Kind == types.Float && to.Kind == types.Double:
		return nil, nil
	case from.Kind == types.Decimal && to.Kind == types.Decimal && from.Scale <= to.Scale:
		if from.Scale == to.Scale && from.Precision == to.Precision {
			return nil, nil
		}
		return func(v types.Value) (types.Value, error) {
			if x, fits := v.(types.Int128).Rescale(from.Scale, to.Scale, to.Precision); fits {
				return x, nil
			}
			return nil, fmt.Errorf("%s is out of range for %s", v.(types.Int128).Text(from.Scale), to.Nullable())
		}, nil
	case from.Kind == types.Time && to.Kind == types.Time && to.Precision < from.Precision:
		return func(v types.Value) (types.Value, error) { return v.(int64) - v.(int64)%int64(time.Millisecond), nil }, nil
	case from.IsTimestamp() && to.IsTimestamp() && (from.Kind == to.Kind || lenient):
		if from.Nanos() == to.Nanos() && from.Precision <= to.Precision {
			return nil, nil
		}
		return func(v types.Value) (types.Value, error) {
			days, nanos := from.Split(v.(int64))
			return timestampAt(to, days, nanos)
		}, nil
	case from.Kind == to.Kind && from.Kind != types.Decimal:
		return nil, nil
	case lenient:
		return lenientConverter(from, to)
	}
	return nil, errTypes
}

func timestampAt(t types.Type, days, nanos int64) (types.Value, error) {
	if !t.Holds(days) {
		return nil, fmt.Errorf("%s is out of range for %s", types.DateText(days), t.Nullable())
	}
	return t.At(days, nanos), nil
}

func lenientConverter(from, to types.Type) (converter, error) {
	switch {
	case from.Kind == types.Date && to.IsTimestamp():
		return func(v types.Value) (types.Value, error) { return timestampAt(to, v.(int64), 0) }, nil
	case from.IsTimestamp() && to.Kind == types.Date:
		return func(v types.Value) (types.Value, error) { days, _ := from.Split(v.(int64)); return days, nil }, nil
	case from.Kind == types.Time && to.Kind == types.IntervalSeconds:
		return func(v types.Value) (types.Value, error) { return v.(int64) / int64(time.Millisecond), nil }, nil
	case from.Kind == types.IntervalSeconds && to.Kind == types.Time:
		return func(v types.Value) (types.Value, error) {
			if ms := v.(int64); ms < 0 || ms >= (24*time.Hour).Milliseconds() {
				return nil, fmt.Errorf("%d ms is not a time of day", ms)
			}
			return v.(int64) * int64(time.Millisecond), nil
		}, nil
	case from.Kind == types.Decimal && to.Kind == types.Double:
		return func(v types.Value) (types.Value, error) { return v.(types.Int128).Float(from.Scale), nil }, nil
	case from.Kind == types.Decimal && to.IsText():
		return func(v types.Value) (types.Value, error) { return v.(types.Int128).Text(from.Scale), nil }, nil
	case to.Kind == types.Decimal && (from.IsText() || from.Kind == types.Double):
		return func(v types.Value) (types.Value, error) {
			text, _ := v.(string)
			if f, ok := v.(float64); ok {
				text = strconv.FormatFloat(f, 'f', -1, 64)
			}
			if x, ok, fits := types.ParseDecimal(text, to.Scale, to.Precision); ok && fits {
				return x, nil
			}
			return nil, fmt.Errorf("%.60q is not a %s", text, to.Nullable())
		}, nil
	}
	return nil, errTypes
}

// nestedConverter converts part by part. project has put the fields of structs in the same order.
func nestedConverter(from, to types.Type, lenient bool) (converter, error) {
	sources, targets := partsOf(from), partsOf(to)
	parts := make([]converter, len(sources))
	for i := range parts {
		var err error
		if parts[i], err = converterOf(sources[i].Type, targets[i].Type, lenient); err != nil {
			return nil, err
		}
	}
	if types.Same(from.Nullable(), to.Nullable()) {
		return nil, nil
	}
	return func(v types.Value) (_ types.Value, err error) {
		if entries, ok := v.([]types.Entry); ok {
			out := make([]types.Entry, len(entries))
			for i := 0; i < len(out) && err == nil; i++ {
				if out[i].Key, err = parts[0].apply(entries[i].Key); err == nil {
					out[i].Value, err = parts[1].apply(entries[i].Value)
				}
			}
			return out, err
		}
		in := v.([]types.Value)
		out := make([]types.Value, len(in))
		for i := 0; i < len(out) && err == nil; i++ {
			out[i], err = parts[min(i, len(parts)-1)].apply(in[i])
		}
		return out, err
	}, nil
}

// conversion converts the columns of batches.
type conversion struct {
	names    []string
	from, to []types.Type
	each     []converter
}

// conversionOf converts from the table's fields to a job's columns, or the other way for writing.
func conversionOf(fields []field, columns []types.Field, writing, lenient bool) (*conversion, error) {
	c := &conversion{}
	for i, col := range columns {
		from, to := fields[i].sql(), col.Type
		if writing {
			from, to = to, from
		}
		convert, err := converterOf(from, to, lenient)
		if err != nil {
			return nil, fmt.Errorf("column %s is %s in the table, and %s in the job: %w", col.Name, fields[i].sql().Nullable(),
				col.Type.Nullable(), err)
		}
		c.names, c.from, c.to, c.each = append(c.names, col.Name), append(c.from, from), append(c.to, to), append(c.each, convert)
	}
	return c, nil
}

// feedConversion is conversionOf for a pipeline, whose target may have kept a smaller scale than its source has. As with the other sinks,
// only a value that would be rounded is refused then.
func feedConversion(fields []field, columns []types.Field) (*conversion, error) {
	var finer []int
	declared := slices.Clone(columns)
	for i, col := range columns {
		if to := fields[i].sql(); col.Type.Kind == types.Decimal && to.Kind == types.Decimal && col.Type.Scale > to.Scale {
			declared[i].Type, finer = to, append(finer, i)
		}
	}
	c, err := conversionOf(fields, declared, true, false)
	if err != nil {
		return nil, err
	}
	for _, i := range finer {
		c.from[i], c.each[i] = columns[i].Type, exactRescale(columns[i].Type, c.to[i])
	}
	return c, nil
}

func exactRescale(from, to types.Type) converter {
	return func(v types.Value) (types.Value, error) {
		x, fits := v.(types.Int128).Rescale(from.Scale, to.Scale, to.Precision)
		if back, _ := x.Rescale(to.Scale, from.Scale, from.Precision); !fits || back != v {
			return nil, fmt.Errorf("%s does not fit %s", v.(types.Int128).Text(from.Scale), to.Nullable())
		}
		return x, nil
	}
}

// apply returns b with converted columns. Further columns of b are dropped.
func (c *conversion) apply(b *column.Batch) (column.Batch, error) {
	out := *b
	out.Columns = make([]column.Column, len(c.each))
	for k, convert := range c.each {
		if convert == nil {
			out.Columns[k] = b.Columns[k]
			continue
		}
		out.Columns[k].Grow(c.to[k].Physical(), b.N)
		for _, i := range b.Selected() {
			v, err := convert.apply(b.Columns[k].Value(c.from[k], int(i)))
			if err != nil {
				return out, fmt.Errorf("column %s: %w", c.names[k], err)
			}
			out.Columns[k].Set(c.to[k], int(i), v)
		}
	}
	return out, nil
}

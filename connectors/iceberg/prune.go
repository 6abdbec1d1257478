package iceberg

import (
	"math"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// pruner skips manifests and files by their partitions and statistics. Whatever is unknown is kept.
type pruner []fieldFilter

type fieldFilter struct {
	Filter
	id      int
	of      types.Type // in the table
	convert converter  // to the filter's type; it keeps the order
}

func newPruner(filters []Filter, b binding) (p pruner) {
	for _, f := range filters {
		from, to := b.conversion.from[f.Column], b.conversion.to[f.Column]
		convert := b.conversion.each[f.Column]
		// Bounds leave out NaN. Writers disagree about the order of UUIDs.
		if !from.Comparable() || from.IsFloating() || from.Kind == types.Binary || from.Kind == types.Decimal && to.Kind != types.Decimal {
			continue
		}
		if convert != nil && !from.IsWhole() { // several stored values may give the one that is used
			f.Equals = nil
		}
		p = append(p, fieldFilter{f, b.fields[f.Column].ID, from, convert})
	}
	return p
}

// mayHold takes bounds of the table's type. A nil bound is unknown.
func (f *fieldFilter) mayHold(low, high types.Value) bool {
	low, lowErr := f.convert.apply(low)
	high, highErr := f.convert.apply(high)
	return lowErr != nil || highErr != nil || low == nil || high == nil || types.Compare(f.of, low, high) > 0 || f.MayHold(low, high)
}

// mayMatch is like mayHold, for a range of partition values.
func (f *fieldFilter) mayMatch(t *transform, low, high types.Value) bool {
	switch {
	case low == nil || high == nil:
		return true
	case t.name == bucket:
		return f.Equals == nil || low.(int64) <= t.apply(f.Equals).(int64) && t.apply(f.Equals).(int64) <= high.(int64)
	}
	return f.mayHold(t.sourceRange(low, high))
}

// sourceRange returns bounds of the values whose partition values are from low to high. They are nil if unknown.
func (t *transform) sourceRange(low, high types.Value) (_, _ types.Value) {
	if t.name == identity {
		return low, high
	}
	switch last := high.(type) {
	case string:
		if !t.from.IsText() {
			return nil, nil
		}
		return low, last + "\xff" // no UTF-8 has that byte
	case types.Int128:
		return low, last.Add(types.Of128(int64(t.n - 1)))
	}
	first, last, width := low.(int64), high.(int64), int64(t.n)
	if t.name == truncate {
		limit := int64(math.MaxInt64)
		if t.from.Kind == types.Int {
			limit = math.MaxInt32
		}
		if last > limit-width || last%width != 0 { // the smallest values wrap around to here
			return nil, nil
		}
		return low, last + width - 1
	}
	if first <= 0 { // old versions of Iceberg rounded times before 1970 up
		first--
	}
	from, to := t.startOf(first), t.startOf(last+1)
	if from == nil || to == nil || to.(int64) <= from.(int64) { // at the ends of a 64-bit timestamp, a bound wraps around
		return nil, nil
	}
	return from, to.(int64) - 1
}

// startOf returns the first value of a year, month, day or hour, or nil if it is out of range.
func (t *transform) startOf(n int64) types.Value {
	const maxYears = 7000 // from 1970
	days, nanos := n, int64(0)
	switch t.name {
	case "hour":
		days, nanos = (n-floorMod(n, 24))/24, floorMod(n, 24)*int64(time.Hour)
	case "month", "year":
		if t.name == "year" {
			n *= 12
		}
		if n > 12*maxYears || n < -12*maxYears {
			return nil
		}
		days = time.Date(epochYear, time.Month(n+1), 1, 0, 0, 0, 0, time.UTC).Unix() / int64(24*time.Hour/time.Second)
	}
	if t.from.Kind == types.Date {
		return days
	}
	v, _ := timestampAt(t.from, days, nanos) // nil if it fails
	return v
}

// prunesBy reports whether a partition field says something about the filter's column.
func (f *fieldFilter) prunesBy(t *transform) bool {
	return t.known && t.Source == f.id && t.name != void && types.Same(t.from, f.of)
}

func (p pruner) keepsManifest(t *table, m *manifest) bool {
	if len(p) == 0 {
		return true
	}
	spec, err := t.transforms(m.spec)
	for i := 0; err == nil && len(m.partitions) == len(spec) && i < len(spec); i++ {
		summary, by := as[record](m.partitions[i]), &spec[i]
		for _, f := range p {
			if !f.prunesBy(by) || f.Nulls && summary["contains_null"] != false {
				continue
			}
			if !f.mayMatch(by, decodeValue(by.to, as[[]byte](summary["lower_bound"])), decodeValue(by.to, as[[]byte](summary["upper_bound"]))) {
				return false
			}
		}
	}
	return true
}

func (p pruner) keepsFile(file *dataFile, spec []transform) bool {
	for _, f := range p {
		for i := range spec {
			if !f.prunesBy(&spec[i]) {
				continue
			}
			if v := decodeValue(spec[i].to, file.Partition[i]); file.Partition[i] == nil && !f.Nulls || !f.mayMatch(&spec[i], v, v) {
				return false
			}
		}
		nulls, counted := file.Nulls[f.id]
		if f.Nulls && (!counted || nulls > 0) {
			continue
		}
		if counted && nulls == file.Rows || !f.mayHold(decodeValue(f.of, file.Lower[f.id]), decodeValue(f.of, file.Upper[f.id])) {
			return false
		}
	}
	return true
}

package postgres

import (
	"fmt"
	"math"

	"github.com/weirstream/weir/sql/types"
)

// The ordered-set aggregates are functions of the sorted array of a group's values, which is not empty and has no nulls.

// percentile is percentile_cont, which interpolates, or percentile_disc.
func (b *binder) percentile(name string, sorted, fraction value) value {
	if !widens(fraction.kind, types.Double) {
		b.fail("a percentile takes one fraction, not %s", nameOf(fraction.kind))
	}
	return b.of(b.call(name, b.elementType(sorted), func(a []types.Value) (types.Value, error) {
		list, f := a[0].([]types.Value), a[1].(float64)
		if f < 0 || f > 1 || math.IsNaN(f) {
			return nil, fmt.Errorf("percentile value %v is not between 0 and 1", f)
		}
		if name == "PERCENTILE_DISC" {
			return list[max(int(math.Ceil(f*float64(len(list)))), 1)-1], nil
		}
		row, rest := math.Modf(f * float64(len(list)-1))
		low := list[int(row)].(float64)
		if rest == 0 {
			return low, nil
		}
		return low + rest*(list[int(row)+1].(float64)-low), nil
	}, sorted.x, b.convert(fraction, types.Double).x))
}

// mode is the first of the most frequent values.
func (b *binder) mode(sorted value) value {
	t := b.elementType(sorted)
	if err := CheckKey(t, "mode"); err != nil {
		b.fail("%v", err)
	}
	return b.of(b.call("mode", t, func(a []types.Value) (best types.Value, _ error) {
		list, start, most := a[0].([]types.Value), 0, 0
		for i, v := range list {
			if types.Compare(t, v, list[start]) != 0 {
				start = i
			}
			if i-start >= most {
				best, most = v, i-start+1
			}
		}
		return best, nil
	}, sorted.x))
}

package aggregate

import (
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file computes the result after each row, which a streaming GROUP BY without mini-batches emits.

// NoRow in Steps.Rows leaves the accumulator unchanged.
const NoRow = -1

// Steps are the arguments of Function.Scan. Step i adds Rows[i] to Accs[i] or retracts it, as Function.Add does, and
// writes the result to row First+i of Out. Scan may overwrite Rows.
type Steps struct {
	Accs  []unsafe.Pointer
	Args  []*column.Column
	Rows  []int32
	Ops   []operators.Op
	Out   *column.Column
	First int
}

// scanned are the aggregates that have a Scan. Their results are small and cannot fail, so unused ones do no harm.
var scanned = []string{"COUNT", "APPROX_COUNT_DISTINCT", "SUM", "$SUM0", "AVG", "MIN", "MAX"}

func scanCounts(s Steps, at uintptr) {
	out := s.Out.Ints[s.First:]
	for i, r := range s.Rows {
		count := (*int64)(unsafe.Add(s.Accs[i], at))
		if r != NoRow && !anyNull(s.Args, int(r)) {
			*count += sign(s.Ops, r)
		}
		out[i] = *count
	}
}

// scanDecimals returns the Scan of a decimalSum. Its results share their allocations.
func scanDecimals(t types.Type, value func(a *DecimalSum) (types.Int128, bool)) func(Steps, uintptr) {
	add := addDecimal(t)
	return func(s Steps, at uintptr) {
		var packer types.DecimalPacker
		for i, r := range s.Rows {
			a := (*DecimalSum)(unsafe.Add(s.Accs[i], at))
			if r != NoRow && !s.Args[0].Null(int(r)) {
				add(a, s.Args, int(r), sign(s.Ops, r))
			}
			switch x, ok := value(a); {
			case !ok:
				s.Out.SetNull(s.First + i)
			case len(s.Rows) < minPackedResults:
				s.Out.Texts[s.First+i] = types.PackDecimal(x)
			default:
				s.Out.Texts[s.First+i] = packer.Pack(x)
			}
		}
	}
}

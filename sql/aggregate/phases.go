package aggregate

import (
	"fmt"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Partial returns the first phase of a two-phase aggregation: it takes the rows of f, and its result is the encoded accumulator.
func (f *Function) Partial() *Function {
	partial := *f
	partial.Scan = nil      // it would give the results of f
	partial.NewCounts = nil // its result is the whole accumulator
	partial.Result = types.Type{Kind: types.Varbinary, Length: types.MaxLength, NotNull: true}
	partial.put = func(acc unsafe.Pointer, out *column.Column, i int) {
		out.Texts[i] = string((&Accumulator{f, acc}).Append(nil))
	}
	partial.Value = func(accs []unsafe.Pointer, at uintptr, out *column.Column) {
		for i, acc := range accs {
			partial.put(unsafe.Add(acc, at), out, i)
		}
	}
	return &partial
}

// Final returns the second phase: it merges the results of Partial, and has the result of f. It takes no retractions.
func (f *Function) Final() *Function {
	final := *f
	final.Scan = nil      // it would read the arguments of f
	final.NewCounts = nil // its argument is no single value
	final.Add = func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, _ []operators.Op) {
		other := reflect.New(f.Type)
		for i, r := range rows {
			other.Elem().SetZero()
			if _, err := f.read([]byte(args[0].Texts[r]), other.UnsafePointer()); err != nil {
				panic(&operators.Failed{Err: fmt.Errorf("a partial aggregate is damaged: %w", err)})
			}
			f.Merge(unsafe.Add(accs[i], at), other.UnsafePointer(), 0)
		}
	}
	final.add = func(acc unsafe.Pointer, args []*column.Column, r int, _ int64) {
		final.Add([]unsafe.Pointer{acc}, 0, args, []int32{int32(r)}, nil)
	}
	return &final
}

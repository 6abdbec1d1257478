package batch

import (
	"encoding/binary"
	"iter"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
)

// NewMapPartition returns an operator that calls f once, with all records of its subtask.
func NewMapPartition[T, O any](c flow.Codec[T], f func(values iter.Seq[*T], out *operators.Collector[O])) operators.Operator {
	o := new(operator[O])
	input := inputOf[T](o)
	o.open = func() func() {
		values := &spool[T]{traces: &o.traces, codec: c, space: o.space}
		input(func(v *T, _ flow.Time) { values.block = encode(c, o.appendMark(values.next()), v) })
		return func() {
			f(values.all, operators.NewCollector(o.emit))
			o.endGroup()
			values.clear()
		}
	}
	return o
}

// NewSortPartition returns an operator that emits the records of its subtask in order. The sort is stable.
func NewSortPartition[T any](c flow.Codec[T], compare func(a, b *T) int) operators.Operator {
	o := new(operator[T])
	input := inputOf[T](o)
	marks := map[*T]uint64{} // of the decoded copies of traced records
	order := scratch.Order[*T]{
		Compare: compare,
		Append:  func(buf []byte, v *T) []byte { return encode(c, binary.AppendUvarint(buf, marks[v]), v) },
		Read: func(buf []byte) (*T, []byte) {
			v := new(T)
			mark, size := binary.Uvarint(buf)
			if mark != 0 {
				marks[v] = mark
			}
			return v, decode(c, buf[size:], v)
		},
	}
	o.open = func() func() {
		sorter := scratch.NewSorter(o.space, order, -1)
		var buf []byte
		input(func(v *T, _ flow.Time) {
			buf = encode(c, o.appendMark(buf[:0]), v) // which gives both a deep copy and its size
			own, _ := order.Read(slices.Clone(buf))
			sorter.Add(own, len(buf)+int(unsafe.Sizeof(*v)))
		})
		return func() {
			sorted := sorter.Sorted()
			sorter = nil
			for v, ok := sorted.Next(); ok; v, ok = sorted.Next() {
				o.space.Check()
				if mark := marks[v]; mark != 0 {
					o.noteRead(mark)
				}
				o.emit(v)
			}
			clear(marks)
		}
	}
	return o
}

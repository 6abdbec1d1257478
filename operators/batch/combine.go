package batch

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

const (
	// combineKeys is the most keys that a combiner holds. A larger table would miss the processor's caches.
	combineKeys = 1 << 16
	// combineStep is how many bytes of memory a combiner asks for at a time.
	combineStep = 64 << 10
)

// NewCombine returns an operator that merges records with the same key before a shuffle. It never spills: it emits what it
// has when its memory is used up, so a key may be emitted several times.
func NewCombine[K comparable, T any](side Side[K, T], combine func(acc, v *T)) operators.Operator {
	o := new(operator[T])
	input := inputOf[T](o)
	o.open = func() func() {
		var accs []T
		var buf []byte
		var used, reserved int64
		places, record := map[K]int{}, new(T)
		own := codec.Owner[T]()     // nil if a T refers to nothing that can change, and so cannot grow much
		marks := map[int][]uint64{} // of the traced records, by their place in accs
		emitAll := func() {
			for i := range accs {
				for _, mark := range marks[i] {
					o.noteRead(mark)
				}
				o.emit(&accs[i])
			}
		}
		flush := func() {
			o.ctx.Untraced(emitAll)
			clear(marks)
			clear(accs)
			clear(places)
			o.space.Release(reserved)
			accs, used, reserved = accs[:0], 0, 0
		}
		input(func(v *T, _ flow.Time) {
			key := side.Key(v)
			at, known := places[key]
			if *record = *v; own != nil {
				own(record)
			}
			if !known || own != nil {
				buf = encode(side.Codec, buf[:0], v)
				used += int64(len(buf))
			}
			if known {
				combine(&accs[at], record)
			} else {
				places[key], accs = len(accs), append(accs, *record)
				used += 2 * int64(unsafe.Sizeof(key)+unsafe.Sizeof(*v))
			}
			if mark := o.takeMark(); mark != 0 {
				marks[places[key]] = append(marks[places[key]], mark)
			}
			switch more := used - reserved + combineStep; {
			case len(accs) == combineKeys:
				flush()
			case used <= reserved || used < combineStep:
			case o.space.Reserve(more):
				reserved += more
			default:
				flush()
			}
		})
		return flush
	}
	return o
}

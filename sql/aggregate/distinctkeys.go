package aggregate

import (
	"math/bits"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// argumentKeys packs the arguments of rows into keys.
type argumentKeys struct {
	types   []types.Type
	columns []int
	batch   column.Batch
	oneText bool
}

func newArgumentKeys(ts []types.Type, args []*column.Column) argumentKeys {
	k := argumentKeys{types: ts, columns: make([]int, len(ts)), batch: column.Batch{Columns: make([]column.Column, len(ts))}}
	for i := range ts {
		k.columns[i] = i
	}
	k.oneText = len(ts) == 1 && ts[0].Physical() == types.Texts
	k.use(args)
	return k
}

func (k *argumentKeys) use(args []*column.Column) {
	for i, a := range args {
		k.batch.Columns[i] = *a
	}
}

func (k *argumentKeys) append(buf []byte, row int) []byte {
	return k.batch.AppendKey(buf, k.types, k.columns, row)
}

// repeats reports whether the only argument of a row is the very text of another row, as it is after a sliding window.
func (k *argumentKeys) repeats(other, row int32) bool {
	c := &k.batch.Columns[0]
	if !k.oneText || c.Nulls != nil && (c.Null(int(other)) || c.Null(int(row))) {
		return false
	}
	a, b := c.Texts[other], c.Texts[row]
	return unsafe.StringData(a) == unsafe.StringData(b) && len(a) == len(b)
}

// distinctKeys is distinct for arguments of any types that are never retracted.
func distinctKeys(c Call, f *Function) *Function {
	both := reflect.StructOf([]reflect.StructField{{Name: "Seen", Type: reflect.TypeFor[keySet]()}, {Name: "Of", Type: f.Type}})
	inner := both.Field(1).Offset
	d := behind[keySet](f, both, keySetCodec{})
	d.Add = func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, ops []operators.Op) {
		if len(rows) == 0 {
			return
		}
		if len(rows) <= fewRows && c.Remote == nil {
			for fresh := addFewKeys(c.Args, accs, at, args, rows); fresh != 0; fresh &= fresh - 1 {
				i := bits.TrailingZeros(fresh)
				f.Add(accs[i:i+1], at+inner, args, rows[i:i+1], ops)
			}
			return
		}
		var pass []int32
		var to []unsafe.Pointer
		addManyKeys(c.Args, Steps{Accs: accs, Args: args, Rows: rows}, at, func(i int, fresh bool) {
			if !fresh {
				return
			}
			if pass == nil {
				pass, to = make([]int32, 0, len(rows)-i), make([]unsafe.Pointer, 0, len(rows)-i)
			}
			pass, to = append(pass, rows[i]), append(to, accs[i])
		})
		if len(pass) > 0 {
			f.Add(to, at+inner, args, pass, ops)
		}
	}
	d.scan = func(s Steps, at uintptr) {
		addManyKeys(c.Args, s, at, func(i int, fresh bool) {
			if !fresh {
				s.Rows[i] = NoRow
			}
		})
		f.Scan(s, at+inner)
	}
	d.Merge = func(acc, other unsafe.Pointer, at uintptr) {
		var fresh []string
		for key := range (*keySet)(unsafe.Add(other, at)).all {
			if (*keySet)(unsafe.Add(acc, at)).add(key, hashKey(key)) {
				fresh = append(fresh, string(key))
			}
		}
		addKeys(c, f, acc, at+inner, fresh)
	}
	d.add = func(acc unsafe.Pointer, args []*column.Column, r int, n int64) {
		keys := newArgumentKeys(c.Args, args)
		if key := keys.append(nil, r); (*keySet)(acc).add(key, hashKey(key)) {
			f.add(unsafe.Add(acc, inner), args, r, n)
		}
	}
	return d
}

// addManyKeys adds the arguments of each step that has a row to its set, and tells added whether they were new.
func addManyKeys(ts []types.Type, s Steps, at uintptr, added func(step int, fresh bool)) {
	keys := newArgumentKeys(ts, s.Args)
	prefetch.Strings(s.Args[0].Texts, s.Rows)
	var steps [probeRows]int
	var accs [probeRows]unsafe.Pointer
	var packed [probeRows][]byte
	var hashes [probeRows]uint32
	buf := make([]byte, 0, 32*probeRows)
	for next := 0; next < len(s.Rows); buf = buf[:0] {
		n := 0
		for ; next < len(s.Rows) && n < probeRows; next++ {
			steps[n], accs[n] = next, s.Accs[next]
			if s.Rows[next] != NoRow {
				n++
			}
		}
		for i, step := range steps[:n] {
			if i > 0 && keys.repeats(s.Rows[steps[i-1]], s.Rows[step]) {
				packed[i] = packed[i-1]
				continue
			}
			from := len(buf)
			buf = keys.append(buf, int(s.Rows[step]))
			packed[i] = buf[from:]
		}
		for i, key := range packed[:n] { // reading a key right after writing it would stall the processor
			hashes[i] = hashKey(key)
		}
		prefetchKeys(accs[:n], at, hashes[:n])
		for i, step := range steps[:n] {
			added(step, (*keySet)(unsafe.Add(accs[i], at)).add(packed[i], hashes[i]))
		}
	}
}

// fewRows is up to how many rows are added without allocating. An OVER adds one at a time.
const fewRows = 16

// addFewKeys adds the arguments of rows to their sets. It returns a bit for each row whose arguments are new.
func addFewKeys(ts []types.Type, accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32) (fresh uint) {
	var hashes [fewRows]uint32
	var ends [fewRows + 1]int
	buf := make([]byte, 0, 32*fewRows)
	for i, r := range rows {
		for k, c := range args {
			one := column.Batch{Columns: unsafe.Slice(c, 1)}
			buf = one.AppendKey(buf, ts[k:], []int{0}, int(r))
		}
		hashes[i], ends[i+1] = hashKey(buf[ends[i]:]), len(buf)
	}
	prefetchKeys(accs, at, hashes[:len(rows)])
	for i := range rows {
		if (*keySet)(unsafe.Add(accs[i], at)).add(buf[ends[i]:ends[i+1]], hashes[i]) {
			fresh |= 1 << i
		}
	}
	return fresh
}

// prefetchKeys prefetches the home slots of hashes, and then the keys that have them.
func prefetchKeys(accs []unsafe.Pointer, at uintptr, hashes []uint32) {
	for i, hash := range hashes {
		if s := (*keySet)(unsafe.Add(accs[i], at)); s.n > 0 {
			prefetch.Value(&s.slots[s.home(hash)])
		}
	}
	const typicalKey = 24 // bytes
	for i, hash := range hashes {
		s := (*keySet)(unsafe.Add(accs[i], at))
		if position, ok := s.likely(hash); ok {
			prefetch.Bytes(unsafe.Pointer(&s.keys[position]), typicalKey)
		}
	}
}

// addKeys adds the arguments that are packed in keys to an accumulator of f.
func addKeys(c Call, f *Function, acc unsafe.Pointer, at uintptr, keys []string) {
	if len(keys) == 0 {
		return
	}
	slices.Sort(keys) // the same order each time
	b := column.ReadKeys(c.Args, keys)
	args := make([]*column.Column, len(c.Args))
	for i := range args {
		args[i] = &b.Columns[i]
	}
	f.Add(slices.Repeat([]unsafe.Pointer{acc}, len(keys)), at, args, column.All(len(keys)), nil)
}

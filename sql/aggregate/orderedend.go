package aggregate

import (
	"encoding/binary"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// bindOrderedEnd returns FIRST_VALUE, or LAST_VALUE if last is set, with an ORDER BY and under retraction. Its
// arguments are the value and the row's encoded order key.
//
// It reuses the accumulator of MIN and MAX, Bests. Each row whose value is not NULL becomes one string that begins with
// its order key (joined). The least of these strings then has the first value, and the greatest has the last. The
// retraction of a row that the accumulator lacks is ignored.
func bindOrderedEnd(t types.Type, last bool) *Function {
	before := func(a, b string) bool { return a != b && (a < b) != last }
	rowOf := func(args []*column.Column, r int) string {
		return SortedRow{args[1].Texts[r], view(types.AppendElement(nil, &t, args[0].Value(t, r)))}.joined()
	}
	f := parts[Bests[string]]{
		result: t.Nullable(), codec: orderedEndCodec{codec.MustFor[Sorted](), before},
		add: func(a *Bests[string], args []*column.Column, r int, n int64) {
			if row := rowOf(args, r); n > 0 || a.count(row) > 0 {
				a.add(row, n, before)
			}
		},
		merge: func(a, other *Bests[string]) {
			for row, n := range other.all {
				a.add(row, n, before)
			}
		},
		value: func(a *Bests[string]) types.Value {
			row, ok := a.best(before)
			if !ok {
				return nil
			}
			packed := types.NewUnpacker(splitRow(row).Args)
			if packed.Null() {
				return nil
			}
			return packed.Value(&t)
		},
	}.make()
	f.Collects, f.Counting = true, CountsRows
	f.NewCounts = func() Counts { return &orderedEndCounts{bestsCounts[string]{most: last, before: before}, rowOf} }
	return f
}

// joined returns a string that compares as the row does: its key, its arguments, and the length of the key in four bytes.
func (r SortedRow) joined() string {
	return r.Key + r.Args + string(binary.BigEndian.AppendUint32(make([]byte, 0, 4), uint32(len(r.Key))))
}

// splitRow reverses joined.
func splitRow(joined string) SortedRow {
	end := len(joined) - 4
	n := binary.BigEndian.Uint32([]byte(joined[end:]))
	return SortedRow{joined[:n], joined[n:end]}
}

// orderedEndCodec stores the accumulator as a Sorted, like those of the other functions with an ORDER BY.
type orderedEndCodec struct {
	flow.Codec[Sorted]
	before func(a, b string) bool
}

func (c orderedEndCodec) Append(buf []byte, a *Bests[string]) ([]byte, error) {
	var stored Sorted
	for row, n := range a.all {
		for range n {
			stored.Rows = append(stored.Rows, splitRow(row))
		}
	}
	return c.Codec.Append(buf, &stored)
}

func (c orderedEndCodec) Read(buf []byte, a *Bests[string]) ([]byte, error) {
	var stored Sorted
	rest, err := c.Codec.Read(buf, &stored)
	*a = Bests[string]{}
	for _, row := range stored.Rows {
		if row.Args != null { // release 0.5 stored these too
			a.add(row.joined(), 1, c.before)
		}
	}
	return rest, err
}

// orderedEndCounts implements Counts, so that an operator can store most rows of a large group outside the accumulator.
// It differs from that of MIN and MAX only in how it finds the entry of a row.
type orderedEndCounts struct {
	bestsCounts[string]
	rowOf func(args []*column.Column, r int) string
}

func (c *orderedEndCounts) Missing(acc unsafe.Pointer, args []*column.Column, r int) (string, bool) {
	if anyNull(args, r) {
		return "", false
	}
	row := c.rowOf(args, r)
	return c.encode(row), (*Bests[string])(acc).count(row) == 0
}

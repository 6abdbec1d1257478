package parquet

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/weirstream/weir/sql/types"
)

// writtenFile writes one field, and opens the file with the library.
func writtenFile(t *testing.T, kind types.Type, codec string, v Vector, rows int) (*parquet.File, *idNode) {
	var out bytes.Buffer
	w, err := NewIDWriter(&out, []IDField{{Name: "c", ID: 1, Type: kind}}, codec, 2*pageBytes)
	if err != nil {
		t.Fatal(err)
	}
	written := w.Write([]Vector{v}, rows)
	_, _, closed := w.Close()
	file, err := parquet.OpenFile(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err = errors.Join(written, closed, err); err != nil {
		t.Fatal(err)
	}
	return file, w.fields[0]
}

// checkedValues reads the pages of a chunk through the offset index, and compares them with the column index and the statistics.
func checkedValues(t *testing.T, c *parquet.FileColumnChunk) (all []parquet.Value) {
	offsets, err := c.OffsetIndex()
	index, err2 := c.ColumnIndex()
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	check := func(values []parquet.Value, nulls int64, bounds func() (low, high parquet.Value)) {
		present := slices.DeleteFunc(slices.Clone(values), parquet.Value.IsNull)
		if int(nulls) != len(values)-len(present) {
			t.Errorf("%d nulls are counted as %d", len(values)-len(present), nulls)
		} else if len(present) == 0 {
			return
		}
		low, high := bounds()
		compare := c.Type().Compare
		if compare(low, slices.MinFunc(present, compare)) != 0 || compare(high, slices.MaxFunc(present, compare)) != 0 {
			t.Errorf("the bounds %v and %v are wrong", low, high)
		}
	}
	for i := range offsets.NumPages() {
		pages := c.Pages()
		found := pages.SeekToRow(int64(len(all)))
		page, err := pages.ReadPage()
		if err = errors.Join(found, err); err != nil {
			t.Fatal(err)
		}
		values := make([]parquet.Value, page.NumValues())
		if n, err := page.Values().ReadValues(values); n != len(values) || err != nil && err != io.EOF {
			t.Fatal(n, err)
		}
		check(values, index.NullCount(i), func() (_, _ parquet.Value) { return index.MinValue(i), index.MaxValue(i) })
		all = append(all, values...)
	}
	check(all, c.NullCount(), func() (low, high parquet.Value) { low, high, _ = c.Bounds(); return low, high })
	return all
}

func TestLibraryReadsPagesAndBounds(t *testing.T) {
	const rows = 24_003 // most types get several pages, and some several row groups
	r, codecs := rand.New(rand.NewPCG(1, 0)), []string{"none", "zstd", "snappy", "lz4", "gzip"}
	for k, kind := range []types.Type{
		types.Of(types.BigInt), types.Of(types.Int), types.DecimalOf(7, 2), types.Of(types.Float), types.Of(types.Boolean),
		types.Of(types.Varchar), types.Of(types.Double), types.DecimalOf(25, 2), {Kind: types.Binary, Length: 16},
	} {
		for _, kind.NotNull = range []bool{true, false} {
			t.Run(kind.String(), func(t *testing.T) {
				v, want := newVector(kind.Physical(), rows), make([]types.Value, rows)
				for i := range want {
					switch x := r.Int64N(1e6) - 1e5; {
					case kind.Kind == types.Boolean:
						v.Ints[i], want[i] = x&1, x&1
					case v.Ints != nil:
						v.Ints[i], want[i] = x, x
					case v.Floats != nil:
						v.Floats[i], want[i] = float64(x)/4, float64(x)/4
					case kind.Kind == types.Decimal:
						v.Texts[i], want[i] = types.PackDecimal(types.Of128(x)), types.Of128(x)
					default:
						v.Texts[i] = fmt.Sprintf("%-16d", x)
						want[i] = v.Texts[i]
					}
				}
				for i := 0; !kind.NotNull && i < 100; i++ {
					v.Nulls = append(v.Nulls, r.Uint64())
				}
				file, node := writtenFile(t, kind, codecs[k%len(codecs)], v, rows)
				var got []parquet.Value
				for _, g := range file.RowGroups() {
					got = append(got, checkedValues(t, g.ColumnChunks()[0].(*parquet.FileColumnChunk))...)
				}
				for i := range max(rows, len(got)) {
					if value, _ := node.ofValue(want[i]); got[i].IsNull() != v.null(i) || !v.null(i) && !parquet.Equal(got[i], value) {
						t.Fatalf("row %d: got %v, want %v", i, got[i], value)
					}
				}
			})
		}
	}
}

func TestPageOfNullsKeepsItsPlaceInTheIndex(t *testing.T) {
	v := Vector{Texts: make([]string, pageBytes+1), Nulls: slices.Repeat([]uint64{math.MaxUint64}, pageBytes/64)}
	for _, v.Texts[pageBytes] = range []string{"abc", "0123456789abcdef"} {
		file, _ := writtenFile(t, types.Type{Kind: types.Binary, Length: len(v.Texts[pageBytes])}, "none", v, len(v.Texts))
		index := file.ColumnIndexes()[0]
		if len(index.MinValues) != 2 || !index.NullPages[0] || string(index.MaxValues[1]) != v.Texts[pageBytes] {
			t.Errorf("got %+v", index)
		}
	}
}

func TestSpecialBounds(t *testing.T) {
	for _, c := range []struct {
		kind types.Kind
		v    Vector
		want string
	}{
		{types.Double, Vector{Floats: []float64{1, math.NaN()}}, "-"}, {types.Float, Vector{Floats: []float64{1, math.NaN()}}, "-"},
		{types.Float, Vector{Floats: []float64{0, 0}}, "00000080-00000000"}, {types.Int, Vector{Nulls: []uint64{3}}, "-"},
		{types.Varchar, Vector{Texts: []string{"b", ""}}, "-62"},
		{types.Varchar, Vector{Texts: []string{"a", strings.Repeat("b", maxBoundBytes+1)}}, "-"},
	} {
		file, _ := writtenFile(t, types.Of(c.kind).Nullable(), "none", c.v, 2)
		s := file.Metadata().RowGroups[0].Columns[0].MetaData.Statistics
		if got := fmt.Sprintf("%x-%x", s.MinValue, s.MaxValue); got != c.want {
			t.Errorf("%v: got %s, want %s", c.kind, got, c.want)
		}
	}
}

package table

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

var fixtureColumns = strings.Fields("i8 i32 i64 u32 u64 ts_ms ts_us ts_ns d2_1 d9_2 d15_2 d18_0 d20_4 d38_10 date time_ms time_us " +
	"f32 f64 bool text fixed list nulls required missing")

func decimal(precision, scale int) types.Type {
	return types.Type{Kind: types.Decimal, Precision: precision, Scale: scale}
}

func sqlTypes() []types.Type {
	all := []types.Type{decimal(2, 1), decimal(9, 0), decimal(15, 2), decimal(18, 5), decimal(18, 18), decimal(20, 4), decimal(38, 10)}
	for _, k := range []types.Kind{types.Boolean, types.TinyInt, types.SmallInt, types.Int, types.BigInt, types.Float, types.Double,
		types.Varchar, types.Varbinary, types.Date, types.Time} {
		all = append(all, types.Of(k))
	}
	for _, precision := range []int{0, 3, 6, 7, 9} {
		all = append(all, types.Type{Kind: types.Timestamp, Precision: precision})
	}
	return append(all, types.Type{Kind: types.Array, Elem: new(types.Of(types.TinyInt))})
}

// scanParquet reads a file from a row on, and returns the text of each row or of its error. With a limit above 0 it reads batches
// wherever it can, and counts their rows. ok is false if the file has no such columns.
func scanParquet(data []byte, s *fileSource, from int64, limit int) (lines []string, batched int, ok bool) {
	row, ts := parquetRow(s.wanted, ""), connector.TypesOf(s.wanted)
	file, err := parquet.Open(bytes.NewReader(data), int64(len(data)), row)
	if err != nil {
		return nil, 0, false
	}
	defer file.Close()
	_ = file.SeekTo(from, 1<<16)
	add := func(b column.Batch) {
		for i := range b.N {
			lines = append(lines, fmt.Sprintf("%#v", b.Values(ts, i)))
		}
	}
	for batches, rows := s.parquetBatches(file, true), formats.NewRows(ts); ; {
		if limit > 0 {
			if b, _ := batches(limit); b.N > 0 {
				add(b)
				batched += b.N
				continue
			}
		}
		record, err := file.Next()
		if err == io.EOF {
			return lines, batched, true
		} else if record == nil {
			return append(lines, "damaged"), batched, true
		}
		rows.Begin(operators.Insert)
		for c := 0; c < len(ts) && err == nil; c++ {
			err = newParquetSetter(rows, c, ts[c], s.parquetZone)(unsafe.Add(record, row.Field(c).Offset))
		}
		if b := rows.Take(); err != nil {
			lines = append(lines, err.Error())
		} else {
			add(b)
		}
	}
}

func sourceOf(fields ...types.Field) *fileSource {
	return &fileSource{filesystem: &filesystem{}, wanted: fields}
}

func fixtures(t testing.TB) map[string][]byte {
	names, _ := filepath.Glob("testdata/encodings-*.parquet")
	all := map[string][]byte{}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all[name] = data
	}
	if len(all) < 5 {
		t.Fatalf("only %d files", len(all))
	}
	return all
}

// Each column, in each encoding and read as each type, gives the same values and errors in batches as row by row.
func TestBatchesEqualRecords(t *testing.T) {
	for name, data := range fixtures(t) {
		if testing.Short() && !strings.Contains(name, "fallback") {
			continue
		}
		random, batchedRows := rand.New(rand.NewPCG(1, 2)), 0
		for _, c := range fixtureColumns {
			for _, as := range sqlTypes() {
				s := sourceOf(types.Field{Name: "required", Type: types.Of(types.Int)}, types.Field{Name: c, Type: as})
				if random.IntN(2) == 0 {
					s.parquetZone = time.FixedZone("", 3600)
				}
				from, limit := []int64{0, 0, 33, 101}[random.IntN(4)], []int{1, 7, 65, 1024}[random.IntN(4)]
				want, _, ok := scanParquet(data, s, from, 0)
				if !ok {
					continue
				}
				got, batched, _ := scanParquet(data, s, from, limit)
				if batchedRows += batched; !slices.Equal(got, want) {
					t.Fatalf("%s, %s as %s from row %d by %d:\n%.2000q, not\n%.2000q", name, c, as, from, limit, got, want)
				}
			}
		}
		if batchedRows < 5000 {
			t.Errorf("%s: only %d rows were read in batches", name, batchedRows)
		}
	}
}

var usualFields = []types.Field{
	{Name: "i32", Type: types.Of(types.Int)}, {Name: "i64", Type: types.Of(types.BigInt)}, {Name: "u32", Type: types.Of(types.BigInt)},
	{Name: "d15_2", Type: decimal(15, 2)}, {Name: "d38_10", Type: decimal(38, 10)}, {Name: "date", Type: types.Of(types.Date)},
	{Name: "f64", Type: types.Of(types.Double)}, {Name: "bool", Type: types.Of(types.Boolean)}, {Name: "text", Type: types.Of(types.Varchar)},
	{Name: "list", Type: types.Type{Kind: types.Array, Elem: new(types.Of(types.Int))}},
}

// The files have what has broken other readers: nulls in dictionary pages (parquet-dotnet 57), pages of only nulls (parquet-java 1419,
// Iceberg 17017), and a dictionary that is given up within a batch (Velox 2829). Reading also resumes after nulls (SPARK-36123).
func TestBatchesHaveTheWrittenValues(t *testing.T) {
	var written [][3]*int64 // an integer, an unscaled decimal and the length of a string
	if text, err := os.ReadFile("testdata/encodings.json"); err != nil || json.Unmarshal(text, &written) != nil || len(written) != 150 {
		t.Fatalf("%d rows: %v", len(written), err)
	}
	s := sourceOf(usualFields[1], usualFields[3], usualFields[8])
	for name, data := range fixtures(t) {
		for row := 0; row < len(written) && !strings.Contains(name, "duckdb"); row += 11 {
			file, err := parquet.Open(bytes.NewReader(data), int64(len(data)), parquetRow(s.wanted, ""))
			if err != nil {
				t.Fatal(err)
			}
			_ = file.SeekTo(int64(row), 150)
			b, first := s.parquetBatches(file, false)(1024)
			if b.N == 0 || first != int64(row+1) || file.Row() != int64(row+b.N) {
				t.Fatalf("%s: %d rows from %d, not from %d", name, b.N, first, row+1)
			}
			for i := range b.N {
				for c, got := range []int64{b.Columns[0].Ints[i], b.Columns[1].Ints[i], int64(len(b.Columns[2].Texts[i]))} {
					if want := written[row+i][c]; b.Columns[c].Null(i) != (want == nil) || want != nil && got != *want {
						t.Fatalf("%s from row %d: column %d of row %d is %d", name, row, c, row+i, got)
					}
				}
			}
			_ = file.Close()
		}
	}
}

// The fallback to records would hide a decoder that refuses valid pages.
func TestValidFilesAreReadInBatches(t *testing.T) {
	for name, data := range fixtures(t) {
		if lines, batched, _ := scanParquet(data, sourceOf(usualFields...), 0, 64); len(lines) != 150 || batched != 150 {
			t.Errorf("%s: %d of %d rows were read in batches", name, batched, len(lines))
		}
	}
}

// In a damaged file, batches have no row that records would not have.
func FuzzParquetBatches(f *testing.F) {
	var files [][]byte
	for _, name := range []string{"delta", "dictionary", "duckdb", "fallback", "plain"} {
		files = append(files, fixtures(f)["testdata/encodings-"+name+".parquet"])
	}
	for i := range 40 {
		f.Add(uint8(i), uint32(i*389), uint8(1<<(i%8)))
	}
	f.Add(uint8(1), uint32(10484), uint8(0x9f)) // an invalid bit width in a page of nulls
	f.Fuzz(func(t *testing.T, file uint8, at uint32, flip uint8) {
		data := slices.Clone(files[int(file)%len(files)])
		data[int(at%uint32(len(data)))] ^= flip
		want, _, _ := scanParquet(data, sourceOf(usualFields...), 0, 0)
		if got, _, _ := scanParquet(data, sourceOf(usualFields...), 0, 1024); !slices.Equal(got, want) {
			t.Fatalf("%.2000q, not\n%.2000q", got, want)
		}
	})
}

// The bounds of a row group, where they are known, are the least and the greatest of its values.
func TestBounds(t *testing.T) {
	known := map[string]bool{}
	for name, data := range fixtures(t) {
		for _, c := range fixtureColumns {
			for _, as := range []types.Type{decimal(9, 0), decimal(38, 10), types.Of(types.Date), {Kind: types.Timestamp, Precision: 3}} {
				fields := []types.Field{{Name: c, Type: as}}
				file, err := parquet.Open(bytes.NewReader(data), int64(len(data)), parquetRow(fields, ""))
				if err != nil {
					continue
				}
				if low, high, ok := file.Bounds(0, 0, as); ok {
					b, _ := sourceOf(fields...).parquetBatches(file, false)(1024)
					var values []types.Value
					for i := range b.N {
						if v := b.Columns[0].Value(as, i); v != nil {
							values = append(values, v)
						}
					}
					slices.SortFunc(values, func(x, y types.Value) int { return types.Compare(as, x, y) })
					if known[c] = true; len(values) == 0 || values[0] != low || values[len(values)-1] != high {
						t.Errorf("%s, %s as %s: from %v to %v, but the values are %v", name, c, as, low, high, values)
					}
				}
				_ = file.Close()
			}
		}
	}
	for _, c := range []string{"d2_1", "d15_2", "d38_10", "date", "ts_ms", "ts_ns"} {
		if !known[c] {
			t.Errorf("%s has no bounds", c)
		}
	}
}

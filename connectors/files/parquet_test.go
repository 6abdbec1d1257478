package files

import (
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/connectortest"
)

type parquetSale struct {
	ID     int64     `parquet:"id"`
	Name   string    `parquet:"name"` // null is ""
	Note   *string   `parquet:"note"`
	At     time.Time `parquet:"at"`
	Tags   []string  `parquet:"tags,list"`
	Amount float32   `parquet:"AMOUNT"`
	New    *int      `parquet:"new"` // in no file
}

// Files that pyarrow has written, also as older tools do: testdata/fixtures.py.
func TestParquetOfOthers(t *testing.T) {
	x := "x"
	var want []parquetSale
	for i := range int64(100) {
		s := parquetSale{ID: i, At: time.Date(2024, 3, 5, 10, 15, 0, 0, time.UTC), Amount: float32(i) / 4}
		if i%3 != 0 {
			s.Name = fmt.Sprintf("name %d", i)
			s.Tags = []string{"a", "b"}[:i%3]
		}
		if i%2 == 0 {
			s.Note = &x
		}
		want = append(want, s)
	}
	for name, groups := range map[string]int{"snappy": 3, "zstd": 3, "lz4": 3, "old": 3, "nanos": 3, "int96": 1} {
		got := connectortest.VerifySource(t, Parquet[parquetSale]("testdata/sales-"+name+".parquet"), want)
		if len(got.Rejects) > 0 || len(got.Splits) != groups {
			t.Errorf("%s: splits %q, rejects %+v", name, got.Splits, got.Rejects)
		}
	}
	for err, want := range map[error]string{
		Parquet[struct{ Id, City string }]("testdata/sales-old.parquet").Check():     "cannot be read as a Go field of type string",
		Parquet[struct{ Name, City string }]("testdata/sales-old.parquet").Check():   `no column "City", only ["id"`,
		Parquet[struct{ Name []string }]("testdata/sales-old.parquet").Check():       "column name is STRING in the file",
		Parquet[struct{ Tags map[string]int }]("testdata/sales-old.parquet").Check(): "cannot be read as a Go field of type map[string]int",
		Parquet[parquetSale]("testdata/sales-null.avro").Check():                     "not a complete Parquet file",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check: %v, want %q", err, want)
		}
	}
}

func TestParquetRoundTrip(t *testing.T) {
	note := ""
	var rows []parquetSale
	for i := range int64(300) {
		rows = append(rows, parquetSale{ID: i, Name: "ü", Note: &note, Tags: []string{"x"}, At: time.UnixMilli(i).UTC()})
	}
	for _, codec := range firstIfShort("", "zstd", "gzip", "none") {
		dir := t.TempDir()
		writeAll(t, ParquetSink[parquetSale](dir, Compress(codec)), rows)
		if got := connectortest.VerifySource(t, Parquet[parquetSale](dir), rows); len(got.Rejects) > 0 {
			t.Errorf("%q: rejects %+v", codec, got.Rejects)
		}
	}
	if err := ParquetSink[parquetSale](t.TempDir(), Compress("brotli")).Check(); err == nil || !strings.Contains(err.Error(), "use snappy") {
		t.Errorf("Check: %v", err)
	}
	if err := ParquetSink[struct{ C chan int }](t.TempDir()).Check(); err == nil {
		t.Error("channels pass")
	}
}

type parquetOrder struct {
	ID    int64              `parquet:"id"`
	Items []parquetItem      `parquet:"items,list"`
	Tags  map[string]int32   `parquet:"tags"`
	Shop  *parquetShop       `parquet:"shop"`
	Grid  [][]int64          `parquet:"grid,list"`
	Deep  map[string][]int64 `parquet:"deep"`
}

type parquetItem struct {
	Name  string   `parquet:"name"`
	Notes []string `parquet:"notes,list"`
	Price *float64 `parquet:"price"`
}

type parquetShop struct {
	City string `parquet:"city"`
}

// Maps, lists of structs and what else lies within each other, as pyarrow has written it: testdata/nested.py.
func TestNestedParquetOfOthers(t *testing.T) {
	var want []parquetOrder
	price := 1.5
	for i := range int64(700) {
		o := parquetOrder{ID: i}
		for n := range i % 4 {
			item := parquetItem{Name: fmt.Sprintf("item %d", n), Notes: []string{"a", "b"}[:n%3]}
			if len(item.Notes) == 0 {
				item.Notes = nil
			}
			if n%2 == 1 {
				item.Price = &price
			}
			o.Items = append(o.Items, item)
		}
		if i%3 != 0 {
			o.Tags = map[string]int32{"a": int32(i), "b": -1}
			o.Grid = [][]int64{{i}, nil, {1, 2}}
			o.Deep = map[string][]int64{"x": {i, i}, "y": nil}
		}
		if i%5 != 0 {
			o.Shop = &parquetShop{"Oslo"}
		}
		want = append(want, o)
	}
	got, err := connectortest.ReadAll(Parquet[parquetOrder]("testdata/nested.parquet"))
	if err != nil || len(got.Rejects) > 0 {
		t.Fatalf("%v, %+v", err, got.Rejects)
	}
	same := func(what string, all []parquetOrder) {
		if len(all) != len(want) {
			t.Fatalf("%s: %d rows, want %d", what, len(all), len(want))
		}
		for i := range want {
			if !reflect.DeepEqual(all[i], want[i]) {
				t.Fatalf("%s: row %d is %+v, want %+v", what, i, all[i], want[i])
			}
		}
	}
	same("of pyarrow", got.Values())
	dir := t.TempDir()
	writeAll(t, ParquetSink[parquetOrder](dir), want)
	if got, err = connectortest.ReadAll(Parquet[parquetOrder](dir)); err != nil || len(got.Rejects) > 0 {
		t.Fatalf("%v, %+v", err, got.Rejects)
	}
	same("of ours", got.Values())
	for err, want := range map[error]string{
		Parquet[struct{ Items []parquetShop }]("testdata/nested.parquet").Check():    `items.list.element has no field "city"`,
		Parquet[struct{ ID []parquetShop }]("testdata/nested.parquet").Check():       "column id is BIGINT in the file",
		Parquet[struct{ Tags map[string]string }]("testdata/nested.parquet").Check(): "cannot be read as a Go field of type map[string]string",
		Parquet[struct{ Shop map[string]int }]("testdata/nested.parquet").Check():    "column shop is ROW<",
		Parquet[struct{ Items [][]int }]("testdata/nested.parquet").Check():          "cannot be read as a Go field of type [][]int",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check: %v, want %q", err, want)
		}
	}
}

func TestReadByOthers(t *testing.T) {
	python := os.Getenv("WEIR_TEST_PYTHON")
	if python == "" {
		t.Skip("make test-formats runs this with pyarrow and fastavro")
	}
	dir, records := t.TempDir(), make([]order2, 100_000) // more than one row group
	for i := range records {
		records[i] = order2{i, fmt.Sprintf("%0400d", i)}
	}
	writeAll(t, ParquetSink[order2](dir, Compress("none")), records)
	writeAll(t, AvroSink[order2](dir, Compress("deflate")), records)
	out, err := exec.Command(python, "-c", `import sys, fastavro, pyarrow.parquet as pq
p, want = pq.ParquetFile(sys.argv[1]), [{"ID": i, "Item": "%0400d" % i} for i in range(100000)]
print(p.num_row_groups, p.read().to_pylist() == want, list(fastavro.reader(open(sys.argv[2], "rb"))) == want)`,
		join(dir, tree(t, dir, ".parquet")), join(dir, tree(t, dir, ".avro"))).CombinedOutput()
	if string(out) != "2 True True\n" {
		t.Errorf("%s, %v", out, err)
	}
}

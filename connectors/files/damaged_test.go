package files

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/framing"
)

// A file that is cut short is never taken for a whole one.
func TestCutShort(t *testing.T) {
	dir, records := t.TempDir(), []order2{{1, "a"}, {2, "b"}}
	writeAll(t, ParquetSink[order2](dir+"/parquet"), records)
	writeAll(t, AvroSink[order2](dir+"/avro"), records)
	writeAll(t, JSONSink[order2](dir+"/gzip", Compress("gzip")), records)
	for kind, source := range map[string]func(string, ...Option) connectors.Source[order2]{"parquet": Parquet[order2], "avro": Avro[order2], "gzip": JSON[order2]} {
		whole, err := os.ReadFile(filepath.Join(dir, kind, tree(t, join(dir, kind), "")))
		must(t, err)
		for _, n := range []int{5, len(whole) / 2, len(whole) - 9, len(whole) - 1} {
			put(t, join(dir, kind), "short", string(whole[:n]))
			if got, err := connectortest.ReadAll(source(join(dir, kind))); err != nil || len(got.Rejects) != 1 || !strings.HasSuffix(got.Rejects[0].Source, "short") {
				t.Errorf("%s, %d of %d bytes: %v, %v", kind, n, len(whole), got.Rejects, err)
			}
		}
	}
}

// fuzzContainer reads what becomes of the fixtures. It may be refused, but nothing panics.
func fuzzContainer[T any](f *testing.F, src connectors.Source[T], fixtures ...string) {
	for _, name := range fixtures {
		b, err := os.ReadFile("testdata/" + name)
		must(f, err)
		f.Add(b)
	}
	r, err := src.(*source[T]).reading()
	must(f, err)
	f.Fuzz(func(_ *testing.T, b []byte) {
		c, err := r.open(framing.File{At: bytes.NewReader(b), Size: int64(len(b))})
		if err != nil {
			return
		}
		defer c.Close()
		err = c.seek(framing.Position{Skip: true}, unlimited)
		for n := 0; n < 1000 && (err == nil || errors.As(err, new(*badRecord))); n++ {
			err = c.next(new(T))
		}
	})
}

func FuzzAvro(f *testing.F) {
	fuzzContainer(f, Avro[map[string]any](""), "sales-null.avro", "sales-snappy.avro")
}

func FuzzParquet(f *testing.F) {
	fuzzContainer(f, Parquet[parquetSale](""), "sales-snappy.parquet", "sales-int96.parquet")
}

package files

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/protobuf"
)

func shopOrder(t testing.TB) *protobuf.Type {
	t.Helper()
	order, err := protobuf.LoadType("testdata/shop.desc", "shop.Order")
	if err != nil {
		t.Fatal(err)
	}
	return order
}

// Messages that Python has written: testdata/orders.py.
func TestProtobufOfOthers(t *testing.T) {
	order := shopOrder(t)
	got := connectortest.VerifySource(t, Protobuf("testdata/orders.pb", protobuf.Maps(order)), nil).Values()
	want := map[string]any{
		"id": int64(3), "name": "name 3", "note": "", "kind": protobuf.Enum{Name: "CARD", Number: 1}, "amount": .75,
		"items": []any{map[string]any{"name": "pen", "count": int64(2)}}, "tags": map[string]any{"a": int64(3), "b": int64(-3)},
		"at": time.Date(2024, 3, 5, 10, 15, 0, 1_000_000, time.UTC), "raw": []byte{0xff}, "large": uint64(math.MaxUint64),
	}
	if len(got) != 100 || !reflect.DeepEqual(got[3], want) {
		t.Fatalf("%d messages, and the fourth is %v, want %v", len(got), got[3], want)
	}
	if _, there := got[4]["note"]; there {
		t.Error("a note that is not there is read as one")
	}

	// What we write of them are the same bytes.
	old, err := os.ReadFile("testdata/orders.pb")
	if err != nil {
		t.Fatal(err)
	}
	encode, err := protobuf.Delimited(protobuf.Maps(order))
	if err != nil {
		t.Fatal(err)
	}
	var written []byte
	for i := range got {
		if written, err = encode(written, &got[i]); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(written, old) {
		t.Errorf("%d bytes are written, and they differ from the %d that Python wrote", len(written), len(old))
	}
}

// A file has its messages once, whatever fails while it is written. Any format can stand in for messages.
func TestProtobufSink(t *testing.T) {
	for _, options := range firstIfShort(nil, []SinkOption{Compress("gzip")}) {
		connectortest.VerifySink(t, connectortest.SinkCase[string]{Records: []string{"a", "b\n", "", "c", "d", "e"}, New: func(t testing.TB) (connectors.Sink[string], func() []string) {
			dir := t.TempDir()
			return ProtobufSink(dir, format.Text(), options...), func() (all []string) {
				paths, err := filepath.Glob(filepath.Join(dir, "[^.]*"))
				if err != nil {
					t.Fatal(err)
				}
				for _, path := range paths {
					records, err := connectortest.ReadAll(Protobuf(path, format.Text()))
					if err != nil {
						t.Fatal(err)
					}
					all = append(all, records.Values()...)
				}
				return all
			}
		}})
	}
}

func TestDamagedProtobuf(t *testing.T) {
	whole, err := os.ReadFile("testdata/orders.pb")
	if err != nil {
		t.Fatal(err)
	}
	second := int(whole[0]) + 1
	bad := append([]byte{}, whole...)
	bad[1] = 0x0f // a tag of a kind that there is not
	for name, c := range map[string]struct {
		data    []byte
		records int
		want    string
	}{
		"cut":  {whole[:second+10], 1, "cut short"},
		"text": {[]byte("\xff\xff\xff\xff\x0fhello"), 0, "is not length-delimited"},
		"bad":  {bad, 99, "cannot parse the message as shop.Order"},
	} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, c.data, 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := connectortest.ReadAll(Protobuf(path, protobuf.Maps(shopOrder(t))))
		if err != nil || len(got.Values()) != c.records || len(got.Rejects) != 1 || !strings.Contains(got.Rejects[0].Reason, c.want) {
			t.Errorf("%s: %d records, %v, rejects %+v; want %d and %q", name, len(got.Values()), err, got.Rejects, c.records, c.want)
		}
	}
}

package avro

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/weirstream/weir/connectors/format"
)

type order struct {
	ID    int64   `avro:"id"`
	Item  string  `avro:"item"`
	Price float64 `avro:"price"`
}

func encode[T any](t testing.TB, f format.Format[T], v T) []byte {
	t.Helper()
	if err := f.Check(); err != nil {
		t.Fatal(err)
	}
	e, err := f.Encoder()
	if err != nil {
		t.Fatal(err)
	}
	b, err := e(nil, &v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func decode[T any](t testing.TB, f format.Format[T], b []byte) (v T, err error) {
	t.Helper()
	d, err := f.Decoder()
	if err != nil {
		t.Fatal(err)
	}
	_, err = d(b, &v)
	return v, err
}

func TestMessages(t *testing.T) {
	want := order{7, "bolt", 0.5}
	for _, f := range []format.Format[order]{Messages[order](), Messages[order](SingleObject())} {
		b := encode(t, f, want)
		if got, err := decode(t, f, b); err != nil || got != want {
			t.Errorf("%+v %v", got, err)
		}
		for n := range b {
			if _, err := decode(t, f, b[:n]); err == nil {
				t.Errorf("%d of %d bytes pass", n, len(b))
			}
		}
		if _, err := decode(t, f, append(b, 0)); err == nil {
			t.Error("a byte too many passes")
		}
	}
	type other struct{ X string }
	if _, err := decode(t, Messages[other](SingleObject()), encode(t, Messages[order](SingleObject()), want)); err == nil {
		t.Error("a message of another schema passes")
	}
}

func TestRegistered(t *testing.T) {
	fake := srfake.New()
	defer fake.Close()
	CheckRegistry(t, Registry{URL: []string{fake.URL()}})
}

// Messages are not bad records because the registry refuses the client.
func TestRegistryRefusesClient(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusBadRequest} {
		fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		_, err := decode(t, Registered[order](Registry{URL: []string{fake.URL}}, ""), []byte{0, 0, 0, 0, 1})
		if fake.Close(); !format.IsUnavailable(err) || !strings.Contains(err.Error(), http.StatusText(status)) {
			t.Errorf("%d: %v", status, err)
		}
	}
}

// CheckRegistry is what the fake registry and the real one must both pass.
func CheckRegistry(t *testing.T, r Registry) {
	want := order{7, "bolt", 0.5}
	b := encode(t, Registered[order](r, "orders-value"), want)
	if b[0] != 0 || len(b) < headerSize {
		t.Fatalf("% x", b)
	}
	if got, err := decode(t, Registered[order](r, ""), b); err != nil || got != want {
		t.Errorf("%+v %v", got, err)
	}
	blobs := Registered[[]byte](r, "blobs-value", Schema(`"bytes"`))
	blob := encode(t, blobs, []byte("abc"))
	if got, err := decode(t, blobs, blob); string(blob[headerSize:]) != "abc" || string(got) != "abc" {
		t.Errorf("bytes are written as %q, and read as %q, %v", blob, got, err)
	}
	type tagged struct {
		Number int64 `avro:"number,alias=id"`
		Count  int32 `avro:"count,default=3"`
	}
	if got, err := decode(t, Registered[tagged](r, ""), b); err != nil || got != (tagged{7, 3}) {
		t.Errorf("by tags: %+v %v", got, err)
	}
	type renamed struct {
		Number int64   `avro:"number"`
		Shop   *string `avro:"shop"`
	}
	const schema = `{"type":"record","name":"order","fields":[{"name":"number","aliases":["id"],"type":"long"},{"name":"shop","type":["null","string"],"default":null}]}`
	if got, err := decode(t, Registered[renamed](r, "", Schema(schema)), b); err != nil || got.Number != 7 || got.Shop != nil {
		t.Errorf("%+v %v", got, err)
	}
	_, err := decode(t, Registered[renamed](r, "", Schema(strings.Replace(schema, `"long"`, `"boolean"`, 1))), b)
	if err == nil || !regexp.MustCompile(`written with: .*"price".*\nread with: .*"boolean"`).MatchString(err.Error()) {
		t.Errorf("schemas that do not match are not both shown: %v", err)
	}
	unknown := append([]byte{0, 0, 0, 9, 9}, b[headerSize:]...)
	if _, err := decode(t, Registered[order](r, ""), unknown); err == nil || format.IsUnavailable(err) || !strings.Contains(err.Error(), "schema 2313") {
		t.Errorf("an unknown schema: %v", err)
	}
	if _, err := decode(t, Registered[order](r, ""), []byte(`{"id":7}`)); err == nil || !strings.Contains(err.Error(), "Confluent") {
		t.Errorf("JSON: %v", err)
	}
	r.LookUp = true
	if again := encode(t, Registered[order](r, "orders-value"), want); string(again) != string(b) {
		t.Errorf("looked up: % x, want % x", again, b)
	}
	e, err := Registered[order](r, "new-value").Encoder()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e(nil, &want); err == nil || format.IsUnavailable(err) {
		t.Errorf("a schema that is to be looked up and is not there: %v", err)
	}
	gone := httptest.NewServer(nil)
	gone.Close()
	if _, err := decode(t, Registered[order](Registry{URL: []string{gone.URL}}, ""), b); !format.IsUnavailable(err) {
		t.Errorf("a registry that is away: %v", err)
	}
}

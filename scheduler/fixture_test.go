package scheduler

import (
	"reflect"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/testing/fixture"
)

// Release 0.5 wrote the fixture.
func TestCompressedSourcePartFixture(t *testing.T) {
	want := SourcePart{Enumerator: make([]byte, 1<<20), Splits: []connectors.Split{{ID: "a", State: []byte("at 5"), Watermark: 99}}}
	var got SourcePart
	err := DecodeSourcePart(fixture.Read(t, "testdata/source-part.bin", func() ([]byte, error) { return EncodeSourcePart(want) }), &got)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got an enumerator of %d bytes and the splits %v: %v", len(got.Enumerator), got.Splits, err)
	}
}

package capture

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
)

// Release 0.6 wrote the fixture.
func TestPositionFixtureOfALog(t *testing.T) {
	want := Position{LSN: 5000, Ages: RelationAges{Newest: 16400, Known: []uint64{16410}}}
	want.Copies = map[string]*CopiedRanges{"16384": {Order: []ColumnOrder{IntegerOrder}, Ranges: []ReadRange{
		{ReadPoint: ReadPoint{Seen: &Visibility{Next: 700, Running: []uint32{698}}}},
		{After: []string{"100"}, ReadPoint: ReadPoint{Seen: &Visibility{Next: 710}}},
	}}}
	var got Position
	err := json.Unmarshal(fixture.Read(t, "testdata/position-of-log.json", func() ([]byte, error) { return want.encode(), nil }), &got)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %s, %v; want %s", got.encode(), err, want.encode())
	}
}

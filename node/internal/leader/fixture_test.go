package leader

import (
	"reflect"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
)

// Release 0.6 wrote the fixture.
func TestOwnedObjectFixture(t *testing.T) {
	const definition = "CREATE VIEW v AS SELECT 1"
	want := Ownership{Owner: "group:billing", Jobs: []string{"sql-1"}, EarlierInputs: []string{"orders"}}
	stored := fixture.Read(t, "testdata/owned.sql", func() ([]byte, error) { return []byte(want.Attach(definition)), nil })
	got, text, err := new(Metadata).OpenObject("v", string(stored))
	if err != nil || text != definition || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %q: %v", got, text, err)
	}
}

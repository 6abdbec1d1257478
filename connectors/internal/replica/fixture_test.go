package replica

import (
	"bytes"
	"log/slog"
	"reflect"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Release 0.5 wrote the fixture, which has the codec's name before the record.
func TestBatchFixture(t *testing.T) {
	table := &Table{ID: 1, Source: "public.items", Targets: []Name{{Database: "shop", Table: "items"}}, Key: []int{0}, Columns: []Column{
		{ID: 1, Field: types.Field{Name: "id", Type: types.Of(types.BigInt)}},
	}}
	name := []byte(Codec{}.Fingerprint())
	stored := fixture.Read(t, "testdata/batch.bin", func() ([]byte, error) {
		rows := column.Builder{Types: table.Types()}
		rows.Row(operators.Insert, int64(7))
		return Codec{}.Append(name, &Batch{Table: table, Rows: rows.Take()})
	})
	var got Batch
	if _, err := (Codec{}).Read(bytes.TrimPrefix(stored, name), &got); err != nil {
		t.Fatal(err)
	}
	if got.Kind != Rows || !reflect.DeepEqual(got.Table, table) || !slices.Equal(got.Rows.Columns[0].Ints, []int64{7}) {
		t.Errorf("got %+v of the table %+v", got, got.Table)
	}
}

// Release 0.5 wrote the fixture.
func TestStopsFixture(t *testing.T) {
	want := map[uint64]Stop{1: {Table: 1, Source: "public.items", Reason: "its key has changed", Since: 5000}}
	stored := fixture.Read(t, "testdata/stops.txt", func() ([]byte, error) { return (&Stops{tables: want}).States()[0], nil })
	got, _, err := WriterStops(connectors.WriterContext{Log: slog.New(slog.DiscardHandler)}, Options{}, [][]byte{stored})
	if err != nil || !reflect.DeepEqual(got.tables, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

// Release 0.6 wrote the fixture.
func TestPrefilledFixture(t *testing.T) {
	got, err := DecodePrefilled(fixture.Read(t, "testdata/prefilled.txt", func() ([]byte, error) {
		target := &Target{Name: Name{Database: "shop", Table: "items"}}
		target.Prefilled, target.Sources = true, map[uint64]*Mapping{1: nil}
		return (&Lifecycle[*Target, int]{Targets: []*Target{target}}).PrefilledStates()[0], nil
	}))
	if err != nil || !slices.Equal(got, []string{"shop.items"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

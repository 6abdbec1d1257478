package iceberg

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Release 0.5 wrote the fixture, which has the codec's name before the record.
func TestPieceFixture(t *testing.T) {
	want, name := piece{Subtask: 1, Parallelism: 2, Table: "uuid", Binding: "{}"}, []byte(pieceCodec{}.Fingerprint())
	stored := fixture.Read(t, "testdata/piece.bin", func() ([]byte, error) {
		rows := column.Builder{Types: []types.Type{types.Of(types.BigInt)}}
		rows.Row(operators.Insert, int64(7))
		want.Rows = rows.Take()
		return pieceCodec{}.Append(name, &want)
	})
	var got piece
	if _, err := (pieceCodec{}).Read(bytes.TrimPrefix(stored, name), &got); err != nil {
		t.Fatal(err)
	}
	want.Rows = got.Rows
	if !reflect.DeepEqual(got, want) || !slices.Equal(got.Rows.Columns[0].Ints, []int64{7}) {
		t.Errorf("got %+v", got)
	}
}

// Release 0.6 wrote the fixture.
func TestFaultsFixture(t *testing.T) {
	want := map[string]fault{"uuid": {Epoch: 2, Reason: "a data file is missing"}}
	var got faultList
	got.restore(fixture.Read(t, "testdata/faults.txt", func() ([]byte, error) { return (&faultList{tables: want}).states()[0], nil }))
	if !reflect.DeepEqual(got.tables, want) {
		t.Errorf("got %+v, want %+v", got.tables, want)
	}
}

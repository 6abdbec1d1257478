package parquet

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/weirstream/weir/sql/types"
)

// A file is the same whether its values are written as cells or built by the library.
func TestCellsGiveTheSameFile(t *testing.T) {
	if !hasCells {
		t.Skip("parquet.Value has another layout here, so writers take the slower path")
	}
	const rows = 1500
	var fields []IDField
	var vectors []Vector
	for _, kind := range []types.Type{
		types.Of(types.Boolean), types.Of(types.SmallInt), types.Of(types.Int), types.Of(types.BigInt), types.Of(types.Date),
		types.DecimalOf(7, 2), types.DecimalOf(15, 2), types.Of(types.Timestamp), types.Of(types.Double), types.Of(types.Varchar),
	} {
		for _, form := range []string{"required", "present", "with nulls"} {
			v := newVector(kind.Physical(), rows)
			for i := range v.Ints {
				if v.Ints[i] = int64(7*i - 5000); kind.Kind == types.Boolean {
					v.Ints[i] &= 1
				}
			}
			for i := range v.Floats {
				v.Floats[i] = float64(i-700) / 3
			}
			for i := range v.Texts {
				v.Texts[i] = strconv.Itoa(i)[1:]
			}
			if kind.NotNull = form == "required"; form == "with nulls" {
				v.Nulls = append(make([]uint64, 15), 0xf0f1, 1<<63|5) // around the end of the first step
			}
			fields, vectors = append(fields, IDField{Name: "c" + strconv.Itoa(len(fields)), ID: 1 + len(fields), Type: kind}), append(vectors, v)
		}
	}
	write := func(cells bool) []byte {
		hasCells = cells
		var file bytes.Buffer
		w, err := NewIDWriter(&file, fields, "zstd", 1<<20)
		if err == nil {
			err = w.Write(vectors, rows)
		}
		if err == nil {
			_, _, err = w.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		return file.Bytes()
	}
	if !bytes.Equal(write(false), write(true)) {
		t.Error("the files differ")
	}
}

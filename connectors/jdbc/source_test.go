package jdbc

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/types"
)

func TestABatchOfWideRowsIsBoundedByBytes(t *testing.T) {
	d := newDecoder([]types.Field{{Name: "v", Type: types.Of(types.Varchar)}}, &connectors.ReaderContext{})
	d.SetColumnTypes([]*sql.ColumnType{{}})
	d.cells[0] = strings.Repeat("x", batchBytes/2)
	for range 2 {
		for rows := 0; rows < min(d.Size(), 5); rows++ {
			if err := d.Add(); err != nil {
				t.Fatal(err)
			}
		}
		if n := d.Take().N; n != 2 {
			t.Errorf("a batch has %d rows", n)
		}
	}
}

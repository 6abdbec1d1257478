package rowdata_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Keys with the same fast hash are told apart.
func TestCollidingKeys(t *testing.T) {
	ts, mark := []types.Type{exectest.Integer}, uint64(rowdata.NullMark)
	b := exectest.BatchOf(ts, exectest.Inserted("-"), exectest.Inserted(fmt.Sprint(int64(mark))),
		exectest.Inserted("1"), exectest.Inserted("-"))
	var d rowdata.BatchKeys
	d.Find(rowdata.FormOf(ts...), b, []int{0}, rowdata.RowsOf(b))
	if !slices.Equal(d.KeyOfRow, []int32{0, 1, 2, 0}) || !slices.Equal(d.Counts, []int32{2, 1, 1}) {
		t.Errorf("keys of rows %v, counts %v", d.KeyOfRow, d.Counts)
	}
}

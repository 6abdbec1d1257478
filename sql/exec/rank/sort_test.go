package rank

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// ORDER BY with a LIMIT keeps a bounded number of rows, and refuses a restore that would need the others.
func TestSortPrunesToItsLimit(t *testing.T) {
	const n = 10_000
	ts := []types.Type{exectest.Integer, exectest.Integer}
	spec := opspec.SortSpec{Types: ts, By: []rowdata.Order{{Column: 0}}, Rowtime: -1, Skip: 1, Limit: 3, AppendOnly: true}
	var o *sorter
	s := ot.Setup{New: func() operators.Operator { o = NewSort(spec).(*sorter); return exectest.ByRow(o, ts, ts) }}
	h := ot.Open(t, s)
	for i := range n {
		ot.Push(h, 0, exectest.Inserted(fmt.Sprint((n-1-i)/8, " ", i)), 0)
	}
	s.Restore = []*ot.Snapshot{h.Snapshot()}
	if o.rows.Len() > 3*column.BatchRows {
		t.Errorf("%d rows are kept", o.rows.Len())
	}
	h = ot.Open(t, s)
	h.End()
	if got := fmt.Sprint(ot.Take[exectest.Change](h, 0)); got != "[+I 0 9993 +I 0 9994 +I 0 9995]" {
		t.Errorf("got %s", got)
	}
	spec.Limit++
	if err := ot.OpenError(t, s); err == nil || !strings.Contains(err.Error(), "only the first 4 rows") {
		t.Errorf("a larger limit gave %v", err)
	}
}

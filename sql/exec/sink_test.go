package exec

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A table with a key loses a row whose update a filter has dropped.
func TestUpdateBeforeAloneDeletes(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer}
	before := func(row string) exectest.Change { return exectest.Change{Op: operators.UpdateBefore, Row: row} }
	after := func(row string) exectest.Change { return exectest.Change{Op: operators.UpdateAfter, Row: row} }
	b := exectest.BatchOf(ts, before("a 1"), after("a 2"), before("b 1"), after("c 1"), before("a 2"))
	w := enforcingWriter{spec: &opspec.SinkSpec{Types: ts, Upserts: []int{0}}}
	if got := fmt.Sprint(exectest.ChangesOf(w.toUpserts(b, rowdata.RowsOf(b)), ts)); got != "[+U a 2 -D b 1 +U c 1 -D a 2]" {
		t.Error(got)
	}
}

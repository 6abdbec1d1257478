package connector

import (
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

type discardingWriter struct{ connectors.Writer[int] }

func (discardingWriter) Write(*int, flow.Time) error { return nil }

func TestScatterAllocatesNothing(t *testing.T) {
	w := scatteredWriter[int]{encode: func(*column.Batch, int, *int) error { return nil }}
	w.Writer = discardingWriter{}
	b := &column.Batch{N: 100, Columns: []column.Column{{Texts: []string{"", "fewer than rows"}}, {}}}
	var err error
	if n := testing.AllocsPerRun(10, func() { err = w.Write(b, 0) }); n > 0 || err != nil {
		t.Errorf("%v allocations, error %v", n, err)
	}
}

package over

import (
	"bytes"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/types"
)

func TestLagIsRestoredWithASmallerOffset(t *testing.T) {
	before, restored, want := NewLag(exectest.Text, 3)(), NewLag(exectest.Text, 1)(), NewLag(exectest.Text, 1)()
	rows := column.Builder{Types: []types.Type{exectest.Text}}
	for i, value := range []string{"a", "b", "c", "d", "e"} {
		rows.Row(operators.Insert, value)
		args := []*column.Column{&rows.Columns[0]}
		before.Add(args, i)
		want.Add(args, i)
	}
	if _, err := restored.Read(before.Append(nil)); err != nil || !bytes.Equal(restored.Append(nil), want.Append(nil)) {
		t.Errorf("got %q, want %q: %v", restored.Append(nil), want.Append(nil), err)
	}
}

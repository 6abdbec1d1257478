package join_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/join"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/statedump"
	"github.com/weirstream/weir/state"
)

func TestDecodeJoinPages(t *testing.T) {
	join.TinyPages(t)
	columns := []exec.Named{
		exec.NameOf("k", exectest.JoinTypes[0]), exec.NameOf("t", exectest.JoinTypes[1]), exec.NameOf("s", exectest.JoinTypes[2]),
	}
	op := exec.Describe(join.New(exectest.JoinOf(opspec.Inner)), exec.Description{Key: columns[:1], Rows: [][]exec.Named{columns, columns}})
	_, outputs := op.Ports()
	description := outputs[0].(*exec.Out).Description
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return exectest.InBatches(exectest.JoinByRow(op, opspec.Inner)) }, Disk: true})
	for i := range 10 {
		h.Do(exectest.OneRow(1, fmt.Sprintf("7 %d word", i)))
	}
	data, key, lines := h.Snapshot().Bytes(), "7", ""
	f, err := state.OpenSnapshot("join", strings.NewReader(string(data)), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"join", "join.pages", "join.index"} {
		all := func(state.Section) bool { return true }
		err := f.Each(f.Sections()[0].Operator, name, all, func(s state.Section, body []byte) error {
			return statedump.Decode(description, s.Format, &key, body, func(_ uint64, line []byte) error {
				lines += string(line)
				return nil
			})
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if strings.Count(lines, `"word"`) != 10 || strings.Count(lines, `"page"`) != 9 {
		t.Errorf("the state is %s", lines)
	}
}

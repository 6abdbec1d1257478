package rank_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rank"
	"github.com/weirstream/weir/sql/exec/statedump"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

func TestEachRowOfATailIsPrintedOnce(t *testing.T) {
	overflowtest.Early(t)
	ts := []types.Type{exectest.Text}
	op := func() operators.Operator {
		return rank.NewTopN(opspec.RankSpec{Types: ts, End: 1, Updating: true, DueColumn: -1})
	}
	_, outputs := exec.Describe(op(), exec.Description{Rows: [][]exec.Named{{exec.NameOf("s", exectest.Text)}}}).Ports()
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return exectest.ByRow(op(), ts, ts) }, Disk: true, Memory: 1 << 20})
	exectest.Feed(h, 100, func(i int) { ot.Push(h, 0, exectest.Inserted(fmt.Sprint("word", i)), 0) })
	data := h.Snapshot().Bytes()
	f, err := state.OpenSnapshot("rank", bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"rank": 65, "rank.pages": 35} {
		got := 0
		err := f.Each(f.Sections()[0].Operator, name, nil, func(s state.Section, body []byte) error {
			return statedump.Decode(outputs[0].(*exec.Out).Description, s.Format, nil, body, func(_ uint64, line []byte) error {
				got += strings.Count(string(line), `"word`)
				return nil
			})
		})
		if err != nil || got != want {
			t.Errorf("%s has %d rows, want %d: %v", name, got, want, err)
		}
	}
}

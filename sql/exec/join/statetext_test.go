package join_test

import (
	"os"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/join"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/statedump"
	"github.com/weirstream/weir/state"
)

func TestDecodeJoinPages(t *testing.T) {
	columns := []exec.Named{
		exec.NameOf("k", exectest.JoinTypes[0]), exec.NameOf("t", exectest.JoinTypes[1]), exec.NameOf("s", exectest.JoinTypes[2]),
	}
	op := exec.Describe(join.New(exectest.JoinOf(opspec.Inner)), exec.Description{Key: columns[:1], Rows: [][]exec.Named{columns, columns}})
	_, outputs := op.Ports()
	description := outputs[0].(*exec.Out).Description
	old, trees := printFixture(t, description, "joinpages1"), printFixture(t, description, "overflow1")
	if strings.Count(old, `"a"`) != 22 || strings.Count(old, `"page"`) != 14 || strings.Count(trees, `"a"`) != 22 {
		t.Errorf("the states are %s and %s", old, trees)
	}
}

func printFixture(t *testing.T, description []byte, format string) (lines string) {
	key := "1"
	data, err := os.ReadFile("testdata/" + format + ".snapshot")
	if err != nil {
		t.Fatal(err)
	}
	f, err := state.OpenSnapshot("join", strings.NewReader(string(data)), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"join", "join.pages", "join.index", "join.overflow"} {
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
	return lines
}

package window_test

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/statedump"
	"github.com/weirstream/weir/state"
)

func TestPagesArePrinted(t *testing.T) {
	key := []exec.Named{exec.NameOf("k", exectest.Integer)}
	rows := []exec.Named{
		key[0], exec.NameOf("n", exectest.Integer), exec.NameOf("word", exectest.Text), exec.NameOf("at", exectest.Datetime),
		exec.NameOf("share", exectest.Double),
	}
	description, err := json.Marshal(exec.Description{Key: key, Rows: [][]exec.Named{rows}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ fixture, state, want string }{
		{"spans1", "groups", `"panes":`},
		{"spans1", "counts.pages", `"values":`},
		{"pagedpanes", "panes.pages", `"values":`},
		{"sessionrows1", "sessions", `"sessions":`},
		{"sessionrows1", "sessions.pages", `"word":"a"`},
	} {
		data, err := os.ReadFile("testdata/" + c.fixture + ".snapshot")
		if err != nil {
			t.Fatal(err)
		}
		file, err := state.OpenSnapshot(c.fixture, bytes.NewReader(data), int64(len(data)))
		if err != nil {
			t.Fatal(err)
		}
		var printed []byte
		err = file.Each(file.Sections()[0].Operator, c.state, nil, func(s state.Section, body []byte) error {
			return statedump.Decode(description, s.Format, nil, body, func(_ uint64, line []byte) error {
				printed = append(printed, line...)
				return nil
			})
		})
		if err != nil || !bytes.Contains(printed, []byte(c.want)) {
			t.Errorf("%s is printed as %.200s: %v", c.state, printed, err)
		}
	}
}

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

func TestPagedCountsArePrinted(t *testing.T) {
	data, err := os.ReadFile("testdata/spans1.snapshot")
	if err != nil {
		t.Fatal(err)
	}
	file, err := state.OpenSnapshot("spans1", bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	description, err := json.Marshal(exec.Description{Key: []exec.Named{exec.NameOf("k", exectest.Integer)}})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"groups": `"panes":`, "counts.pages": `"values":`} {
		var printed []byte
		err := file.Each(file.Sections()[0].Operator, name, nil, func(s state.Section, body []byte) error {
			return statedump.Decode(description, s.Format, nil, body, func(_ uint64, line []byte) error {
				printed = append(printed, line...)
				return nil
			})
		})
		if err != nil || !bytes.Contains(printed, []byte(want)) {
			t.Errorf("%s is printed as %.200s: %v", name, printed, err)
		}
	}
}

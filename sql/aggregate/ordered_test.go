package aggregate

import (
	"testing"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func TestOrderSurvivesRestoreMergeAndRetraction(t *testing.T) {
	text := types.Of(types.Varchar)
	f, err := Bind(Call{Name: "LISTAGG", Args: []types.Type{text, types.Of(types.Varbinary)}, Ordered: true, Retract: true})
	if err != nil {
		t.Fatal(err)
	}
	args := []*column.Column{{Texts: []string{"x", "z", "y", "x", "w"}}, {Texts: []string{"3", "2", "2", "1", "4"}}}
	saved, other, restored := f.Accumulator(), f.Accumulator(), f.Accumulator()
	saved.Add(args, 0)
	saved.Add(args, 1)
	if _, err := restored.Read(saved.Append(nil)); err != nil {
		t.Fatal(err)
	}
	other.Add(args, 2)
	other.Add(args, 3)
	restored.Merge(other)
	restored.Retract(args, 3) // the x with the other key stays
	restored.Retract(args, 4) // it was never added
	var out column.Column
	if restored.Result(&out, 0); out.Texts[0] != "y,z,x" {
		t.Errorf("got %q", out.Texts[0])
	}
}

func TestOrderedEndsKeepOneRow(t *testing.T) {
	args := []*column.Column{{Texts: []string{"x", "y", "z", ""}}, {Texts: []string{"2", "1", "3", "0"}}}
	args[0].SetNull(3)
	for name, want := range map[string]string{"FIRST_VALUE": "y", "LAST_VALUE": "z"} {
		f, err := Bind(Call{Name: name, Args: []types.Type{types.Of(types.Varchar), types.Of(types.Varbinary)}, Ordered: true})
		if err != nil {
			t.Fatal(err)
		}
		all, other := f.Accumulator(), f.Accumulator()
		all.Add(args, 0)
		size := len(all.Append(nil))
		for row := range 4 {
			other.Add(args, row)
		}
		all.Merge(other)
		var out column.Column
		if all.Result(&out, 0); out.Texts[0] != want || len(all.Append(nil)) != size {
			t.Errorf("%s is %q, with the state %q", name, out.Texts[0], all.Append(nil))
		}
	}
}

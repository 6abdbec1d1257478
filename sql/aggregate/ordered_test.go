package aggregate

import (
	"fmt"
	"math/rand/v2"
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

// Release 0.5 sorted all rows for each result, and its accumulators are restored.
func TestOrderedEndsUnderRetractionEqualSorting(t *testing.T) {
	text := types.Of(types.Varchar)
	for _, name := range []string{"FIRST_VALUE", "LAST_VALUE"} {
		plain := Call{Name: name, Args: []types.Type{text}}
		inner, err := Bind(plain)
		if err != nil {
			t.Fatal(err)
		}
		both := []*Accumulator{bindOrderedEnd(text, name == "LAST_VALUE").Accumulator(), bindSorted(plain, inner, false).Accumulator()}
		rng := rand.New(rand.NewPCG(1, 2))
		for step := range 600 {
			args := []*column.Column{{Texts: []string{fmt.Sprint(rng.IntN(12))}}, {Texts: []string{fmt.Sprint(rng.IntN(9))}}}
			if rng.IntN(5) == 0 {
				args[0].SetNull(0)
			}
			if _, err := both[0].Read(both[step/50%2].Append(nil)); err != nil {
				t.Fatal(err)
			}
			var out column.Column
			for i, a := range both {
				if step%200 < 60 {
					a.Add(args, 0)
				} else {
					a.Retract(args, 0)
				}
				a.Result(&out, i)
			}
			if out.Value(text, 0) != out.Value(text, 1) {
				t.Fatalf("%s, step %d: got %v, want %v", name, step, out.Value(text, 0), out.Value(text, 1))
			}
		}
	}
}

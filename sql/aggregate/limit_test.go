package aggregate

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func TestResultsAreBounded(t *testing.T) {
	text := types.Of(types.Varchar)
	values := slices.Repeat([]string{pack(text, &column.Column{Texts: []string{strings.Repeat("a", 1<<20)}}, 0)}, 300)
	for _, name := range []string{"LISTAGG", "ARRAY_AGG", "JSON_ARRAYAGG"} {
		f, err := Bind(Call{Name: name, Args: []types.Type{text}})
		if err != nil {
			t.Fatal(err)
		}
		a := f.Accumulator()
		(*List)(a.acc).Values = values
		func() {
			defer func() {
				if failed, ok := recover().(*operators.Failed); !ok || !strings.Contains(failed.Error(), "the limit is 268435456") {
					t.Errorf("%s: %v", name, failed)
				}
			}()
			a.Result(&column.Column{}, 0)
		}()
	}
}

// The error has the size that was counted, which spares building a result at the limit.
func TestListAggCountsOnlyItsResult(t *testing.T) {
	f, err := Bind(Call{Name: "LISTAGG", Args: []types.Type{types.Of(types.Varchar)}})
	if err != nil {
		t.Fatal(err)
	}
	a := f.Accumulator()
	(*List)(a.acc).Values = append(slices.Repeat([]string{separated(strings.Repeat("a", 1<<20-1), ",")}, 256), separated("a", ","))
	defer func() {
		if failed, ok := recover().(*operators.Failed); !ok || !strings.Contains(failed.Error(), "would have 268435457 bytes") {
			t.Error(failed)
		}
	}()
	a.Result(&column.Column{}, 0)
}

package physical

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/internal/logical"
)

func TestEachKindOfOperatorHasATitle(t *testing.T) {
	noOperator := []logical.Kind{logical.KindCustom, logical.KindOutput, logical.KindAlias, logical.KindUnion}
	for kind := range logical.KindPredict + 1 {
		if _, has := wordings[kind]; has == slices.Contains(noOperator, kind) {
			t.Errorf("%v: has a wording: %t", kind, has)
		}
	}
}

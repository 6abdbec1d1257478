package exectest

import (
	"slices"
	"strings"
	"testing"
)

func SameRows(t *testing.T, got, want []Change) {
	t.Helper()
	byText := func(a, b Change) int { return strings.Compare(a.Row, b.Row) }
	slices.SortFunc(got, byText)
	slices.SortFunc(want, byText)
	if !slices.Equal(got, want) {
		t.Errorf("%d rows came that are not the %d that were wanted", len(got), len(want))
	}
}

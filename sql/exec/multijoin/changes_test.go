package multijoin

import (
	"slices"
	"testing"
)

func TestAnIndexUpdateCancelsOneEqualRemoval(t *testing.T) {
	update := func(s sign, hash uint32, l locator) indexUpdate {
		return indexUpdate{locator: l << 32, hash: hash, sign: s}
	}
	got := new(operator).cancelUpdates([]indexUpdate{
		update(retraction, 1, 7), update(retraction, 1, 7), update(retraction, 2, 8), update(retraction, 3, 9),
		update(insertion, 1, 7), update(insertion, 2, 9), update(insertion, 3, 9), update(insertion, 3, 9),
	})
	want := []indexUpdate{update(retraction, 1, 7), update(retraction, 2, 8), update(insertion, 2, 9), update(insertion, 3, 9)}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

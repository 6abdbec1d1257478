package observe

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/actors"
)

func TestSubtasksAreInNumericOrder(t *testing.T) {
	want := []string{"slot/1.2#1", "slot/1.10#1", "slot/2.0#1", "slot/10.0#1"}
	views := make([]actors.View, 1+len(want))
	views[0].ID = "slot"
	for i, id := range slices.Sorted(slices.Values(want)) {
		views[1+i].ID = id
	}
	if got := newFamily(views).children["slot"]; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

package cli

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/web"
)

func TestOlderThanSparesJobsOfUnknownAge(t *testing.T) {
	got := endedBefore([]web.Kept{
		{Job: "old", State: "FINISHED", Newest: 1},
		{Job: "recent", State: "FINISHED", Newest: 9},
		{Job: "resumed-in-vain", State: "FAILED", Newest: 1, Resumed: 9},
		{Job: "damaged", State: "FAILED"},
		{Job: "running", State: "RUNNING", Newest: 1},
		{Job: "forgotten", Newest: 1},
		{Job: "foreign", Newest: 9},
		{Job: "foreign-and-unreadable"},
	}, 5)
	if want := []string{"old", "damaged", "forgotten"}; !slices.Equal(got, want) {
		t.Errorf("selected %q, want %q", got, want)
	}
}

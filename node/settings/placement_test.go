package settings

import (
	"testing"

	"github.com/weirstream/weir/scheduler"
)

func TestPlacementIsByLoadUnlessSet(t *testing.T) {
	for setting, want := range map[string]scheduler.Placement{
		"parallelism.default=1": scheduler.ByLoad,
		spreadKey + "=false":    scheduler.Fill, balanceKey + "=NONE": scheduler.Fill,
		spreadKey + "=true": scheduler.Spread, balanceKey + "=SLOTS": scheduler.Spread,
	} {
		if got := read(t, Sources{Define: []string{setting}}).Placement(); got != want {
			t.Errorf("%s: got %d, want %d", setting, got, want)
		}
	}
}

func TestElasticClusterFillsItsNodes(t *testing.T) {
	s := read(t, Sources{})
	s.Capacity = func() (slots int, obstacle string) { panic("not called") }
	if got := s.Placement(); got != scheduler.Fill {
		t.Errorf("got %d", got)
	}
}

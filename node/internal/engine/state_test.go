package engine

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/node/settings"
	_ "github.com/weirstream/weir/state/disk/pebbledb" // registers the backend
)

func TestManagedMemory(t *testing.T) {
	const size, fraction = "taskmanager.memory.managed.size=", "taskmanager.memory.managed.fraction="
	for given, want := range map[string]int64{
		"": 512 << 20, fraction + "0.25": 2 << 30, fraction + "0.25 " + size + "1gb": 1 << 30, fraction + "1e-9": 4 << 20,
		fraction + "40": 0, fraction + "NaN": 0,
	} {
		var got int64
		set, err := settings.Read(settings.Sources{Define: strings.Fields(given)})
		if err == nil {
			got, err = managedMemory(set, 8<<30)
		}
		if got != want {
			t.Errorf("%q: %d bytes, want %d: %v", given, got, want, err)
		}
	}
}

func TestRoomBesideTheTables(t *testing.T) {
	c := &ColdState{set: &settings.Settings{DataDir: t.TempDir()}, memory: 64 << 20}
	cold, err := c.subtask("pebble")
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	defer cold.Close()
	for _, mib := range []struct{ live, want int64 }{{18, 10}, {1000, 21}, {5, 0}} {
		for range 20 {
			c.setAside(mib.live<<20, c.memory)
		}
		if got := (c.store.Budget().Used() + 1<<19) >> 20; got != mib.want {
			t.Errorf("%d MiB are set aside for %+v", got, mib)
		}
	}
}

package cores

import (
	"runtime"
	"testing"
)

func TestAddSpare(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(atStart))
	for _, c := range []struct {
		variable string
		want     int
	}{{"4", atStart}, {"", atStart + 1}, {"", atStart + 1}} {
		t.Setenv("GOMAXPROCS", c.variable)
		if AddSpare(); runtime.GOMAXPROCS(0) != c.want || Count() != atStart {
			t.Errorf("GOMAXPROCS=%s: %d threads and %d cores, want %d and %d", c.variable, runtime.GOMAXPROCS(0), Count(), c.want, atStart)
		}
	}
}

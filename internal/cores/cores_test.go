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

func TestBorrow(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(atStart))
	keepsSpare.Store(false)
	t.Setenv("GOMAXPROCS", "4")
	if Borrow() != nil {
		t.Fatal("the variable GOMAXPROCS is ignored")
	}
	if atStart < runtime.NumCPU() {
		t.Skip("the process has a CPU limit")
	}
	t.Setenv("GOMAXPROCS", "")
	first, second := Borrow(), Borrow()
	first()
	if runtime.GOMAXPROCS(0) <= atStart || Count() != atStart {
		t.Errorf("%d threads and %d cores during a loan", runtime.GOMAXPROCS(0), Count())
	}
	AddSpare()
	second()
	if got := runtime.GOMAXPROCS(0); got != atStart+1 {
		t.Errorf("%d threads after the loans, want %d", got, atStart+1)
	}
}

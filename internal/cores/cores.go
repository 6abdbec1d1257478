package cores

import (
	"os"
	"runtime"
	"sync/atomic"
)

// atStart is Go's default, which respects a container's CPU limit, or the variable GOMAXPROCS.
var atStart = runtime.GOMAXPROCS(0)

var (
	keepsSpare atomic.Bool  // AddSpare was called
	loans      atomic.Int32 // of Borrow, not given back
)

// Count is the number of cores that Go uses, without the threads that AddSpare and Borrow add.
func Count() int { return min(runtime.GOMAXPROCS(0), atStart) }

// AddSpare lets one goroutine run beside those that keep all cores busy. The kernel gives it a core at once, whereas Go would make it
// wait for a turn after each system call. It does nothing if the variable GOMAXPROCS is set, or if the limit has changed since the start.
func AddSpare() {
	if adjustable() {
		keepsSpare.Store(true)
		adjust()
	}
}

// Borrow is AddSpare for a limited time, with enough threads that one is free even during garbage collection. It returns nil where
// AddSpare does nothing, and under a container's CPU limit: more threads would exhaust that, and the kernel would pause them all.
func Borrow() (giveBack func()) {
	if !adjustable() || atStart < runtime.NumCPU() {
		return nil
	}
	loans.Add(1)
	adjust()
	return func() {
		loans.Add(-1)
		adjust()
	}
}

func adjustable() bool {
	now := runtime.GOMAXPROCS(0)
	return os.Getenv("GOMAXPROCS") == "" && (now == atStart || now == wanted())
}

func wanted() int {
	switch {
	case loans.Load() > 0:
		return (atStart + 1) * 4 / 3 // the collector takes a quarter
	case keepsSpare.Load():
		return atStart + 1
	}
	return atStart
}

// adjust repeats, because a concurrent call may have set an outdated number.
func adjust() {
	for runtime.GOMAXPROCS(0) != wanted() {
		runtime.GOMAXPROCS(wanted())
	}
}

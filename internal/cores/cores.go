package cores

import (
	"os"
	"runtime"
)

// atStart is Go's default, which respects a container's CPU limit, or the variable GOMAXPROCS.
var atStart = runtime.GOMAXPROCS(0)

// Count is the number of cores that Go uses, without the thread that AddSpare adds.
func Count() int { return min(runtime.GOMAXPROCS(0), atStart) }

// AddSpare lets one goroutine run beside those that keep all cores busy. The kernel gives it a core at once, whereas Go would make it
// wait for a turn after each system call. It does nothing if the variable GOMAXPROCS is set, or if the limit has changed since the start.
func AddSpare() {
	if os.Getenv("GOMAXPROCS") == "" && runtime.GOMAXPROCS(0) == atStart {
		runtime.GOMAXPROCS(atStart + 1)
	}
}

package scanturn

import (
	"context"
	"runtime"
	"sync"
	"time"
)

// longest is the time after which a turn ends by itself. Its scan is then probably waiting for a slow client or store.
const longest = 20 * time.Millisecond

// cores has an element for each scan that has its turn.
var cores = make(chan struct{}, max(runtime.GOMAXPROCS(0)-1, 1))

// Begin waits for a turn, after the scans that are waiting already. end may be called more than once.
func Begin() (end func()) {
	cores <- struct{}{}
	release := sync.OnceFunc(func() { <-cores })
	turn, cancel := context.WithTimeout(context.Background(), longest)
	stop := context.AfterFunc(turn, release)
	return func() {
		stop()
		cancel()
		release()
	}
}

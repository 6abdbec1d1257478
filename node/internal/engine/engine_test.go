package engine

import (
	"testing"
	"testing/synctest"

	"github.com/weirstream/weir/node/internal/proc"
)

func TestErrandsMayStartDuringTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var errands proc.Errands
		<-errands.Idle()
		first, second := make(chan struct{}), make(chan struct{})
		errands.Go(func() { <-first })
		idle := errands.Idle()
		errands.Go(func() { <-second })
		close(first)
		synctest.Wait()
		select {
		case <-idle:
			t.Error("idle while the second is running")
		default:
		}
		close(second)
		<-idle
		errands.Go(func() {})
		<-errands.Idle()
	})
}

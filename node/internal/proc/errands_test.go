package proc

import (
	"testing"
	"testing/synctest"
)

func TestErrandsMayStartDuringTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var errands Errands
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

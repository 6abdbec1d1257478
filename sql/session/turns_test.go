package session

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestStatementsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turns Turns
		run := func(planning time.Duration, dataflows ...string) (overlaps bool) {
			var all sync.WaitGroup
			var active, overlapping atomic.Int64
			for _, id := range dataflows {
				s := &Session{config: Config{Turns: &turns}}
				attempt := func() error {
					if s.awaitTurn(t.Context(), id) {
						return errLocked
					}
					overlapping.Add(active.Add(1) - 1)
					time.Sleep(planning)
					active.Add(-1)
					return nil
				}
				all.Go(func() {
					if err := s.retryInTurn(t.Context(), attempt); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
			return overlapping.Load() > 0
		}
		if run(time.Minute, "a", "a", "a", "a") {
			t.Error("statements on one dataflow overlap")
		}
		if !run(time.Second, "a", "b") {
			t.Error("a statement waits for another dataflow")
		}
		if !run(time.Hour, "a", "a") {
			t.Error("a statement waits without a limit")
		}
		if len(turns.queues) > 0 {
			t.Errorf("queues are left: %v", turns.queues)
		}
	})
}

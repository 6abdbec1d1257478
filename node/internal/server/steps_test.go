package server

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/memguard"
)

func TestStepsAreAtMultiplesOfTheirInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		for step := range time.Duration(3) {
			wait.Elapse(step * memguard.Interval / 3) // the work of a guard
			if !awaitStep(t.Context()) || time.Since(began) != (step+1)*memguard.Interval {
				t.Errorf("step %d is after %v", step, time.Since(began))
			}
		}
	})
}

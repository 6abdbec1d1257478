package jars

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/timeservice"
)

type alarmRecorder struct {
	operators.ProxyRuntime
	at flow.Time
}

func (a *alarmRecorder) WakeAt(t flow.Time) { a.at = t }

func TestInputWaitsOnlyShortlyAfterARequest(t *testing.T) {
	for name, want := range map[string]struct {
		timeout    int64
		now, alarm flow.Time
	}{
		"soon after a request": {100, 10, 40},
		"a short timeout":      {15, 10, 15},
		"a timeout of 0":       {0, 0, 0},
		"after a quiet time":   {100, 40, 0},
	} {
		c, task := newChain(&plan{Vertices: make([]vertex, 40), BufferTimeout: want.timeout}, 0), new(alarmRecorder)
		c.ctx, c.task = &operators.Context{Clock: timeservice.NewManual(want.now), Wake: func() {}}, task
		c.waiting = true // requests are queued, so no JVM is needed
		c.input.addRecords(0, []record{{}}, []flow.Time{0})
		c.Flush()
		if task.at != want.alarm || (len(c.queue) == 0) != (want.alarm != 0) {
			t.Errorf("%s: %d requests and an alarm at %d, want it at %d", name, len(c.queue), task.at, want.alarm)
		}
		c.ProcessingTime(task.at)
		if len(c.queue) != 1 {
			t.Errorf("%s: %d requests after the alarm", name, len(c.queue))
		}
	}
}

func TestTruncatedRecordsAreRefused(t *testing.T) {
	c := &chain{outputs: make([]operators.Output[record], 1)}
	whole := *new(frame).int8(elementRecord).int16(0).int16(3).int64(5).text("data")
	for n := 1; n < len(whole); n++ {
		_, err := c.emitRecords(whole[:n])
		if err == nil {
			t.Errorf("%d of %d bytes were accepted", n, len(whole))
		}
	}
}

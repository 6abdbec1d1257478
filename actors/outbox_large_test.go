package actors

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
)

func TestLargeFramesAreBoundedByTheirBytes(t *testing.T) {
	for name, c := range map[string]struct{ bytes, credit, ahead int }{
		"a third of the limit": {maxLargeBytes / 3, laneCapacity, 3},
		"above the limit":      {2 * maxLargeBytes, laneCapacity, 1},
		"queued frames count":  {maxLargeBytes / 6, 1, 6},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const frames = 20
				sent := make(chan *flow.Frame, frames)
				box := newOutbox(func() {}, func(_ *actor.PID, f *flow.Frame) { sent <- f })
				box.over = t.Context().Done()
				e := &edge{channels: []*channel{box.connect(nil, 0), box.connect(nil, 1)}}
				for _, ch := range e.channels {
					ch.Limit(0, c.credit)
				}
				var shipped atomic.Int32
				go func() {
					for i := range frames {
						e.ShipLarge(i%2, flow.NewRecords[int](1), c.bytes)
						shipped.Add(1)
					}
				}()
				for consumed := 0; consumed+c.ahead <= frames; consumed++ {
					if synctest.Wait(); int(shipped.Load()) != consumed+c.ahead {
						t.Fatalf("%d frames are shipped when %d are consumed", shipped.Load(), consumed)
					}
					f := <-sent
					f.Origin.Recycle(f)
				}
				if synctest.Wait(); e.Empty(0) != nil {
					t.Error("a large frame is kept for reuse")
				}
			})
		})
	}
}

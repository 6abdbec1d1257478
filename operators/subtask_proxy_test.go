package operators

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// proxyHead has two inputs, and notes what it is told.
type proxyHead struct {
	Stateless
	in      [2]Input[int]
	task    ProxyRuntime
	waiting bool
	heard   []string
}

func (p *proxyHead) Ports() ([]InputPort, []OutputPort)  { return []InputPort{&p.in[0], &p.in[1]}, nil }
func (p *proxyHead) Open(ctx *Context) error             { p.task = ctx.Task.(ProxyRuntime); return nil }
func (p *proxyHead) Blocked() bool                       { return p.waiting }
func (p *proxyHead) PrepareBarrier(flow.Barrier) bool    { return !p.waiting }
func (p *proxyHead) CheckpointAborted(flow.CheckpointID) { p.heard = append(p.heard, "aborted") }

func (p *proxyHead) HearInputWatermark(input int, w flow.Watermark) {
	p.heard = append(p.heard, fmt.Sprint(input, int64(w.Time), w.Idle))
}

type proxyHost struct {
	Host
	held      [3]bool
	snapshots int
}

func (h *proxyHost) Full() bool                                            { return false }
func (h *proxyHost) Hold(lane int)                                         { h.held[lane] = true }
func (h *proxyHost) Release()                                              { clear(h.held[:]) }
func (h *proxyHost) Acknowledge(flow.Barrier, *state.Snapshot, *Positions) { h.snapshots++ }

func TestProxyFollowsItsInputsAndDelaysBarriers(t *testing.T) {
	head, host := new(proxyHead), new(proxyHost)
	r, err := NewTaskRunner(TaskSpec{
		Steps: []Step{{UID: "head", New: func() Operator { return head }}}, Lanes: []int{0, 1, 0}, Counters: []*Counters{{}},
	}, host)
	if err != nil {
		t.Fatal(err)
	}
	check := func(when string, snapshots int, held [3]bool) {
		t.Helper()
		r.Resume()
		if host.snapshots != snapshots || host.held != held {
			t.Fatalf("%s: %d snapshots and the held lanes %v, want %d and %v", when, host.snapshots, host.held, snapshots, held)
		}
	}
	r.laneWatermark(0, flow.Watermark{Time: 9})
	r.laneWatermark(2, flow.Watermark{Time: 7})
	r.laneWatermark(1, flow.Watermark{Time: 3})
	r.laneWatermark(1, flow.Watermark{Time: 3, Idle: true})

	r.barrier(0, flow.Barrier{Checkpoint: 1})
	head.task.PauseInputs(1 << 1)
	check("an input is paused during an alignment", 0, [3]bool{true, true, false})
	r.Abort(1)
	check("the alignment is aborted", 0, [3]bool{false, true, false})
	if want := []string{"0 7 false", "1 3 false", "1 3 true", "aborted"}; !slices.Equal(head.heard, want) {
		t.Errorf("the head has heard %q, want %q", head.heard, want)
	}

	head.task.PauseInputs(0)
	head.waiting = true
	for lane := range 3 {
		r.barrier(lane, flow.Barrier{Checkpoint: 2})
	}
	check("the head waits", 0, [3]bool{true, true, false})
	if !r.Pending() {
		t.Error("the subtask would take input ahead of its barrier")
	}
	head.waiting = false
	check("the head has prepared the barrier", 1, [3]bool{})
}

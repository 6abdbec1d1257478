package dataplane

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

type limitedProducer struct {
	*producer
	limits chan [2]int
}

func (p limitedProducer) Limit(rows, frames int) { p.limits <- [2]int{rows, frames} }

// Limits reach the producer, and credit is not gathered beyond what the limited producer can spend.
func TestLimitsReachTheProducer(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	pr := limitedProducer{newProducer(), make(chan [2]int, 1)}
	ch, err := p.pool.Open(p.peer, Open{reduceOne, 0}, codecOf[event](t), pr)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "credit", pr.grants)
	var origin *inlet
	pass := func(seq uint64) {
		send(t, ch, seq, events(1, 0))
		f := await(t, "frame", c.frames)
		origin = f.Origin.(*inlet)
		origin.Recycle(f)
	}
	for seq := range uint64(3) {
		pass(seq + 1)
	}
	origin.Limit(5, 2)
	if got := await(t, "limit", pr.limits); got != [2]int{5, 2} {
		t.Errorf("the limit arrived as %v", got)
	}
	if n := await(t, "credit that was owed", pr.grants); n != 3 {
		t.Errorf("%d credits came back for 3 frames", n)
	}
	pass(4)
	if n := await(t, "credit", pr.grants); n != 1 {
		t.Errorf("%d credits came back for one frame", n)
	}
	origin.Limit(0, 0)
	mustContain(t, "failure", await(t, "failure", pr.failed).Error(), "a limit of 0 frames")
}

func TestCreditOfALargeFrameIsNotGathered(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	pr := newProducer()
	ch, err := p.pool.Open(p.peer, Open{reduceOne, 0}, codecOf[event](t), pr)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "credit", pr.grants)
	large := events(1, 0)
	large.Values[0].User = strings.Repeat("x", operators.LargeFrameBytes)
	send(t, ch, 1, large)
	f := await(t, "frame", c.frames)
	f.Origin.Recycle(f)
	if n := await(t, "credit", pr.grants); n != 1 || len(f.Origin.(*inlet).free) > 0 {
		t.Errorf("%d credits came back, or the frame is kept", n)
	}
}

func TestCreditOfABarrierIsNotGathered(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	pr := newProducer()
	ch, err := p.pool.Open(p.peer, Open{reduceOne, 0}, codecOf[event](t), pr)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "credit", pr.grants)
	send(t, ch, 1, flow.Barrier{Checkpoint: 1})
	f := await(t, "frame", c.frames)
	f.Origin.Recycle(f)
	if n := await(t, "credit", pr.grants); n != 1 {
		t.Errorf("%d credits came back", n)
	}
}

func TestBacklogReachesTheConsumer(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	pr := newProducer()
	ch, err := p.pool.Open(p.peer, Open{reduceOne, 0}, codecOf[event](t), pr)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "credit", pr.grants)
	for i, behind := range []bool{false, true, false} {
		ch.SetBehind(behind)
		send(t, ch, uint64(i+1), events(1, 0))
		if got := await(t, "frame", c.frames).Origin.(*inlet).Behind(); got != behind {
			t.Errorf("at frame %d the producer is behind: %v", i+1, got)
		}
	}
}

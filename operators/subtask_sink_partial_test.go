package operators_test

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/partialcommit"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// postponing is a sink that postpones its first committable while it is locked.
type postponing struct {
	connectors.Sink[string]
	inner  connectors.Committer
	first  []byte
	locked bool
}

func (p *postponing) Committer(ctx connectors.WriterContext) (_ connectors.Committer, err error) {
	p.inner, err = p.Sink.Committer(ctx)
	return p, err
}

func (p *postponing) Close() error { return nil }

func (p *postponing) Commit(ctx context.Context, all [][]byte) error {
	if p.first == nil {
		p.first = all[0]
	}
	if !p.locked || !bytes.Equal(all[0], p.first) {
		return p.inner.Commit(ctx, all)
	}
	if err := p.inner.Commit(ctx, all[1:]); err != nil {
		return err
	}
	return &partialcommit.Error{Rest: all[:1], Pause: time.Second, Reason: "locked"}
}

func TestPartialCommitDelaysNoLaterCheckpoint(t *testing.T) {
	collector := memory.Collect[string]()
	sink := &postponing{Sink: collector, locked: true}
	setup := ot.Setup{New: func() operators.Operator { return operators.NewSink[string](sink) }, Start: 1000, CheckpointInterval: time.Second}
	want := func(values ...string) {
		t.Helper()
		if got := slices.Sorted(slices.Values(collector.Values())); !slices.Equal(got, values) {
			t.Fatalf("committed %q, want %q", got, values)
		}
	}
	h := ot.Open(t, setup)
	for _, v := range []string{"a", "b"} {
		ot.Push(h, 0, v, 1)
		h.Complete(h.Snapshot())
	}
	want("b")
	ot.Push(h, 0, "c", 1)
	last := h.Snapshot()
	for i := range flow.Time(50) { // more than the tries of a commit that fails
		h.Clock(2000 + i*1000)
	}
	want("b") // the checkpoint of c is not complete
	wantDelivery(t, h, "postponed", operators.DeliveryReading{Oldest: 1000, Due: 1000, Error: "locked"})
	h.Close()

	setup.Restore, setup.Start = []*ot.Snapshot{last}, 60_000
	h = ot.Open(t, setup)
	h.Flush()
	want("b", "c")
	sink.locked = false
	h.Clock(61_000)
	want("a", "b", "c")
	wantDelivery(t, h, "at the end", operators.DeliveryReading{})
}

// A subtask keeps only its earliest alarm, which is here that of a retry that a later checkpoint has brought forward.
func TestRetryOutlastsEarlierAlarm(t *testing.T) {
	collector := memory.Collect[string]()
	sink := &postponing{Sink: collector, locked: true}
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return operators.NewSink[string](sink) }, CheckpointInterval: time.Second})
	for _, now := range []flow.Time{1000, 1500} {
		h.Clock(now)
		ot.Push(h, 0, "a", 1)
		h.Complete(h.Snapshot())
	}
	sink.locked = false
	for i, now := range []flow.Time{2000, 2500} {
		h.Clock(now)
		if got := len(collector.Values()); got != i+1 {
			t.Fatalf("at %d, %d values are committed, want %d", now, got, i+1)
		}
	}
}

package operators_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// ledger is a sink whose commits fail as often as it is told to.
type ledger struct {
	connectors.Sink[string]
	failures int
	tries    int
}

func (l *ledger) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	c, err := l.Sink.Committer(ctx)
	return &ledgerCommitter{c, l}, err
}

type ledgerCommitter struct {
	connectors.Committer
	l *ledger
}

var errNotNow = errors.New("not now")

func (c *ledgerCommitter) Commit(ctx context.Context, committables [][]byte) error {
	c.l.tries++
	if c.l.failures > 0 {
		c.l.failures--
		return errNotNow
	}
	return c.Committer.Commit(ctx, committables)
}

func TestSinkVerify(t *testing.T) {
	var collector *memory.Collector[string]
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator { return operators.NewSink[string](collector) },
		External: func() func() []string {
			collector = memory.Collect[string]()
			return collector.Values
		},
		Script: ot.Script(
			ot.Records(0, 1, "a", "b", "c"), ot.Watermark(0, 5), ot.Record(0, "d", 6), ot.Clock(9), ot.Records(0, 7, "e", "f", "g"),
		),
	})
	if want := []string{"a", "b", "c", "d", "e", "f", "g"}; !slices.Equal(recordsOf(got[0]), want) {
		t.Errorf("committed %q, want %q", got[0], want)
	}
}

// A commit that fails is tried again after a pause that grows, later ones wait for it, and the job fails in the end.
func TestSinkRetries(t *testing.T) {
	collector := memory.Collect[string]()
	l := &ledger{Sink: collector, failures: 3}
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return operators.NewSink[string](l) }})
	ot.Push(h, 0, "a", 1)
	h.Complete(h.Snapshot())
	ot.Push(h, 0, "b", 2)
	h.Complete(h.Snapshot())
	var tries []int
	for _, now := range []flow.Time{0, 49, 50, 149, 150, 349, 350} { // pauses of 50, 100 and 200 ms
		h.Clock(now)
		tries = append(tries, l.tries)
	}
	if want := []int{1, 1, 2, 2, 3, 3, 5}; !slices.Equal(tries, want) {
		t.Errorf("tried %v times, want %v", tries, want)
	}
	if got := collector.Values(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("committed %q", got)
	}
	l.failures, l.tries = 1000, 0
	ot.Push(h, 0, "c", 3)
	err := h.Fails(func() {
		h.Complete(h.Snapshot())
		for range 100 {
			h.Clock(h.Now() + 5000)
		}
	})
	if !errors.Is(err, errNotNow) || l.tries != 12 {
		t.Errorf("failed after %d tries with %v", l.tries, err)
	}
}

// After the end of the input commits go on, and the subtask is not closed before they are done.
func TestSinkCommitsBehindTheEnd(t *testing.T) {
	collector := memory.Collect[string]()
	l := &ledger{Sink: collector, failures: 1}
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return operators.NewSink[string](l) }})
	ot.Push(h, 0, "a", 1)
	h.End()
	h.Complete(h.Final())
	if h.Settled() {
		t.Error("closed with a commit under way")
	}
	h.Clock(50)
	if !h.Settled() || len(collector.Values()) != 1 {
		t.Errorf("closed: %v, committed %q", h.Settled(), collector.Values())
	}
}

// recovering is a sink that never commits, and notes what its last Recover was told to leave alone.
type recovering struct {
	connectors.Sink[string]
	spared map[string]bool
}

func (r *recovering) Committer(connectors.WriterContext) (connectors.Committer, error) { return r, nil }
func (r *recovering) Commit(context.Context, [][]byte) error                           { return errNotNow }
func (r *recovering) Close() error                                                     { return nil }

func (r *recovering) Recover(_ context.Context, from connectors.Recovery) error {
	r.spared = map[string]bool{}
	for _, c := range from.Committables {
		r.spared[string(c)] = true
	}
	return nil
}

// A rescale deals pending work out. Until that is committed, all subtasks must know it, also after restores at the same parallelism.
func TestSinkSparesInheritedWork(t *testing.T) {
	sink := &recovering{Sink: memory.Collect[string]()}
	setup := ot.Setup{New: func() operators.Operator { return operators.NewSink[string](sink) }}
	h := ot.Open(t, setup)
	for _, v := range []string{"a", "b"} {
		ot.Push(h, 0, v, 1)
		setup.Restore, setup.Parallelism = []*ot.Snapshot{h.Snapshot()}, 2
	}
	for restore := range 3 {
		var next []*ot.Snapshot
		for setup.Subtask = range 2 {
			if next = append(next, ot.Open(t, setup).Snapshot()); len(sink.spared) != 2 {
				t.Errorf("restore %d: subtask %d spares %d of 2 committables", restore, setup.Subtask, len(sink.spared))
			}
		}
		setup.Restore, setup.Kept = next, true
	}
}

// deferring is a sink that holds its records back until the time 100.
type deferring struct {
	connectors.Sink[string]
	flushes int
}

type deferringWriter struct {
	connectors.Writer[string]
	sink *deferring
}

func (d *deferring) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[string], error) {
	w, err := d.Sink.Writer(ctx, states)
	return connectors.WrappedWriter[string]{Writer: deferringWriter{w, d}}, err
}

func (w deferringWriter) Flush() error { w.sink.flushes++; return nil }

func (w deferringWriter) FlushDue() flow.Time {
	if w.sink.flushes > 1 {
		return flow.MaxTime
	}
	return 100
}

func TestSinkFlushesWhenDue(t *testing.T) {
	sink := &deferring{Sink: memory.Collect[string]()}
	op := operators.NewSink[string](sink)
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return op }})
	op.Flush()
	var flushes []int
	for _, now := range []flow.Time{99, 100, 200} {
		h.Clock(now)
		flushes = append(flushes, sink.flushes)
	}
	if !slices.Equal(flushes, []int{1, 2, 2}) {
		t.Error(flushes)
	}
}

package operators_test

import (
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

func wantDelivery(t *testing.T, h *ot.Harness, when string, want operators.DeliveryReading) {
	t.Helper()
	if got := h.Counters().Delivery.Read(); got != want {
		t.Errorf("%s: %+v, want %+v", when, got, want)
	}
}

func ledgerSetup(l *ledger, start flow.Time) ot.Setup {
	return ot.Setup{New: func() operators.Operator { return operators.NewSink[string](l) }, Start: start, CheckpointInterval: time.Second}
}

func TestSinkReportsUncommittedRecords(t *testing.T) {
	l := &ledger{Sink: memory.Collect[string]()}
	h := ot.Open(t, ledgerSetup(l, 1000))
	h.Complete(h.Snapshot())
	wantDelivery(t, h, "idle", operators.DeliveryReading{})
	ot.Push(h, 0, "a", 1)
	h.Clock(2000)
	ot.Push(h, 0, "b", 2)
	wantDelivery(t, h, "before the barrier", operators.DeliveryReading{Oldest: 1000})
	l.failures = 1
	h.Complete(h.Snapshot())
	h.Clock(2010)
	ot.Push(h, 0, "c", 3)
	wantDelivery(t, h, "after a refusal", operators.DeliveryReading{Oldest: 1000, Due: 2000, Error: "not now"})
	h.Clock(3000)
	wantDelivery(t, h, "after the retry", operators.DeliveryReading{Oldest: 2010})
	h.Complete(h.Snapshot())
	wantDelivery(t, h, "at the end", operators.DeliveryReading{})
}

func TestSinkKeepsAgesAcrossRestarts(t *testing.T) {
	l := &ledger{Sink: memory.Collect[string](), failures: 1000}
	h := ot.Open(t, ledgerSetup(l, 1000))
	ot.Push(h, 0, "a", 1)
	h.Complete(h.Snapshot())
	h.Clock(2000)
	ot.Push(h, 0, "b", 2)
	last := h.Snapshot()
	h.Close()

	elsewhere := ledgerSetup(l, 9000)
	elsewhere.Restore = []*ot.Snapshot{last}
	h = ot.Open(t, elsewhere)
	h.Flush() // the harness runs the restored commit
	if got := h.Counters().Delivery.Read(); got.Oldest != 1000 || got.Error == "" {
		t.Errorf("restored in another process: %+v", got)
	}
	l.failures = 0
	h.Clock(20_000)
	wantDelivery(t, h, "after the restored commit", operators.DeliveryReading{})

	h = ot.Open(t, ledgerSetup(l, 30_000))
	ot.Push(h, 0, "c", 3) // no checkpoint has it
	h.Close()
	again := ledgerSetup(l, 40_000)
	again.Counters = h.Counters()
	h = ot.Open(t, again)
	ot.Push(h, 0, "c", 3)
	wantDelivery(t, h, "replayed", operators.DeliveryReading{Oldest: 30_000})
	h.Complete(h.Snapshot())
	wantDelivery(t, h, "at the end", operators.DeliveryReading{})
}

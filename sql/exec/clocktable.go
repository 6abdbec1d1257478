package exec

import (
	"encoding/json"
	"strconv"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// clockStep is the resolution of a ClockTable: a minute, in milliseconds.
const clockStep = 60_000

// ClockTable is a source with one row, which has a recent minute in milliseconds since 1970. The state of its split is that value.
type ClockTable struct {
	// Differs reports whether the readers can tell two times apart. Until then the row is not replaced.
	Differs func(a, b flow.Time) bool
}

// Check implements connectors.Source.
func (ClockTable) Check() error { return nil }

// Bounded implements connectors.Source.
func (ClockTable) Bounded() bool { return false }

// Enumerator implements connectors.Source. A materialized table counts as filling until the first row is emitted.
func (ClockTable) Enumerator() (connectors.Enumerator, error) {
	initial, err := json.Marshal(cdcprogress.State{Progress: &cdcprogress.Progress{Filling: true}})
	return connectors.Fixed(connectors.Pull, []connectors.Split{{ID: "clock", State: initial, Watermark: flow.MinTime}}), err
}

// Reader implements connectors.Source.
func (t ClockTable) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	return &clockReader{ClockTable: t, clock: ctx.Clock}, nil
}

// clockReader is also the reader of the only split.
type clockReader struct {
	ClockTable
	clock    timeservice.Clock
	position []byte
	// emitted is the value of the row, and checked the last minute that was compared with it. Both begin as flow.MinTime.
	emitted, checked flow.Time
}

// Open implements connectors.Reader.
func (r *clockReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	r.position, r.emitted, r.checked = s.State, flow.MinTime, flow.MinTime
	if _, initial := cdcprogress.Of(s.State); initial {
		return r, nil
	}
	millis, err := strconv.ParseInt(string(s.State), 10, 64)
	if err != nil {
		return nil, state.ErrDamaged
	}
	r.emitted = flow.Time(millis)
	return r, nil
}

// Poll implements connectors.SplitReader. It replaces the row within one batch, so no checkpoint lacks it.
func (r *clockReader) Poll(_ int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	now := r.clock.Now() / clockStep * clockStep
	if now != r.checked && (r.emitted == flow.MinTime || r.Differs(r.emitted, now)) {
		times, ops := []int64{int64(r.emitted), int64(now)}, []operators.Op{operators.Delete, operators.Insert}
		if r.emitted == flow.MinTime {
			times, ops = times[1:], ops[1:]
		}
		emit(&column.Batch{Columns: []column.Column{{Ints: times}}, N: len(times), Ops: ops}, flow.MinTime)
		r.emitted, r.position = now, strconv.AppendInt(nil, int64(now), 10)
	}
	r.checked = now
	return connectors.Idle, now + clockStep, nil
}

// Position implements connectors.SplitReader.
func (r *clockReader) Position() []byte { return r.position }

// Close implements connectors.Reader and connectors.SplitReader.
func (r *clockReader) Close() error { return nil }

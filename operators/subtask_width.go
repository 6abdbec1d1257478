package operators

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/heapsize"
)

const (
	// subtaskBytes is the most bytes in flight to a subtask, unless it has so many lanes that laneBytes each is more.
	subtaskBytes, laneBytes = 32 << 20, 4 << 20
	// limitShare lowers subtaskBytes in a small process, to this part of its memory limit.
	limitShare = 16
	// One frame in widthEvery is measured, by widthSamples of its rows. A width is remembered for widthTurns to twice as many.
	widthEvery, widthSamples, widthTurns = 32, 8, 4 * widthEvery
)

// widthMeter keeps the largest recent size of a row, so that debloating can bound data in bytes as well as in time.
type widthMeter struct {
	now, before   int64 // bytes, in this period and the previous one
	frames, turns int
	most          int64 // bytes in flight; 0 until it is needed
	meter         *heapsize.Meter
}

// frame samples a frame with so many rows. The first frames, which are small, are all measured.
func (w *widthMeter) frame(f *flow.Frame, rows int) {
	if rows == 0 {
		return
	}
	if w.frames++; w.frames > widthSamples && w.frames%widthEvery != 0 {
		return
	}
	if w.meter == nil {
		rules := heapRules
		rules.Samples, rules.Used = widthSamples, true
		w.meter = heapsize.NewMeter(rules)
	}
	w.now = max(w.now, w.meter.Of(f.Element)/int64(rows))
	w.meter.Reset()
}

// turn ends a turn with input.
func (w *widthMeter) turn() {
	if w.turns++; w.turns%widthTurns == 0 {
		w.before, w.now = w.now, 0
	}
}

// rows is how many rows fit into the bytes of a subtask with so many lanes.
func (w *widthMeter) rows(lanes int) float64 {
	width := max(w.now, w.before)
	if width == 0 {
		return math.MaxInt32
	}
	if w.most == 0 {
		w.most = min(subtaskBytes, heapgoal.Most()/limitShare)
	}
	return float64(max(w.most, laneBytes*int64(lanes))) / float64(width)
}

// NoteRowBytes tells the subtask about how large the rows are that the operator makes of one input row each. If they are
// wide, later input arrives in smaller batches. It costs a comparison, and has no effect without buffer debloating.
func (c *Context) NoteRowBytes(bytes int) {
	if d := c.debloat; d != nil {
		d.width.now = max(d.width.now, int64(bytes))
	}
}

// textBundle is a Bundle that can estimate the size of its rows cheaply.
type textBundle interface {
	Bundle
	TextBytesPerRow() int
}

// noteInput tells state with a memory budget about the bytes of a frame that was consumed.
func (t *TaskRunner) noteInput(f *flow.Frame) {
	if !t.state.budgeted() || t.rows == 0 {
		return
	}
	var sampled, bytes int64
	if d := t.debloat; d != nil {
		sampled = int64(t.rows) * max(d.width.now, d.width.before)
	}
	if b, ok := f.Element.(flow.Batch); ok && t.bundles[t.lanes[f.Lane]] {
		for i := range b.Len() {
			if text, ok := recordAt(b, i).(textBundle); ok {
				bytes += int64(text.TextBytesPerRow() * text.RowCount())
			}
		}
	}
	t.state.noteInput(max(sampled, bytes))
}

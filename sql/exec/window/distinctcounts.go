package window

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// distinctCounts computes the COUNT(DISTINCT) calls of a HOP or CUMULATE in event time, without a set of values in each
// pane.
//
// A window is identified by its end, and a span is a range of such ends. A row adds its value to the span of the
// windows that contain the row. For each call, a key has a coverage (aggregate.Coverage), which keeps the spans of each
// value, and returns the number of values in a window when that is closed.
type distinctCounts struct {
	specs  []opspec.Aggregate
	names  []int64                    // hashes of the specs' names, by which a changed query identifies restored coverages
	inputs []*aggregate.CoverageInput // for each call, adds a batch of its arguments to coverages
	pages  countPages

	// Scratch memory for the current batch. The first three have an element for each row that is counted.
	targets []*aggregate.Coverage
	spans   []aggregate.Span
	rows    []int32
	args    []*column.Column
}

// countsMarker replaces the number of panes in the encoded state of a key that has coverages. The coverages follow it,
// and then the number of panes.
const countsMarker = -1

// droppedName is stored for a coverage that the query no longer has, and whose tree has yet to be dropped.
const droppedName = 0

func newDistinctCounts(spec *opspec.PaneSpec) distinctCounts {
	c := distinctCounts{specs: spec.Counts}
	for _, s := range spec.Counts {
		args := make([]types.Type, len(s.Args))
		for i, at := range s.Args {
			args[i] = spec.Types[at]
		}
		c.names = append(c.names, int64(flow.HashString(s.Name)))
		c.inputs = append(c.inputs, aggregate.NewCoverageInput(args))
	}
	return c
}

// coverages returns the coverages of a key, and creates them if necessary.
func (c *distinctCounts) coverages(v *keyPanes) []aggregate.Coverage {
	if v.counts == nil && len(c.specs) > 0 {
		v.counts = make([]aggregate.Coverage, len(c.specs))
	}
	return v.counts
}

// countDistinct adds the rows of the current batch that are not late to their keys' coverages. The state for rows[i] is
// values[o.batchKeys.KeyOfRow[i]]. times is the batch's time column.
func (o *paneAggregate) countDistinct(values []*keyPanes, rows []int32, times []int64) {
	c := &o.counts
	if len(c.specs) == 0 {
		return
	}
	for k, v := range values {
		c.pages.attach(o.batchKeys.Keys[k], v)
	}
	o.addToCoverages(values, rows, times)
	for k, v := range values {
		c.pages.detach(o.batchKeys.Keys[k], v, int(o.batchKeys.Counts[k]))
	}
}

func (o *paneAggregate) addToCoverages(values []*keyPanes, rows []int32, times []int64) {
	c, w, b := &o.counts, o.window, o.input
	for n, s := range c.specs {
		c.targets = c.targets[:0]
		c.spans = c.spans[:0]
		c.rows = c.rows[:0]
		c.args = c.args[:0]
		var span aggregate.Span
		var late bool
		for i, r := range rows {
			if s.Filter >= 0 && (b.Columns[s.Filter].Null(int(r)) || b.Columns[s.Filter].Ints[r]&1 == 0) {
				continue // the call has a FILTER clause, which is NULL or FALSE for this row
			}
			ms := times[r] / microsPerMilli
			// Rows of one pane share a span, which starts at the end of that pane. Compute it only when the pane changes.
			if span == (aggregate.Span{}) || ms < span.From-w.Step || ms >= span.From {
				span = o.windowsOf(ms)
				late = w.LastTime(span.To-w.Step) <= o.fired // even the last window of the span has ended
			}
			if !late {
				c.targets = append(c.targets, &c.coverages(values[o.batchKeys.KeyOfRow[i]])[n])
				c.spans = append(c.spans, span)
				c.rows = append(c.rows, r)
			}
		}
		for _, at := range s.Args {
			c.args = append(c.args, &b.Columns[at])
		}
		c.inputs[n].Add(c.targets, c.spans, c.args, c.rows)
		clear(c.targets)
	}
}

// windowsOf returns the span of the windows that contain the local time ms. From is the end of the first, and To is one
// step after the end of the last.
func (o *paneAggregate) windowsOf(ms int64) aggregate.Span {
	w := o.window
	start := w.Floor(ms, w.Step)
	if w.Kind == opspec.Cumulate {
		return aggregate.Span{From: start + w.Step, To: w.Floor(ms, w.Size) + w.Size + w.Step}
	}
	return aggregate.Span{From: start + w.Step, To: start + w.Size + w.Step}
}

// closeWindow appends to numbers a key's distinct counts for the window with the given end.
func (c *distinctCounts) closeWindow(numbers []int64, v *keyPanes, end int64) []int64 {
	for i := range c.coverages(v)[:len(c.specs)] {
		numbers = append(numbers, v.counts[i].Close(end))
	}
	return numbers
}

// encode appends the coverages of a key, if it has any.
func (c *distinctCounts) encode(buf []byte, v *keyPanes) []byte {
	if len(v.counts) == 0 {
		return buf
	}
	buf = rowdata.AppendInt(rowdata.AppendInt(buf, countsMarker), int64(len(v.counts)))
	for i := range v.counts {
		name := int64(droppedName)
		if i < len(c.names) {
			name = c.names[i]
		}
		buf = v.counts[i].Append(rowdata.AppendInt(buf, name))
	}
	return buf
}

// decode reads what encode has written. New coverages start empty. It drops those that the query no longer has, unless they have a tree.
func (c *distinctCounts) decode(d *rowdata.Decoder, v *keyPanes) {
	if !readMarker(d, countsMarker) {
		return
	}
	restored := make([]bool, len(c.specs))
	for range d.Count() {
		var coverage aggregate.Coverage
		name := d.Int()
		rest, err := coverage.Read(d.Buf)
		d.Buf = rest
		if err != nil {
			d.Damaged = true
			return
		}
		i := 0
		for i < len(c.names) && (c.names[i] != name || restored[i]) { // two may have the same name
			i++
		}
		if i < len(c.names) {
			c.coverages(v)[i], restored[i] = coverage, true
		} else if _, paged := coverage.TreeNumber(); paged {
			v.counts = append(c.coverages(v), coverage)
		}
	}
}

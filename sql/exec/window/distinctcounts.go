package window

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// distinctCounts computes PaneSpec.Counts. A key has an aggregate.Coverage for each of them, beside its panes.
type distinctCounts struct {
	specs  []opspec.Aggregate
	names  []int64 // hashes of the specs' names, by which a changed query finds its coverages
	inputs []*aggregate.CoverageInput

	// Of the current batch.
	to    []*aggregate.Coverage
	spans []aggregate.Span
	rows  []int32
	args  []*column.Column
}

// countsMarker stands in place of the number of panes in the stored value of a key that has coverages. They and that number follow.
const countsMarker = -1

func newDistinctCounts(spec *opspec.PaneSpec) distinctCounts {
	c := distinctCounts{specs: spec.Counts}
	for _, s := range spec.Counts {
		args := make([]types.Type, len(s.Args))
		for i, at := range s.Args {
			args[i] = spec.Types[at]
		}
		c.names, c.inputs = append(c.names, int64(flow.HashString(s.Name))), append(c.inputs, aggregate.NewCoverageInput(args))
	}
	return c
}

// of returns the coverages of a key.
func (c *distinctCounts) of(v *keyPanes) []aggregate.Coverage {
	if v.counts == nil && len(c.specs) > 0 {
		v.counts = make([]aggregate.Coverage, len(c.specs))
	}
	return v.counts
}

// count adds the rows of the current batch that are not late. Row rows[i] is of the key values[o.found.place[i]].
func (o *paneAggregate) count(values []*keyPanes, rows []int32, times []int64) {
	c, w, b := &o.counts, o.window, o.input
	for n, s := range c.specs {
		c.to, c.spans, c.rows, c.args = c.to[:0], c.spans[:0], c.rows[:0], c.args[:0]
		var span aggregate.Span
		var late bool
		for i, r := range rows {
			if s.Filter >= 0 && (b.Columns[s.Filter].Null(int(r)) || b.Columns[s.Filter].Ints[r]&1 == 0) {
				continue
			}
			if ms := times[r] / 1000; span == (aggregate.Span{}) || ms < span.From-w.Step || ms >= span.From {
				span = o.windowsOf(ms)
				late = w.LastTime(span.To-w.Step) <= o.fired
			}
			if !late {
				c.to, c.spans, c.rows = append(c.to, &c.of(values[o.batchKeys.KeyOfRow[i]])[n]), append(c.spans, span), append(c.rows, r)
			}
		}
		for _, at := range s.Args {
			c.args = append(c.args, &b.Columns[at])
		}
		c.inputs[n].Add(c.to, c.spans, c.args, c.rows)
		clear(c.to)
	}
}

// windowsOf returns the windows that have a time.
func (o *paneAggregate) windowsOf(ms int64) aggregate.Span {
	w := o.window
	start := w.Floor(ms, w.Step)
	if w.Kind == opspec.Cumulate {
		return aggregate.Span{From: start + w.Step, To: w.Floor(ms, w.Size) + w.Size + w.Step}
	}
	return aggregate.Span{From: start + w.Step, To: start + w.Size + w.Step}
}

// close appends the counts of a key's window with an end.
func (c *distinctCounts) close(numbers []int64, v *keyPanes, end int64) []int64 {
	for i := range c.of(v) {
		numbers = append(numbers, v.counts[i].Close(end))
	}
	return numbers
}

// append writes the coverages of a key, if it has any.
func (c *distinctCounts) append(buf []byte, v *keyPanes) []byte {
	if len(v.counts) == 0 {
		return buf
	}
	buf = rowdata.AppendInt(rowdata.AppendInt(buf, countsMarker), int64(len(v.counts)))
	for i := range v.counts {
		buf = v.counts[i].Append(rowdata.AppendInt(buf, c.names[i]))
	}
	return buf
}

// read reads what append has written. It drops the coverages that the query no longer has; its new ones start empty.
func (c *distinctCounts) read(d *rowdata.Decoder, v *keyPanes) {
	if ahead := *d; ahead.Int() != countsMarker {
		return
	}
	d.Int()
	taken := make([]bool, len(c.specs))
	for range d.Count() {
		var one aggregate.Coverage
		name := d.Int()
		rest, err := one.Read(d.Buf)
		d.Buf = rest
		if err != nil {
			d.Damaged = true
			return
		}
		for i := range c.names {
			if c.names[i] == name && !taken[i] { // two may have the same name
				c.of(v)[i], taken[i] = one, true
				break
			}
		}
	}
}

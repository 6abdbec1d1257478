package multijoin

import (
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file continues the trace of a row with its first result. Any subtask may emit that, so all of them hold the trace, and look for
// the row's bytes in their complete tuples. The news of a trace travels no later than the first tuple with its row. A subtask that finds
// a result tells the others to forget the trace.

// While a trace waits, each result is checked. So a subtask gives up that of an inserted row after matchPatience milliseconds, or after
// maxTracedInsertions newer ones.
const matchPatience, maxTracedInsertions = 5 * 60_000, 1024

// tracedInsertion is a traced row of this subtask's input, which may have had its result.
type tracedInsertion struct {
	traceNews
	at flow.Time
}

// traces are the traced rows that wait for a result.
type traces struct {
	operators.Links[tracedChange, flow.SpanID]
	next func(b *column.Batch)
	// retractions are those of this subtask's input. The first inRound of them are in the current round, and have no result after it.
	retractions []traceNews
	inRound     int
	insertions  []tracedInsertion
	// waiting counts the traces of each input, so that the rows of the others need no check. It includes those that Links have evicted.
	waiting []int
}

func (t *traces) count(input, change int) {
	for len(t.waiting) <= input {
		t.waiting = append(t.waiting, 0)
	}
	t.waiting[input] += change
}

// tracedChange identifies a traced row. Its results have the same sign.
type tracedChange struct {
	row   string
	input int
	sign  sign
}

// hash reads only both ends of the row, because it is computed for each row of each result while a trace waits.
func (c tracedChange) hash() uint64 {
	const word = 8
	h := uint64(c.input)
	if n := len(c.row); n >= word {
		return h + 31*binary.LittleEndian.Uint64([]byte(c.row[:word])) + binary.BigEndian.Uint64([]byte(c.row[n-word:][:word]))
	}
	for i := range len(c.row) {
		h = h<<8 | uint64(c.row[i])
	}
	return h
}

// traceNews tells another subtask to hold a trace, or to forget it.
type traceNews struct {
	tracedChange
	from   flow.Trace
	forget bool
}

// candidate says that a row of the output batch may be the result of a traced row.
type candidate struct {
	tracedChange
	at int32
}

// Trace implements operators.Traceable.
func (o *operator) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	b, in := v.(*column.Batch), o.inputs[input]
	i, first := exec.TracedRow(b), int(rowdata.RowsOf(b)[0])
	c := tracedChange{string(in.format.encode(nil, b, i)), input, insertion}
	if b.Op(i).Retracts() {
		c.sign = retraction
	}
	switch {
	case hasNull(c.row, in.required):
		t.Explain(flow.Filtered, exec.NullJoinKey)
	case i != first && !o.rewrites && c.row == string(in.format.encode(nil, b, first)):
		t.Explain(flow.Consumed, "the update changes no column that the join reads")
	default:
		news := traceNews{tracedChange: c, from: o.traces.KeepHashed(t, c, c.hash(), t.SpanID(), exec.WaitsForMatch)}
		o.traces.count(input, 1)
		o.tellPeers(news)
		if c.sign == retraction {
			o.traces.retractions = append(o.traces.retractions, news)
		} else {
			o.traces.insertions = append(o.traces.insertions, tracedInsertion{news, o.ctx.Clock.Now()})
		}
	}
}

func (o *operator) tellPeers(news traceNews) {
	for i := range o.peers {
		if m := &o.peers[i].next; i != o.ctx.Subtask {
			m.traces = append(m.traces, news)
		}
	}
}

func (n traceNews) isOf(span flow.SpanID) bool { return span == n.from.Span }

func (o *operator) applyTraceNews(all []traceNews) {
	for _, n := range all {
		if n.forget {
			o.traces.count(n.input, -len(o.traces.Take(n.tracedChange, n.isOf)))
		} else {
			o.traces.count(n.input, 1)
			o.traces.Share(o.ctx, n.from, n.tracedChange, n.hash(), n.from.Span, exec.WaitsForMatch)
		}
	}
}

// takeTraces is Links.Take for all subtasks.
func (o *operator) takeTraces(c tracedChange, part func(flow.SpanID) bool) []flow.Trace {
	all := o.traces.Take(c, part)
	o.traces.count(c.input, -len(all))
	for _, from := range all {
		o.tellPeers(traceNews{c, from, true})
	}
	return all
}

// noteCandidates is called before a complete tuple is added to the output batch.
func (o *operator) noteCandidates(p *path, s sign, tuple []string) {
	for input, waiting := range o.traces.waiting {
		if slot := p.slots[input]; waiting > 0 && slot >= 0 {
			if c := (tracedChange{tuple[slot], input, s}); o.traces.MayHave(c.hash()) {
				o.result.candidates = append(o.result.candidates, candidate{c, int32(o.result.all.N)})
			}
		}
	}
}

// emitResults emits the output batch, with the first result of each traced row by itself.
func (o *operator) emitResults(b *column.Batch) {
	candidates := o.result.candidates
	if len(candidates) == 0 {
		o.traces.next(b)
		return
	}
	done := 0
	emitUpTo := func(n int) {
		if done < n {
			o.traces.next(b.Cut(done, n).(*column.Batch))
			done = n
		}
	}
	var from []flow.Trace
	for i, c := range candidates {
		k, passed := slices.BinarySearch(rowdata.RowsOf(b), c.at)
		if passed {
			from = append(from, o.takeTraces(c.tracedChange, nil)...)
		}
		if from != nil && (i+1 == len(candidates) || candidates[i+1].at != c.at) {
			emitUpTo(k)
			o.traces.Resume(from, "result", "", func() { emitUpTo(k + 1) })
			from = nil
		}
	}
	emitUpTo(b.RowCount())
}

// endTraces ends the traces of the round's retractions that had no result, and those of old insertions.
func (o *operator) endTraces() {
	t := &o.traces
	for _, n := range t.retractions[:t.inRound] {
		t.Resume(o.takeTraces(n.tracedChange, n.isOf), "no result", "", func() { o.ctx.Explain(flow.Stored, exec.RetractedUnmatched) })
	}
	t.retractions, t.inRound = t.retractions[t.inRound:], 0
	for len(t.insertions) > maxTracedInsertions || len(t.insertions) > 0 && o.ctx.Clock.Now()-t.insertions[0].at > matchPatience {
		n := t.insertions[0]
		t.insertions[0], t.insertions = tracedInsertion{}, t.insertions[1:]
		t.Resume(o.takeTraces(n.tracedChange, n.isOf), "no result", "", func() { o.ctx.Explain(flow.Stored, "stored, without a match so far") })
	}
}

func appendTraceNews(buf []byte, all []traceNews) []byte {
	buf = appendInts(buf, int64(len(all)))
	for _, n := range all {
		buf = rowdata.AppendText(rowdata.AppendText(buf, n.row), n.from.TraceParent())
		buf = appendInts(buf, int64(n.input), int64(n.sign), n.from.Sent, bit(n.forget))
	}
	return buf
}

func readTraceNews(d *rowdata.Decoder) (all []traceNews) {
	for left := d.Count(); left > 0 && !d.Damaged; left-- {
		var n traceNews
		n.row = string(d.Bytes())
		n.from, _ = flow.ParseTraceParent(string(d.Bytes()))
		n.input, n.sign, n.from.Sent, n.forget = int(d.Int()), sign(d.Int()), d.Int(), d.Int() != 0
		all = append(all, n)
	}
	return all
}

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

// This file continues the trace of an input row with the first result that contains the row.
//
// The subtask that receives the row need not be the one that emits that result, and tuples carry no trace. So every
// subtask holds the trace, and recognizes the row by its bytes:
//
//   - Trace holds the trace in this subtask, and sends a traceNews to all others. The news is part of the next message
//     of the round, so it arrives no later than the first tuple with the row.
//   - noteCandidates marks each complete tuple, which is a row of the output batch, that may contain a traced row.
//   - emitResults checks those candidates, and continues the trace with the first that passes the join's condition. It
//     tells the other subtasks to forget the trace.
//   - endTraces ends the traces that have had no result. Only the subtask that has received the row does that.

// An inserted row may find its match much later, but each result costs a check while any trace waits. So a subtask ends
// the trace of an inserted row after matchPatience milliseconds, or after maxTracedInsertions newer ones.
const matchPatience, maxTracedInsertions = 5 * 60_000, 1024

// tracedInsertion is a traced row that this subtask has received as an insertion, with the processing time of its
// arrival. It stays listed until endTraces gives it up, even if it has had its result.
type tracedInsertion struct {
	traceNews
	at flow.Time
}

// traces are the traced rows that wait for a result. Links holds those of all subtasks. Its value is the span that has
// kept the row, which tells the traces of equal rows apart.
type traces struct {
	operators.Links[tracedChange, flow.SpanID]
	// next passes a batch of results to the next operator.
	next func(b *column.Batch)
	// retractions and insertions are the traced rows that this subtask has received itself, oldest first. The first
	// inRound retractions are in the current round, and can have no result after it.
	retractions []traceNews
	inRound     int
	insertions  []tracedInsertion
	// waiting counts the held traces of each input, so that the rows of inputs without any need no check. It may be too
	// high, because it still counts the traces that Links has evicted.
	waiting []int
}

// count adds change to the number of held traces of an input.
func (t *traces) count(input, change int) {
	for len(t.waiting) <= input {
		t.waiting = append(t.waiting, 0)
	}
	t.waiting[input] += change
}

// tracedChange identifies a traced row by its encoded bytes, its input and its sign. Only a result with the same sign
// continues its trace: an insertion for an inserted row, and a retraction for a retracted one.
type tracedChange struct {
	row   string
	input int
	sign  sign
}

// hash is for Links.MayHave. It reads only the first and last 8 bytes of the row, because it is computed for each row
// of each result while a trace waits. A collision only adds a candidate.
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

// candidate says that row number at of the output batch may be the result of a traced row. Only the hash has been
// compared.
type candidate struct {
	tracedChange
	at int32
}

// Trace implements operators.Traceable. It holds the trace of the row in all subtasks, unless the row can have no
// result: it has a NULL in a required key, or is the second half of an update whose halves cancel each other.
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

// tellPeers adds news to the next message for each other subtask.
func (o *operator) tellPeers(news traceNews) {
	for i := range o.peers {
		if m := &o.peers[i].next; i != o.ctx.Subtask {
			m.traces = append(m.traces, news)
		}
	}
}

// isOf reports whether span has kept this trace. As an argument of Links.Take, it spares the traces of equal rows.
func (n traceNews) isOf(span flow.SpanID) bool { return span == n.from.Span }

// applyTraceNews holds or forgets the traces that a message of another subtask names.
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

// takeTraces removes and returns the traces of a row for which part is true, or all of them if part is nil. It tells
// the other subtasks to forget them too.
func (o *operator) takeTraces(c tracedChange, part func(flow.SpanID) bool) []flow.Trace {
	all := o.traces.Take(c, part)
	o.traces.count(c.input, -len(all))
	for _, from := range all {
		o.tellPeers(traceNews{c, from, true})
	}
	return all
}

// noteCandidates adds a candidate for each row of a complete tuple that may be traced. s is the sign of the result. It
// must be called before the tuple is added to the output batch, whose length is then the tuple's row number.
func (o *operator) noteCandidates(p *path, s sign, tuple []string) {
	for input, waiting := range o.traces.waiting {
		if slot := p.slots[input]; waiting > 0 && slot >= 0 {
			if c := (tracedChange{tuple[slot], input, s}); o.traces.MayHave(c.hash()) {
				o.result.candidates = append(o.result.candidates, candidate{c, int32(o.result.all.N)})
			}
		}
	}
}

// emitResults emits the output batch, in order. It cuts the batch so that the first result of a traced row is emitted
// by itself, within that row's trace. A result that contains several traced rows continues one trace, and the others
// link to it.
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
		// b selects only the rows that have passed the condition. k is the candidate's position among those.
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

// endTraces is called at the end of a round. It ends the traces of the round's retractions that have had no result, and
// those of the insertions that have waited too long. A trace that has had its result is no longer held, so it gets no
// further span.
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

// appendTraceNews encodes the news of a message, and readTraceNews decodes them.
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

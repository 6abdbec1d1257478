package matview

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// This file follows a traced row into a table, and from there into the mirrors of other jobs. For those, the header of the change log
// lists the recent traces with the hashes of their keys. Readers of earlier releases ignore that list.

// A subtask's log lists up to maxLoggedTraces, each for loggedTraceTime milliseconds after its barrier.
const maxLoggedTraces, loggedTraceTime = 128, 60_000

type loggedTrace struct {
	since  flow.CheckpointID // as in logPage
	sealed flow.Time         // 0 before its barrier
	text   string            // the key's hash, an equals sign, and the traceparent
}

func keyHashText(key []byte) string { return strconv.FormatUint(flow.HashBytes(key), 16) }

// Trace follows a traced change of a key to the checkpoint that shows it.
func (t *Tracker) Trace(tracer *operators.Tracer, key []byte) {
	l := t.log
	if l == nil {
		return
	}
	tracer.UntilCheckpoint("in the table since")
	if span := tracer.Exported(); span != (flow.Trace{}) {
		l.traces = l.traces[max(0, len(l.traces)+1-maxLoggedTraces):]
		l.traces = append(l.traces, loggedTrace{since: l.since, text: keyHashText(key) + "=" + span.TraceParent()})
	}
}

// appendTraces forgets the old traces, and encodes the others.
func (l *changeLog) appendTraces(header []byte) []byte {
	now := l.ctx.Clock.Now()
	l.traces = slices.DeleteFunc(l.traces, func(t loggedTrace) bool { return t.sealed != 0 && now-t.sealed > loggedTraceTime })
	for i, t := range l.traces {
		l.traces[i].sealed = cmp.Or(t.sealed, now)
		header = rowdata.AppendText(rowdata.AppendInt(header, int64(t.since)), t.text)
	}
	return header
}

// TracesAfter lists the traces of the changes after a position, for StoredKeys.CutTraced.
func (r *LogReader) TracesAfter(p Position) string {
	var all []string
	for d := (rowdata.Decoder{Buf: r.traces}); len(d.Buf) > 0 && !d.Damaged; {
		if since, text := d.Int(), d.Text(); since >= int64(p.Checkpoint) {
			all = append(all, text)
		}
	}
	return strings.Join(all, " ")
}

// CutTraced splits encoded changes into those of traced keys, grouped by W3C traceparent, and the rest. traces is a result of
// LogReader.TracesAfter. A key with several traces continues the newest.
func (k *StoredKeys) CutTraced(changes []byte, traces string) (traced map[string][]byte, rest []byte) {
	if traces == "" {
		return nil, changes
	}
	parents, traced := map[string]string{}, map[string][]byte{}
	for text := range strings.FieldsSeq(traces) {
		hash, parent, _ := strings.Cut(text, "=")
		parents[hash] = parent
	}
	var entry []byte
	for d := (rowdata.Decoder{Buf: changes}); len(d.Buf) > 0 && !d.Damaged; changes = d.Buf {
		before, after := readStoredRow(&d), readStoredRow(&d)
		change := changes[:len(changes)-len(d.Buf)]
		entry = appendRowEntry(entry[:0], &storedRow{row: cmp.Or(after.row, before.row)})
		k.Each(entry, func(key, _ []byte) {
			if parent := parents[keyHashText(key)]; parent != "" {
				traced[parent] = append(traced[parent], change...)
			} else {
				rest = append(rest, change...)
			}
		})
	}
	return traced, rest
}

// maxShownRows bounds the text of a bucket, in which a trace is searched.
const maxShownRows = 256

// BucketsText returns the operators.Step.Text of a mirror's source, which shows the rows of the first bucket. rowsText is the mirror's.
func BucketsText(ts []types.Type, rowsText func(v any) string) func(v any) string {
	return func(v any) string {
		const rowsColumn = 1
		b := v.(*column.Batch)
		if b.RowCount() == 0 {
			return ""
		}
		var lines []string
		out := rowdata.NewBuilder(ts, func(row *column.Batch) { lines = append(lines, rowsText(row)) })
		d := rowdata.Decoder{Buf: bytes.TrimPrefix([]byte(b.Columns[rowsColumn].Texts[rowdata.RowsOf(b)[0]]), []byte{patchMark})}
		for len(d.Buf) > 0 && len(lines) < maxShownRows {
			stored, op := readStoredRow(&d), operators.Insert
			if stored.copies == 0 {
				op = operators.Delete
			}
			out.Packed(op, stored.row)
			out.Flush()
		}
		return cmp.Or(strings.Join(lines, "\n"), "{}")
	}
}

// Trace implements operators.Traceable.
func (o *store) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	b := v.(*column.Batch)
	key := o.keyForm.Append(nil, b, o.key, exec.TracedRow(b))
	o.tracker.Trace(t, key)
	t.ShowState(func(show opstate.ShowFunc) {
		stored := cmp.Or(o.table.Find(string(key)), &storedRow{})
		show("rows", opstate.TracePacked(int(stored.copies), o.spec.Types, func(int) string { return cmp.Or(stored.row, string(key)) }))
	})
}

// OutputText implements operators.Presenter.
func (o *store) OutputText(v any) string { return o.changes.Text(v) }

// Account implements operators.Accountable.
func (*store) Account() (flow.Outcome, string) {
	return flow.Stored, "applied to the table"
}

// Account implements operators.Accountable.
func (*mirror) Account() (flow.Outcome, string) {
	return flow.Consumed, "the job has these rows of the table already"
}

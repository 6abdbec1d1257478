package nexmark

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/runner"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// scores lists the hashed columns of each SQL query: the index, then n for an integer, t for a timestamp, s for a
// string, or d for a decimal with three places. w marks the weight of the row, which is not hashed.
var scores = map[string]string{
	"q0": "0n 1n 2n 3t 4s", "q1": "0n 1n 2d 3t 4s", "q2": "0n 1n", "q3": "0s 1s 2s 3n", "q4": "0n 1n", "q5": "0n 1n", "q7": "0n 1n 2n 3t 4s",
	"q8": "0n 1s 2t", "q9": "0n 1s 2s 3n 4n 5t 6t 7n 8n 9s 10n 12n 13t", "q11": "0n 1n 2t 3t", "q12": "0n 1w",
	"q15": "0s 1n 2n 3n 4n 5n 6n 7n 8n 9n 10n 11n 12n", "q16": "0s 1s 2s 3n 4n 5n 6n 7n 8n 9n 10n 11n 12n 13n 14n",
	"q17": "0n 1s 2n 3n 4n 5n 6n 7n 8n 9n", "q18": "0n 1n 5t", "q19": "0n 2n 7n", "q20": "0n 1n 2n 3s 4s 5t 6s 7s 8s 9n 10n 11t 12t 13n 14n 15s",
	"q10": "0n 1n 2n 3t 4s 5s 6s", "q13": "0n 1n 2n 3t 4s", "q14": "0n 1n 2d 3s 4t 5s 6n",
	"q21": "0n 1n 2n 3s 4s", "q22": "0n 1n 2n 3s 4s 5s 6s", "q23": "0n 1n 3s 6s 12s 16t",
}

// timing says from when the latency of a query's rows counts, as ROWS.md defines it.
type timing struct {
	column int           // with a time
	wait   time.Duration // from that time to the event that completes the row
	// displaced rows change because of another row, whose time they lack. They count from the newest time that the sink has seen.
	displaced bool
}

// timings equal those of Flink's runner. q12 and q23 have none.
var timings = map[string]timing{
	"q0": {column: 3}, "q1": {column: 3}, "q2": {column: 2}, "q3": {column: 4}, "q4": {column: 2}, "q9": {column: 13}, "q10": {column: 3},
	"q5": {column: 2, wait: watermarkDelay}, "q7": {column: 5, wait: watermarkDelay},
	"q8": {column: 3, wait: watermarkDelay}, "q11": {column: 3, wait: watermarkDelay},
	"q13": {column: 3}, "q14": {column: 4}, "q15": {column: 13}, "q16": {column: 15}, "q17": {column: 10}, "q18": {column: 5},
	"q19": {column: 5, displaced: true}, "q20": {column: 16}, "q21": {column: 5}, "q22": {column: 7},
}

// scored is the weight and the hash of a row.
type scored struct {
	weight int64
	hash   runner.Hash
}

// rowSink hashes the rows of a query in SQL.
type rowSink struct {
	*runner.Sink[scored]
	columns []string
	timing  *timing // nil unless latencies are measured
}

// newRowSink is the sink of a query whose rows have so many columns.
func newRowSink(query string, columns int, to *outcome) (*rowSink, error) {
	sink := &rowSink{Sink: &runner.Sink[scored]{To: to.Outcome, Weigh: func(s *scored) (int64, uint64) { return s.weight, s.hash.Sum() }}}
	sink.columns = slices.Repeat([]string{"-"}, columns)
	for _, spec := range strings.Fields(scores[query]) {
		var k int
		if _, err := fmt.Sscanf(spec, "%d", &k); err != nil {
			return nil, err
		}
		sink.columns[k] = spec
	}
	if t, ok := timings[query]; ok && to.feed.Offered > 0 {
		sink.timing = &t
	}
	return sink, nil
}

// Writer implements connectors.Sink.
func (s *rowSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	w, err := s.Sink.Writer(ctx, states)
	return &rowWriter{Writer: w, sink: s}, err
}

type rowWriter struct {
	connectors.Writer[scored]
	sink *rowSink
	rows []scored
	last flow.Time // the newest time that a row has needed
}

// Write implements connectors.Writer.
func (w *rowWriter) Write(b *column.Batch, _ flow.Time) error {
	rows := b.Selected()
	w.rows = slices.Grow(w.rows[:0], len(rows))[:len(rows)]
	for n, i := range rows {
		w.rows[n] = scored{b.Op(int(i)).Weight(), runner.NewHash()}
	}
	for k, spec := range w.sink.columns {
		score(w.rows, spec[len(spec)-1], &b.Columns[k], rows)
	}
	for n, i := range rows {
		needs := runner.Start // which is in the warm-up, so that the row has no latency
		if w.sink.timing != nil {
			needs = w.needs(b, i)
		}
		if err := w.Writer.Write(&w.rows[n], needs); err != nil {
			return err
		}
	}
	return nil
}

// needs is the time of the newest event that a row needs.
func (w *rowWriter) needs(b *column.Batch, row int32) flow.Time {
	t := w.sink.timing
	needs := flow.Time(b.Columns[t.column].Ints[row]/1000 + t.wait.Milliseconds())
	if w.last = max(w.last, needs); t.displaced {
		return w.last
	}
	return needs
}

// score puts a column into the scores of rows, as a letter of scores says.
func score(to []scored, letter byte, c *column.Column, rows []int32) {
	switch letter {
	case 's':
		for n, i := range rows {
			to[n].hash = to[n].hash.Text(c.Texts[i])
		}
	case 't':
		for n, i := range rows {
			to[n].hash = to[n].hash.Long(c.Ints[i] / 1000)
		}
	case 'w':
		for n, i := range rows {
			to[n].weight *= c.Ints[i]
		}
	case 'd':
		for n, i := range rows {
			to[n].hash = to[n].hash.Long(int64(types.UnpackDecimal(c.Texts[i]).Lo))
		}
	case 'n':
		for n, i := range rows {
			to[n].hash = to[n].hash.Long(c.Ints[i])
		}
	}
}

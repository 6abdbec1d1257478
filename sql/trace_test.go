package sql_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql"
	"github.com/weirstream/weir/stream"
)

// seventhRow traces row 7 of a source, and keeps a line for each span.
type seventhRow struct {
	mu    sync.Mutex // guards lines
	lines string
}

func (*seventhRow) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{Every: 7, PerSecond: 10}
}

func (*seventhRow) Wall() int64 { return 1 }

func (l *seventhRow) Report(s flow.Span) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines += fmt.Sprintf("%s: %s → %s\n", s.Name, s.In, s.Out)
}

// TestTraceOfARow: one row of a batch is followed through a window to the result that it is part of.
func TestTraceOfARow(t *testing.T) {
	type total struct{ Odd, Total int64 }
	job, log, totals := stream.NewJob("traced"), &seventhRow{}, memory.Collect[total]()
	env := sql.NewEnvironment(job)
	env.Run(`CREATE TABLE numbers (n BIGINT, ts AS TO_TIMESTAMP_LTZ(n, 0), WATERMARK FOR ts AS ts)
		WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '12')`)
	sql.Query[total](env, `SELECT MOD(n, 2) AS odd, SUM(n) AS total FROM TABLE(TUMBLE(TABLE numbers, DESCRIPTOR(ts), INTERVAL '5' SECOND))
		GROUP BY MOD(n, 2), window_start, window_end`).To(totals)
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, Tracing: log}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`:  → {"n":7,"ts":"1970-01-01 00:00:07.000"}` + "\n", `sink: {"Odd":1,"Total":21}`, "sink: ", "sink, visible"} {
		if strings.Count(log.lines, want) != 1 {
			t.Errorf("%q is not once in\n%s", want, log.lines)
		}
	}
	if got := totals.Values(); len(got) != 6 {
		t.Errorf("results: %v", got)
	}
}

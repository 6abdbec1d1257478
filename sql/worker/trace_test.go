package worker_test

import (
	"io"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
)

// traceEnds traces all rows, and keeps the notes of their last spans.
type traceEnds struct {
	mu    sync.Mutex // guards notes
	notes []string
}

func (*traceEnds) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{Every: 1, PerSecond: 10}
}

func (*traceEnds) Wall() int64 { return 1 }

func (e *traceEnds) Report(s flow.Span) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if s.Children == 0 {
		e.notes = append(e.notes, strings.ToLower(s.Note))
	}
}

func TestTracesPassWorkers(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT n, twice(s) FROM t":                "written|written|written|written",
		"SELECT n, s FROM t WHERE twice(s) = 'aa'": "filtered by twice(cast(s as string)) = 'aa'|written|written|written",
		"SELECT total(n), s FROM t WHERE s = 'a' GROUP BY s": "filtered by s = 'a'|" +
			"merged into its group, whose result has not changed|written|written",
	} {
		ends := &traceEnds{}
		config := session.Config{Store: catalog.NewMemory(), Engine: &engine{tracing: ends}, Out: io.Discard}
		err := session.New(config).Run(t.Context(), prelude+query)
		slices.Sort(ends.notes)
		if got := strings.Join(ends.notes, "|"); got != want || err != nil {
			t.Errorf("%s\ngot  %s, %v\nwant %s", query, got, err, want)
		}
	}
}

package sqlengine

import (
	"sync"
	"testing"

	_ "github.com/weirstream/weir/connectors/builtin"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

// TestManyQueries: sessions that share an engine run queries at once, and what has ended is forgotten after a while.
func TestManyQueries(t *testing.T) {
	var l Local
	ids := make(chan string, 2*maxEnded)
	var sessions sync.WaitGroup
	for range 4 {
		sessions.Go(func() {
			for range maxEnded / 2 {
				job := stream.NewJob("query")
				stream.From(job, generator.New(1, func(n int64, v *int64) flow.Time { return 0 }), stream.NoWatermarks[int64]()).To(memory.Collect[int64]())
				x, err := l.Start(t.Context(), sql.Job{Name: "query", Query: true, Graph: job, Settings: sql.Settings{}})
				if err != nil {
					t.Error(err)
					return
				}
				if err := x.Wait(t.Context()); err != nil {
					t.Error(err)
				}
				ids <- x.ID()
			}
		})
	}
	sessions.Wait()
	close(ids)
	seen := map[string]bool{}
	for id := range ids {
		seen[id] = true
	}
	jobs, err := l.Jobs(t.Context())
	if len(seen) != 2*maxEnded || err != nil || len(jobs) < maxEnded || len(jobs) > maxEnded+4 {
		t.Errorf("%d ids of %d jobs; %d jobs are remembered, %v", len(seen), 2*maxEnded, len(jobs), err)
	}
}

package actors

import (
	"testing"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/timeservice"
)

func TestWhichJobsRunInBursts(t *testing.T) {
	env := &Env{Workers: NewWorkers(timeservice.Wall{})}
	for name, c := range map[string]struct {
		budget time.Duration
		graph  *jobgraph.JobGraph
		want   bool
	}{
		"the default":    {DefaultBufferTimeout, &jobgraph.JobGraph{}, true},
		"no budget":      {0, &jobgraph.JobGraph{}, false},
		"a small budget": {20 * time.Millisecond, &jobgraph.JobGraph{}, false},
		"bounded":        {DefaultBufferTimeout, &jobgraph.JobGraph{Bounded: true}, false},
		"a jar":          {DefaultBufferTimeout, &jobgraph.JobGraph{Coordination: &jobgraph.Coordination{}}, false},
	} {
		s := &subtask{env: env, graph: c.graph, outbox: &Outbox{}, stats: &SubtaskStats{}, waves: waves{period: wavePeriod(c.budget)}}
		if _, got := s.dispatcher(0).(*burstDispatcher); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

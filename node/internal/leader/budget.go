package leader

import (
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// latencyBudget returns how long a job may delay records to form larger batches. The budget is larger if the job's results become visible
// only at checkpoints anyway. A user's program never gets the larger budget, because its functions may have side effects.
func latencyBudget(set *settings.Settings, s *Submission, name string, graph *jobgraph.JobGraph) (time.Duration, error) {
	switch {
	case s.Program != "":
	case s.Job.Name == registry.SQL:
		return sqlBudget(set, name, graph)
	case s.Job.Name == registry.Pipeline:
		p, err := registry.ParsePipeline(name, s.Params[registry.PipelineDefinition])
		if err != nil || p.CommitsAtCheckpoints() {
			return set.BudgetAtCheckpoints(), err
		}
	}
	return set.BufferTimeout.Budget(), nil
}

// sqlBudget returns the latency budget of a SQL job with the given name.
func sqlBudget(set *settings.Settings, name string, graph *jobgraph.JobGraph) (time.Duration, error) {
	d, err := graph.Describe()
	if err != nil {
		return 0, err
	}
	if waitsForCheckpoints(name, d.Nodes, graph.Cleaners()) {
		return set.BudgetAtCheckpoints(), nil
	}
	return set.BufferTimeout.Budget(), nil
}

// waitsForCheckpoints reports whether nobody expects the results of a SQL job before its next checkpoint. transactional are the sinks that
// have uncommitted work to clean up. An operator that may have an idle timeout of its own could take a longer wait for idleness.
func waitsForCheckpoints(name string, nodes []jobgraph.NodeDescription, transactional []*jobgraph.Node) bool {
	commits := len(transactional) > 0
	for _, n := range nodes {
		switch n.Kind {
		case "WatermarkAssigner", "Process":
			return false
		case "sink":
			commits = commits && slices.ContainsFunc(transactional, func(sink *jobgraph.Node) bool { return sink.UID == n.UID })
		}
	}
	return commits || strings.HasPrefix(name, web.TableJobPrefix)
}

package sqlengine

import (
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	sql "github.com/weirstream/weir/sql/session"
)

// The keys that choose where state is kept, and what happens after a failure.
const (
	backendKey = jobconfig.StateBackend
	restartKey = jobconfig.RestartStrategy
)

// jobSettings are those of a session that a cluster takes for one job. Scripts for Flink set more: directories, and options of checkpoints that
// Weir does not have. These are unused.
func jobSettings(s sql.Settings) (own map[string]string, unused []string) {
	s = jobconfig.Normalize(s)
	own = map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		switch backend, known := jobconfig.BackendOf(s[key]); {
		case key == backendKey && known:
			own[key] = backend.NameFor(s[key])
		case jobconfig.Lookup(key).In(jobconfig.Node | jobconfig.Job):
			own[key] = s[key]
		case strings.HasPrefix(key, "execution.checkpointing.") || strings.HasPrefix(key, "restart-strategy") || strings.HasPrefix(key, "state."):
			unused = append(unused, key)
		}
	}
	return own, unused
}

// savepointOf is the savepoint that a job starts from, by the settings of Flink 2 or of Flink 1, and whether its state may be given up.
func savepointOf(s sql.Settings) (path string, allowNonRestored bool) {
	return jobconfig.Value(s, jobconfig.RestorePath), strings.EqualFold(jobconfig.Value(s, jobconfig.AllowNonRestored), "true")
}

package sqlengine

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/node/settings"
	sql "github.com/weirstream/weir/sql/session"
)

// The keys that choose where state is kept, and what happens after a failure.
const (
	backendKey = "state.backend.type"
	restartKey = "restart-strategy.type"
)

// flinkBackends has for each of Flink's backends the one of Weir that is like it.
var flinkBackends = map[string]string{"hashmap": "heap", "filesystem": "heap", "jobmanager": "heap", "rocksdb": "pebble", "forst": "pebble"}

// newerKeys are the keys of Flink 2 for those of Flink 1.
var newerKeys = map[string]string{
	"state.backend": backendKey, "restart-strategy": restartKey,
	"job.autoscaler.target.utilization": "job.autoscaler.utilization.target",
	"state.backend.incremental":         "execution.checkpointing.incremental", "state.checkpoints.num-retained": "execution.checkpointing.num-retained",

	"execution.checkpointing.unaligned":         "execution.checkpointing.unaligned.enabled",
	"execution.checkpointing.alignment-timeout": "execution.checkpointing.aligned-checkpoint-timeout",
}

// withNewerKeys is a copy of s with the keys of Flink 2. An older key stays if the newer one is set too, or if it names the class of a backend.
func withNewerKeys(s sql.Settings) sql.Settings {
	s = maps.Clone(s)
	for old, key := range newerKeys {
		if v := strings.ToLower(s[old]); v != "" && s[key] == "" && (key != backendKey || flinkBackends[v] != "") {
			s[key] = v
			delete(s, old)
		}
	}
	return s
}

// jobSettings are those of a session that a cluster takes for one job. Scripts for Flink set more: directories, and options of checkpoints that
// Weir does not have. These are unused.
func jobSettings(s sql.Settings) (own map[string]string, unused []string) {
	s = withNewerKeys(s)
	own, known := map[string]string{}, settings.Keys()
	for _, key := range slices.Sorted(maps.Keys(s)) {
		switch {
		case key == backendKey:
			own[key] = cmp.Or(flinkBackends[strings.ToLower(s[key])], s[key])
		case settings.OfJob(key) && slices.ContainsFunc(known, func(k settings.Key) bool { return k.Name == key }):
			own[key] = s[key]
		case strings.HasPrefix(key, "execution.checkpointing.") || strings.HasPrefix(key, "restart-strategy") || strings.HasPrefix(key, "state."):
			unused = append(unused, key)
		}
	}
	return own, unused
}

// savepointOf is the savepoint that a job starts from, by the settings of Flink 2 or of Flink 1, and whether its state may be given up.
func savepointOf(s sql.Settings) (path string, allowNonRestored bool) {
	setting := func(name string) string {
		return cmp.Or(s["execution.state-recovery."+name], s["execution.savepoint."+name])
	}
	return setting("path"), strings.EqualFold(setting("ignore-unclaimed-state"), "true")
}

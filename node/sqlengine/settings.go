package sqlengine

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/node/settings"
	sql "github.com/weirstream/weir/sql/session"
)

// backendKey chooses where state is kept.
const backendKey = "state.backend.type"

// flinkBackends are those of Flink's that a node has no name for, with Weir's like them.
var flinkBackends = map[string]string{"filesystem": "heap", "jobmanager": "heap", "forst": "pebble"}

// jobSettings are those of a session that a cluster takes for one job. Scripts for Flink set more: directories, and options of checkpoints that
// Weir does not have. These are unused.
func jobSettings(s sql.Settings) (own map[string]string, unused []string) {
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

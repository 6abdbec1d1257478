package sqlengine

import (
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/node/internal/localconfig"
	"github.com/weirstream/weir/node/settings"
	sql "github.com/weirstream/weir/sql/session"
)

// intervalKey is the one checkpoint setting that a local job takes.
const intervalKey = jobconfig.CheckpointInterval

// IgnoredSettings returns warnings about the settings that have no effect on a job, in this process or on a cluster.
func IgnoredSettings(j sql.Job, local bool) (warnings []string) {
	s, groups := sql.Settings(jobconfig.Normalize(j.Settings)), map[string][]string{}
	own, _ := jobSettings(s)
	known := settings.Keys()
	for _, key := range slices.Sorted(maps.Keys(s)) {
		_, ofJob := own[key]
		ofNode := slices.ContainsFunc(known, func(k settings.Key) bool { return k.Name == key })
		path, unclaimed := savepointOf(sql.Settings{key: "true"})
		restores, restarts := path != "" || unclaimed, strings.HasPrefix(key, "restart-strategy.")
		reason := ""
		switch {
		case s.Honours(key), key == backendKey, localconfig.IsBufferTimeout(key), local && ofNode && localconfig.OfNode(key):
		case slices.Contains(j.Used, key):
		case j.Query && (ofJob || restores):
			reason = "a SELECT runs without checkpoints"
		case restores, ofJob && !local, key == intervalKey:
		case ofJob && restarts && (s[intervalKey] == "" || own[restartKey] == ""):
			reason = "a local job restarts only with " + restartKey + " and " + intervalKey
		case ofJob && restarts:
		case ofNode && local:
			reason = "they need a cluster, and this job runs locally"
		case ofNode:
			reason = "they belong in the configuration of the nodes"
		case strings.HasPrefix(key, "table.exec.mini-batch."):
			reason = "rows are never held back to fill a batch"
		case sql.Reads(key):
			reason = "the optimizer plans only batch jobs"
		case sql.SettingLike(key) != "":
			reason = "did you mean " + sql.SettingLike(key) + "?"
		default:
			reason = settings.WhyIgnored(key)
		}
		if reason != "" {
			groups[reason] = append(groups[reason], key)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(groups)) {
		warnings = append(warnings, sql.IgnoredText("settings", reason, groups[reason]))
	}
	if local && strings.EqualFold(own[backendKey], jobconfig.ForSt) {
		warnings = append(warnings, "forst keeps all state on the local disk, because this job runs locally and has no checkpoint store")
	}
	return warnings
}

// warnOfSettings passes IgnoredSettings to the job's session.
func warnOfSettings(j sql.Job, local bool) {
	if j.Unused == nil {
		return
	}
	for _, w := range IgnoredSettings(j, local) {
		j.Unused(w)
	}
}

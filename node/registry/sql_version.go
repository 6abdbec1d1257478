package registry

import (
	"maps"

	"github.com/weirstream/weir/checkpoint"
)

// OlderSQL returns other parameters for the built-in SQL job if a checkpoint needs the plan of an earlier release, and else nil.
func OlderSQL(params map[string]string, m *checkpoint.Manifest) (chosen map[string]string, err error) {
	script, ok := olderScript(params["script"])
	if !ok || params[Parts] != "" { // each part names the version of its plan
		return nil, nil
	}
	best, err := PartsPlanner(replay).build(params)
	if err != nil {
		return nil, err
	}
	for ; ok; script, ok = olderScript(script) {
		before := maps.Clone(params)
		before["script"] = script
		older, err := PartsPlanner(replay).build(before)
		if err != nil {
			return nil, err
		}
		if needsOlder(best, older, func(uid string) bool { return m.Operator(uid) != nil }) {
			best, chosen = older, before
		}
	}
	return chosen, nil
}

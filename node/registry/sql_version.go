package registry

import (
	"maps"

	"github.com/weirstream/weir/checkpoint"
)

// OlderSQL returns other parameters for the built-in SQL job if a checkpoint needs the plan of an earlier release, and else nil.
func OlderSQL(params map[string]string, m *checkpoint.Manifest) (map[string]string, error) {
	script, ok := olderScript(params["script"])
	if !ok {
		return nil, nil
	}
	before := maps.Clone(params)
	before["script"] = script
	newest, err := buildSQL(params)
	if err != nil {
		return nil, err
	}
	older, err := buildSQL(before)
	if err != nil || !needsOlder(newest, older, func(uid string) bool { return m.Operator(uid) != nil }) {
		return nil, err
	}
	return before, nil
}

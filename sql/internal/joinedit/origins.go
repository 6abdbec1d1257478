package joinedit

import (
	"encoding/json"
	"maps"
	"slices"
)

// Origins says how the values that reach a stateful operator are computed. The operator's UID does not depend on that, so an edited
// query keeps state that was computed in the old way. Comparing the Origins of two versions lets the upgrade say so.
//
// Each value lists the expressions, in terms of the tables' columns, that its key stands for.
type Origins struct {
	// Columns is by the names of the stored columns. It is empty unless the operator stores whole rows.
	Columns map[string][]string `json:"columns,omitempty"`
	// Branches has the columns of the later branches of each union upstream, by the expression in its first branch.
	Branches map[string][]string `json:"branches,omitempty"`
	// Updating says that an input has retractions.
	Updating bool `json:"updating,omitempty"`
}

// ParseOrigins returns those of a Layout. They are empty unless text is the JSON of one.
func ParseOrigins(text string) Origins {
	var l Layout
	if json.Unmarshal([]byte(text), &l) != nil { // a release before 0.6 describes nothing
		return Origins{}
	}
	return l.Origins
}

// Replaced returns the expressions of old whose key remains in now, but no longer stands for them. The result is sorted.
func Replaced(old, now map[string][]string) (expressions []string) {
	for _, key := range slices.Sorted(maps.Keys(old)) {
		for _, x := range old[key] {
			if now[key] != nil && !slices.Contains(now[key], x) {
				expressions = append(expressions, x)
			}
		}
	}
	slices.Sort(expressions)
	return slices.Compact(expressions)
}

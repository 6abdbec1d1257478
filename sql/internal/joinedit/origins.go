package joinedit

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Origins says what the state of an operator means, in terms of the tables' columns. The operator's UID has only a part of that, and
// must never change. So an edited query may find state that it would misread, or that its retractions no longer match. Comparing the
// Origins of two versions lets the upgrade tell.
type Origins struct {
	// Version is OriginsVersion.
	Version int `json:"version"`
	// Keys are the expressions of the keys, each with the way in which it is stored.
	Keys []string `json:"keys,omitempty"`
	// Parameters are those of the operator that its UID lacks.
	Parameters string `json:"parameters,omitempty"`
	// Arguments has the arguments of the aggregates, by the name of their state. Several aggregates may have one name.
	Arguments map[string][]string `json:"arguments,omitempty"`
	// Reads are the names of the columns of a scan.
	Reads []string `json:"reads,omitempty"`
	// Location has a hash of each option of a scan or a sink that says which data its table is. Hints has one of each option in the hints
	// of a scan.
	Location map[string]string `json:"location,omitempty"`
	Hints    []string          `json:"hints,omitempty"`
	// Bounded says that a scan ends, and EventTime is the expression that its watermarks follow.
	Bounded   bool   `json:"bounded,omitempty"`
	EventTime string `json:"eventTime,omitempty"`
	// Keeps is how long an interval join stores the rows of each input.
	Keeps []flow.Time `json:"keeps,omitempty"`
	// Retracts says that the output has retractions.
	Retracts bool `json:"retracts,omitempty"`
	// Inputs has an element for each input.
	Inputs []Received `json:"received,omitempty"`
	// Branches has the columns of the later branches of each union upstream, by the expression in its first branch.
	Branches map[string][]string `json:"branches,omitempty"`
}

// OriginsVersion must grow when the strings of an unchanged query change. The Kubernetes operator stores the Origins of a job, and a later
// release compares them.
const OriginsVersion = 2

// Received describes the rows that reach one input of an operator.
type Received struct {
	// Values are the expressions of their columns. It is empty unless the operator stores whole rows, or is a sink that updates them.
	Values []string `json:"values,omitempty"`
	// Conditions are the filters and joins upstream that select the rows, sorted.
	Conditions []string `json:"conditions,omitempty"`
	// OnChanges are those of them that a retraction passes too.
	OnChanges []string `json:"onChanges,omitempty"`
	// Retracted says that the operator relies on a retraction that is equal to the row that it has got before.
	Retracted bool `json:"retracted,omitempty"`
}

// ParseOrigins returns those of a Layout. They are empty unless text is the JSON of one, with this OriginsVersion.
func ParseOrigins(text string) Origins {
	var l Layout
	if json.Unmarshal([]byte(text), &l) != nil || l.Origins.Version != OriginsVersion { // a release before 0.6 describes nothing
		return Origins{}
	}
	return l.Origins
}

// Misreads reports whether an operator with the origins o would give another meaning to the state of one with old.
func (o Origins) Misreads(old Origins) bool {
	if old.Version == 0 || o.Version == 0 {
		return false
	}
	for name, now := range o.Arguments {
		n := min(len(now), len(old.Arguments[name]))
		if !slices.Equal(now[:n], old.Arguments[name][:n]) {
			return true
		}
	}
	return !slices.Equal(o.Keys, old.Keys) || o.Parameters != old.Parameters
}

// Moved returns the options of Location that differ from those of old, sorted.
func (o Origins) Moved(old Origins) (options []string) {
	for _, location := range []map[string]string{o.Location, old.Location} {
		for key := range location {
			if old.Version != 0 && o.Location[key] != old.Location[key] {
				options = append(options, "'"+key+"'")
			}
		}
	}
	slices.Sort(options)
	return slices.Compact(options)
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

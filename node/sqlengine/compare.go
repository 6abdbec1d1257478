package sqlengine

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/sql/plan"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// CompareWith says what becomes of the state of a job when the SQL job next takes its place. If an older plan of next keeps
// the state of more operators, next is changed to have that plan. It also gets the UIDs under which it finds that state.
// graph asks a cluster for the graph of a submission.
func CompareWith(before *jobgraph.Description, next *web.Submission, graph func(web.Submission) (web.Graph, error)) (*plan.Changes, error) {
	fresh := *next
	fresh.FromSavepoint = ""
	changes, err := comparePlan(before, fresh, graph)
	if err != nil {
		return nil, err
	}
	script, warning := next.Params["script"], ""
	for older, ok := sql.OlderScript(script); ok && lostOperators(changes) > 0; older, ok = sql.OlderScript(script) {
		if sql.HasCorrectedPlan(script) {
			warning = sql.LegacyPlanWarning
		}
		script, fresh.Params = older, maps.Clone(next.Params)
		fresh.Params["script"] = script
		with, err := comparePlan(before, fresh, graph)
		if err != nil {
			return nil, err
		}
		if lostOperators(with) < lostOperators(changes) {
			next.Params, changes, with.Warning = fresh.Params, with, warning
		}
	}
	if len(changes.Names) > 0 {
		names, _ := json.Marshal(changes.Names) // strings always encode
		next.Params[registry.Steps] = string(names)
	}
	return changes, nil
}

// comparePlan compares one plan of a new version. If that keeps more state, the job goes on reading the columns that its query has dropped.
func comparePlan(before *jobgraph.Description, next web.Submission, graph func(web.Submission) (web.Graph, error)) (*plan.Changes, error) {
	after, err := graph(next)
	if err != nil {
		return nil, err
	}
	changes, unread := plan.Compare(before, after.Description), strings.Join(plan.Unread(before, after.Description), "\n")
	if unread == "" || lostOperators(changes) == 0 {
		return changes, nil
	}
	names, _ := json.Marshal(map[string]string{jobconfig.KeptColumns: unread}) // strings always encode
	next.Params = maps.Clone(next.Params)
	next.Params[registry.Steps] = string(names)
	wider, failed := graph(next)
	if failed == nil { // otherwise one of the columns can no longer be read
		if with := plan.Compare(before, wider.Description); lostOperators(with) < lostOperators(changes) {
			changes, with.Names[jobconfig.KeptColumns] = with, unread
		}
	}
	return changes, nil
}

// RefuseUnsound returns an error if the new version would give wrong results with the state that it keeps, or repeat its output.
func RefuseUnsound(c *plan.Changes) error {
	if names := c.Unsound(); names != nil {
		return fmt.Errorf("updates and deletes of earlier rows would give wrong results in %s: run the new version from scratch",
			strings.Join(names, "; "))
	}
	if reasons := c.Mismatches(); reasons != nil {
		return fmt.Errorf("%s: run the new version from scratch", strings.Join(reasons, "; "))
	}
	if c.Replays() {
		return errors.New("its edited join would write its whole result again, which cannot be undone: run the new version from scratch")
	}
	return nil
}

// lostOperators counts those that lose all their state or an input, or keep unsound state.
// Single aggregates do not count: they are lost with either plan.
func lostOperators(c *plan.Changes) (n int) {
	for _, s := range c.Steps {
		if s.Fate == plan.Dropped || s.Fate == plan.Anew || s.Incomplete || s.Unsound {
			n++
		}
	}
	return n
}

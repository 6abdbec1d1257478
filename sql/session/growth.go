package session

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/plan"
)

// checkGrowth warns of state that grows without a bound: of each operator that ignores a time to live, and in one note
// of all others. That note is only for jobs that write to tables, because a query ends with its session.
func (s *Session) checkGrowth(j *Job, planned *plan.Job) {
	if err := planned.InsertNeverWrites(); err != nil {
		s.ignored = append(s.ignored, "the job will never write a row: "+err.Error())
	}
	var unbounded []string
	for _, g := range planned.Growth() {
		if g.IgnoresTTL {
			s.ignore("time to live", fmt.Sprintf("the operator keeps %s: %s", g.Keeps, g.Cure), g.Operator)
		} else if text := fmt.Sprintf("%s keeps %s: %s", g.Operator, g.Keeps, g.Cure); !slices.Contains(unbounded, text) {
			unbounded = append(unbounded, text)
		}
	}
	if len(unbounded) > 0 && !j.Query {
		s.ignored = append(s.ignored, "unbounded state: "+strings.Join(unbounded, "; "))
	}
}

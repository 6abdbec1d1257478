package plan

import (
	"strings"

	"github.com/weirstream/weir/sql/internal/joinedit"
)

// staleValues returns notes on the values that s takes over from its predecessor, and that the new version computes in another way.
func (s *step) staleValues(predecessor *step) (notes []string) {
	old, now := joinedit.ParseOrigins(predecessor.StoredInputs), joinedit.ParseOrigins(s.StoredInputs)
	if replaced := joinedit.Replaced(old.Columns, now.Columns); replaced != nil {
		notes = append(notes, "earlier rows keep the values of "+strings.Join(replaced, ", ")+", which the query no longer selects")
	}
	if replaced := joinedit.Replaced(old.Branches, now.Branches); replaced != nil {
		notes = append(notes, "it may keep earlier values of "+strings.Join(replaced, ", ")+", which a later branch of a UNION no longer selects")
	}
	if notes != nil && now.Updating {
		notes = append(notes, "an update or a delete of such a row may not undo them: for right results, run the job from scratch")
	}
	return notes
}

package tables

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/cdcprogress"
)

// Rows that may be no state of the database are withheld, or come with a warning.
func TestIncompleteSourceIsNeverSilent(t *testing.T) {
	for _, p := range []cdcprogress.Progress{
		{Filling: true, Pending: []string{"public.t"}}, {Filling: true}, {Filling: true, Stalled: "refused"}, {},
	} {
		var fresh, filled version
		fresh.noteProgress(p, false)
		filled.noteProgress(p, true)
		if (fresh.Filling == "") != p.Complete() {
			t.Errorf("%+v: a new table is filling because %q", p, fresh.Filling)
		}
		at := filled.status(time.Time{})
		if at.Filling != "" || (at.Stale == "") != p.Complete() || !strings.Contains(at.Stale, p.Stalled) {
			t.Errorf("%+v: a filled table has %+v", p, at)
		}
	}
}

package opspec

import (
	"testing"
	"time"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// No window ends before its last row when the clocks of a zone are changed.
func TestWindowEndsAroundClockChanges(t *testing.T) {
	for _, name := range []string{"America/Los_Angeles", "Europe/Berlin"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Skip(err)
		}
		w := WindowSpec{Size: 30 * 60_000, Zone: zone}
		from := time.Date(2024, 1, 1, 0, 10, 0, 0, time.UTC).UnixMilli()
		for ms := from; ms < from+365*rowdata.MillisPerDay; ms += w.Size {
			if left := int64(w.LastTime(w.Floor(w.LocalTime(ms), w.Size)+w.Size)) - ms; left < 0 || left > 3*w.Size {
				t.Fatalf("the window of %v ends %d ms later", time.UnixMilli(ms).In(zone), left)
			}
		}
	}
}

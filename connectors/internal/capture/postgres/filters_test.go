package postgres

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/capture"
)

func TestCompareReadings(t *testing.T) {
	type step struct{ second, entries, inserted, deleted int64 }
	for name, c := range map[string]struct {
		steps  []step
		missed bool // by the last step
	}{
		"wrapped OID":                {[]step{{0, 1, 1, 0}, {3, 2, 2, 0}}, false},
		"late count, then rollback":  {[]step{{0, 1, 0, 0}, {3, 1, 1, 0}, {40, 1, 1, 0}, {70, 1, 1, 0}, {73, 1, 1, 1}}, false},
		"entry with a late delete":   {[]step{{0, 1, 1, 0}, {100, 1, 2, 0}, {103, 1, 2, 0}, {110, 1, 2, 1}}, true},
		"entry after a missed count": {[]step{{0, 1, 1, 0}, {3, 2, 1, 0}, {70, 2, 1, 0}, {73, 2, 2, 1}}, true},
	} {
		var r pgReading
		for i, s := range c.steps {
			counted := capture.RowCounts{Inserted: s.inserted, Deleted: s.deleted}
			r = compareReadings(r.CatalogReading, capture.CatalogReading{Oldest: 1, Entries: s.entries, Counted: counted, Since: s.second}, 0)
			if r.missedEntry != (c.missed && i == len(c.steps)-1) {
				t.Errorf("%s: reading %d is %+v", name, i, r)
			}
		}
	}
}

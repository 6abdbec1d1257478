package tables

import (
	"context"
	"fmt"
	"maps"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web"
)

// countedRecords count the reads of their catalog.
type countedRecords struct {
	Records
	index   uint64
	objects map[string]string
	reads   int
}

func (c *countedRecords) ConfirmRecords(context.Context) (uint64, error) { return c.index, nil }

func (*countedRecords) LatestCheckpoint(string) (string, web.JobState, error) {
	return "", "RUNNING", nil
}

func (c *countedRecords) Objects(context.Context) (map[string]string, error) {
	c.reads++
	return maps.Clone(c.objects), nil
}

func (c *countedRecords) define(table int, job string) {
	c.index++
	c.objects[fmt.Sprint("table\x00c\x00d\x00t", table)] = fmt.Sprintf(`CREATE TABLE t%d (n INT)
		WITH ('connector' = 'materialized', 'freshness' = '1s', 'id' = 'x', 'jobs' = '%s') AS SELECT 1`, table, job)
}

func TestStatesOfAllTablesReadTheCatalogOnce(t *testing.T) {
	const tables = 50
	records := &countedRecords{objects: map[string]string{}}
	for i := range tables {
		records.define(i, "old")
	}
	r, parsed := NewReader(records, nil), map[*catalog.Entry]bool{}
	for round, job := range []string{"old", "new"} {
		records.define(0, job)
		for i := range tables {
			name := fmt.Sprint("c.d.t", i)
			if v, err := r.latest(t.Context(), name, "x", ""); err != nil || i == 0 && v.Job != job {
				t.Fatalf("%s: %+v, %v", name, v, err)
			}
			parsed[r.definitions.parsed.Find(name, func(*catalog.Materialized) bool { return true })] = true
		}
		if records.reads != round+1 || len(parsed) != tables+round {
			t.Errorf("round %d: %d reads of the catalog, and %d definitions parsed", round, records.reads, len(parsed))
		}
	}
}

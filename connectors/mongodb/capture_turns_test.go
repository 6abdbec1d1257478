package mongodb_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/mongodb/internal/testserver"
	st "github.com/weirstream/weir/sql/storetest"
)

// captureInTurns changes three collections while the snapshot of the second, which would take minutes, is being read.
func captureInTurns(t *testing.T, s *testserver.Mongo, c *captured, log bool) {
	db := fmt.Sprintf("d = client[%q]\n", c.Database)
	s.Python(t, db+`for name, n in ("a", 1), ("b", 5000), ("c", 3): d[name].insert_many({"_id": i, "n": 0} for i in range(n))`)
	c.Interleaves, c.Log, c.Snapshot = true, log, database.SnapshotConfig{RowsPerSecond: 20}
	rows, counts := map[string]string{}, map[string]int{}
	readUntil := func(event string, n int) {
		r := st.Open(t, c.Capture, c.position)
		defer r.Stop()
		for counts[event] < n {
			e := r.Read(1)[0]
			if e.Table == nil {
				counts[kindNames[e.Kind]]++
				continue
			}
			counts[kindNames[e.Kind]+" "+e.Table.Name]++
			if e.Kind == database.EventDelete {
				delete(rows, e.Table.Name+*e.Before[0])
			} else if e.Values != nil {
				key := e.Table.Name + *e.Values[0]
				if rows[key] != "" && (!e.Replaces || log && e.Kind != database.EventUpdate) {
					t.Fatalf("%s repeats %s", kindNames[e.Kind], key)
				}
				rows[key] = e.Table.Name + *e.Values[1]
			}
		}
		c.position = r.Position()
	}
	readUntil("read b", 10)
	s.Python(t, db+`for name in "bc":
	d[name].update_many({"_id": {"$in": [1, 4001]}}, {"$inc": {"n": 1}})
	d[name].delete_many({"_id": {"$in": [2, 4002]}})
	d[name].insert_many([{"_id": -1}, {"_id": 9000}])
d.a.insert_one({"_id": 1})`)
	readUntil("insert a", 1)
	if counts["end b"] > 0 || counts["update b"] == 0 {
		t.Errorf("before the insert into a, the events were %v", counts)
	}
	c.Snapshot.RowsPerSecond = 0
	readUntil("consistent", 1)
	want := s.Python(t, db+`for name in "abc":
	for doc in d[name].find(): print(name + dumps(doc, separators=(",", ":")))`)
	slices.Sort(want)
	st.Equal(t, slices.Sorted(maps.Values(rows)), want...)
}

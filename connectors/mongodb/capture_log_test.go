package mongodb_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/mongodb/internal/testserver"
	st "github.com/weirstream/weir/sql/storetest"
)

// captureIntoLog changes documents between the restores of a snapshot. The events must add up to the collection, whose keys have several
// types and ignore case.
func captureIntoLog(t *testing.T, s *testserver.Mongo, c *captured) {
	const keys = `import random
a, key = client.logged.a, lambda i: [i, i + .5, "aBcZ"[i % 16 // 4] + str(i), {"k": i}][i % 4]
`
	s.Python(t, keys+`client.logged.create_collection("a", collation={"locale": "en", "strength": 2},
	changeStreamPreAndPostImages={"enabled": True})
a.insert_many({"_id": key(i), "n": 0} for i in range(0, 600, 3))`)
	c.Log, c.PostImages, c.Snapshot = true, true, database.SnapshotConfig{Readers: 3, ChunkRows: 20}
	sum, counts := map[string]string{}, map[database.EventKind]int{}
	readUntil := func(done func() bool) {
		r := st.Open(t, c.Capture, c.position)
		defer r.Stop()
		for !done() {
			e := r.Read(1)[0]
			counts[e.Kind]++
			if e.Before != nil {
				if !e.Whole || sum[*e.Before[0]] != *e.Before[1] {
					t.Fatalf("a change retracts %s, and the events add up to %q", *e.Before[0], sum[*e.Before[0]])
				}
				delete(sum, *e.Before[0])
			}
			if e.Values != nil {
				if sum[*e.Values[0]] != "" {
					t.Fatalf("%s of %s, which exists", kindNames[e.Kind], *e.Values[1])
				}
				sum[*e.Values[0]] = *e.Values[1]
			}
		}
		c.position = r.Position()
	}
	for round := range 3 {
		readUntil(func() bool { return counts[database.EventRead] == 45*(round+1) })
		s.Python(t, keys+fmt.Sprintf(`random.seed(%d)
for i in random.choices(range(600), k=150):
	if i %% 5 == 0: a.delete_one({"_id": key(i)})
	else: a.update_one({"_id": key(i)}, {"$inc": {"n": 1}}, upsert=True)`, round))
	}
	readUntil(func() bool { return counts[database.EventConsistent] > 0 })
	want := s.Python(t, `for d in client.logged.a.find(): print(dumps(d, separators=(",", ":")))`)
	slices.Sort(want)
	st.Equal(t, slices.Sorted(maps.Values(sum)), want...)
	if counts[database.EventInsert] == 0 || counts[database.EventUpdate] == 0 || counts[database.EventDelete] == 0 {
		t.Errorf("the events were %v", counts)
	}
}

func captureCollectionsIntoLog(t *testing.T, s *testserver.Mongo, c *captured) {
	s.Python(t, `client.outboxes.a.insert_one({"_id": 1})`)
	c.Log = true
	c.expect("schema a", `read a {"_id":1}`, "end a")
	s.Python(t, `client.outboxes.b.insert_one({"_id": 2}); client.outboxes.b.delete_many({})`) // the source is down
	c.expect("schema b", "end b", `insert b {"_id":2}`, "delete b 2")
	r := st.Open(t, c.Capture, c.position)
	for strings.Contains(string(r.Position()), `"behind"`) {
		r.Read(1)
	}
	s.Python(t, `client.outboxes.a.rename("c")`)
	expect := func(want ...string) {
		t.Helper()
		var got []string
		for len(got) < len(want) {
			if e := r.Read(1)[0]; e.Table != nil && e.Previous != e.Table {
				got = append(got, fmt.Sprint(kindNames[e.Kind], " ", e.Table.Name, " ", e.Repeats))
			}
		}
		st.Equal(t, got, want...)
	}
	expect("reload a true", "schema c false", "read c true", "end c false")
	position := r.Position()
	r.Stop()
	// The stream is behind the first snapshot of another collection when it meets this rename.
	s.Python(t, `client.unselected.d.insert_one({"_id": 3}); client.admin.command("renameCollection", "unselected.d", to="outboxes.d")
client.outboxes.c.rename("e")`)
	r = st.Open(t, c.Capture, position)
	expect("schema d false", "read d false", "end d false", "reload c true", "schema e false", "read e true")
}

// captureReplacedIntoLog replaces a collection twice while the source is down. The second replacement is the server's last write.
func captureReplacedIntoLog(t *testing.T, s *testserver.Mongo, c *captured) {
	s.Python(t, `client.replaced.a.insert_one({"_id": 1})`)
	c.Log, c.Interleaves = true, true
	c.expect("schema a", `read a {"_id":1}`, "end a")
	s.Python(t, `d = client.replaced
d.a.aggregate([{"$out": "a"}]); d.a.insert_one({"_id": 2}); d.other.insert_one({"_id": 3}); d.other.rename("a", dropTarget=True)`)
	c.expect("reload a", `read a {"_id":3}`, "end a", "reload a", `read a {"_id":3}`, "end a")
}

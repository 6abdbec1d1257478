package mongodb_test

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/mongodb"
	"github.com/weirstream/weir/connectors/mongodb/internal/testserver"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/timeservice"
)

var kindNames = strings.Fields("none schema read insert update delete truncate reload drop end consistent")

// captured reads a Capture, and resumes it from its position whenever it has read what was expected.
type captured struct {
	*mongodb.Capture
	t        *testing.T
	position []byte
}

func (c *captured) expect(want ...string) {
	c.t.Helper()
	r := st.Open(c.t, c.Capture, c.position)
	var got []string
	for len(got) < len(want) {
		for _, e := range r.Read(1) {
			if e.Table == nil || e.Previous == e.Table {
				continue
			}
			text := kindNames[e.Kind] + " " + e.Table.Name
			if e.Values != nil {
				text += " " + *e.Values[1]
			} else if e.Before != nil {
				text += " " + *e.Before[0]
			} else if e.Kind == database.EventDrop && !e.Gone {
				text = "unselect " + e.Table.Name
			} else if e.Previous != nil {
				text += " was " + e.Previous.Name
			}
			got = append(got, text)
		}
	}
	st.Equal(c.t, got, want...)
	c.position = r.Position()
	r.Stop()
}

func TestSourceOfPipelines(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sources runs this")
	}
	s := testserver.MongoDB(t, "set", "--oplogSize", "1", "--syncdelay", "1")
	capture := func(t *testing.T, db string) *captured {
		return &captured{t: t, Capture: &mongodb.Capture{
			Server: at(s.Address), Database: db, Filter: func(n database.TableName) bool { return !strings.HasPrefix(n.Name, "other") },
		}}
	}
	t.Run("collections", func(t *testing.T) { captureCollections(t, s, capture(t, "shop")) })
	t.Run("transaction", func(t *testing.T) { captureTransaction(t, s, capture(t, "bank")) })
	t.Run("post_images", func(t *testing.T) { // only the selected collections need them
		s.Python(t, `client.images.create_collection("a", changeStreamPreAndPostImages={"enabled": True})
for name in "a", "b", "other": client.images[name].insert_one({"_id": 1})`)
		c := capture(t, "images")
		c.PostImages = true
		c.expect("schema a", "schema b", `read a {"_id":1}`, "end a", `read b {"_id":1}`, "end b")
		s.Python(t, `for name in "other", "a", "a": client.images[name].update_one({"_id": 1}, {"$inc": {"n": 1}})`)
		c.expect(`update a {"_id":1,"n":1}`, `update a {"_id":1,"n":2}`)
		s.Python(t, `client.images.b.update_one({"_id": 1}, {"$inc": {"n": 1}})`)
		st.FailsPermanently(t, st.Open(t, c.Capture, c.position).Failure(), "an update of images.b has no post-image")
	})
	t.Run("readers", func(t *testing.T) { captureWithReaders(t, s, capture(t, "many")) })
	t.Run("log", func(t *testing.T) { captureIntoLog(t, s, capture(t, "logged")) })
	t.Run("log_of_collections", func(t *testing.T) { captureCollectionsIntoLog(t, s, capture(t, "outboxes")) })
	t.Run("log_of_replaced", func(t *testing.T) { captureReplacedIntoLog(t, s, capture(t, "replaced")) })
	t.Run("turns", func(t *testing.T) { captureInTurns(t, s, capture(t, "turns"), false) })
	t.Run("turns_of_a_log", func(t *testing.T) { captureInTurns(t, s, capture(t, "turnlog"), true) })
	t.Run("sharded", captureSharded)
	t.Run("nothing_selected", func(t *testing.T) {
		plan, err := capture(t, "absent").Describe(t.Context())
		st.Must(t, err)
		st.Fails(t, plan.Problems[0], "no collection is selected")
	})
	t.Run("oplog", func(t *testing.T) { // Flink CDC could not resume after a quiet time, in which other databases had filled the oplog
		s.Python(t, `client.quiet.a.insert_one({"_id": 1})`)
		stale := capture(t, "quiet")
		stale.expect("schema a", `read a {"_id":1}`, "end a")
		r := st.Open(t, stale.Capture, stale.position)
		wait.Until(t, "the oplog has moved on", func() bool {
			moved := s.Python(t, `client.busy.a.insert_one({"v": "x" * 400000}); time.sleep(0.3)
print(client.local["oplog.rs"].count_documents({"ns": "quiet.a"}))`)[0] == "0"
			reached, err := stale.Mark(t.Context())
			st.Must(t, err)
			wait.Until(t, "the job has kept up", func() bool {
				_, _, err := r.Poll(100, func(*database.Event, flow.Time) {})
				st.Must(t, err)
				return reached(r.Position())
			})
			return moved
		})
		st.FailsPermanently(t, st.Open(t, stale.Capture, stale.position).Failure(), "the oplog no longer has the job's position")
		stale.position = r.Position()
		s.Python(t, `client.quiet.a.insert_one({"_id": 2})`)
		stale.expect(`insert a {"_id":2}`)
	})
}

// captureWithReaders reads keys of all types once and in order, although the readers and the chunks change with each restore.
func captureWithReaders(t *testing.T, s *testserver.Mongo, c *captured) {
	want := s.Python(t, `import bson
ids = [bson.MinKey(), bson.MaxKey(), None, True] + [k for i in range(100) for k in (i, i + .5, f"é{i}", {"a": i}, bson.ObjectId())]
client.many.a.insert_many({"_id": k, "n": n} for n, k in enumerate(ids))
for d in client.many.a.find().sort("_id"): print(d["n"])`)
	read := func(position []byte, documents int) (got []string, _ []byte) {
		r := st.Open(t, c.Capture, position)
		defer r.Stop()
		for len(got) < documents {
			e := r.Read(1)[0]
			if e.Kind == database.EventSnapshotEnd {
				break
			} else if e.Kind == database.EventRead {
				_, n, _ := strings.Cut(*e.Values[1], `"n":`)
				got = append(got, strings.TrimSuffix(n, "}"))
			}
		}
		return got, r.Position()
	}
	var all []string
	for round := range 8 { // the last one begins after MaxKey
		c.Snapshot = database.SnapshotConfig{Readers: 1 + (round+2)%4, ChunkRows: 1 + 5*round}
		got, position := read(c.position, len(want)/7)
		all, c.position = append(all, got...), position
	}
	st.Equal(t, all, want...)
	for _, c.Snapshot = range []database.SnapshotConfig{
		{Readers: 3, ChunkRows: 50, RowsPerSecond: 500}, {ChunkRows: 50, BytesPerSecond: 12e3},
	} {
		start := timeservice.Wall{}.Nanos()
		got, _ := read(nil, len(want)+1)
		st.Equal(t, got, want...)
		if took := time.Duration(timeservice.Wall{}.Nanos() - start); took < 800*time.Millisecond { // a slow machine only adds to it
			t.Errorf("%+v: a second's worth of documents took %v", c.Snapshot, took)
		}
	}
}

// captureSharded deletes a document and inserts it again in a transaction, as a move to another shard does. The delete is left out.
func captureSharded(t *testing.T) {
	s := testserver.MongoSharded(t)
	s.Python(t, `db.a.insert_one({"_id": 1})`)
	all := func(database.TableName) bool { return true }
	r := st.Open(t, &mongodb.Capture{Server: at(s.Address), Database: "shop", Filter: all, Archives: all}, nil)
	for e := r.Read(1)[0]; e.Kind != database.EventConsistent; {
		e = r.Read(1)[0]
	}
	s.Python(t, `with client.start_session() as s, s.start_transaction():
	db.a.delete_one({"_id": 1}, session=s); db.a.insert_one({"_id": 1, "n": 1}, session=s)`)
	if e := r.Read(1)[0]; e.Kind != database.EventInsert || !e.Replaces {
		t.Errorf("the event is %+v", e)
	}
	s.Python(t, `db.a.update_one({"_id": 1}, {"$inc": {"n": 1}})`)
	st.Equal(t, []string{*r.Read(1)[0].Values[1]}, `{"_id":1,"n":2}`)
}

// captureCollections also has the drop and the rename at which Flink CDC failed.
func captureCollections(t *testing.T, s *testserver.Mongo, c *captured) {
	s.Python(t, `db.a.insert_many([{"_id": 1}, {"_id": "1"}]); db.other.insert_one({"_id": 9})`)
	c.expect("schema a", `read a {"_id":1}`)
	s.Python(t, `db.a.update_one({"_id": 1}, {"$set": {"n": 2.0}}); db.a.delete_one({"_id": "1"}); db.other.drop()`)
	c.expect("end a", `update a {"_id":1,"n":2.0}`, `delete a "1"`)
	s.Python(t, `db.a.update_one({"_id": 1}, {"$set": {"n": 3}}); db.a.rename("b")`)
	r := st.Open(t, c.Capture, c.position) // whether the update still finds its document depends on the server's version
	for r.Read(1)[0].Kind != database.EventReload {
		c.position = r.Position()
	}
	r.Stop()
	c.expect("reload a", "schema b was a", `read b {"_id":1,"n":3}`, "end b")
	s.Python(t, `db.other.insert_one({"_id": 5}); db.other.aggregate([{"$out": "b"}])`)
	c.expect("reload b", `read b {"_id":5}`, "end b")
	c.Recopies = func() []database.Recopy {
		return []database.Recopy{{ID: "x", Table: database.TableName{Schema: "shop", Name: "b"}}}
	}
	c.expect("reload b", `read b {"_id":5}`, "end b")
	c.Filter = func(n database.TableName) bool { return n.Name != "b" }
	c.expect("unselect b", "schema other", `read other {"_id":5}`, "end other")
	if p, _ := cdcprogress.Of(c.position); len(p.Tables) != 1 || p.Tables[0].Rows != 1 || p.Tables[0].Phase != cdcprogress.CatchingUp {
		t.Errorf("the progress is %+v", p)
	}
	var rows []string
	table := database.TableName{Schema: "shop", Name: "b"}
	st.Must(t, c.ReadRows(t.Context(), table, [][]string{{`"5"`}, {"5"}}, func(e *database.Event) error {
		rows = append(rows, fmt.Sprint(kindNames[e.Kind], len(e.Values)))
		return nil
	}))
	st.Equal(t, rows, "schema0", "read2")
	s.Python(t, `client.drop_database("shop"); db.c.insert_one({"_id": 7})`)
	c.expect("drop other", "schema c", `read c {"_id":7}`, "end c")
}

// captureTransaction reads one change at a time, while a checkpoint is waiting. The collection is new, and needs no snapshot.
func captureTransaction(t *testing.T, s *testserver.Mongo, c *captured) {
	s.Python(t, `client.bank.a.insert_one({"_id": 1})`)
	c.expect("schema a", `read a {"_id":1}`, "end a")
	held, inserts := false, 0
	c.FetchSize = 2
	reader, err := c.Reader(connectors.ReaderContext{
		Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler), Wake: func() {},
		HoldCheckpoint: func(hold bool) bool { held = hold; return inserts%5 != 0 || held },
	})
	st.Must(t, err)
	defer reader.Close()
	open, err := reader.Open(connectors.Split{State: c.position})
	st.Must(t, err)
	defer open.Close()
	poll := func() {
		_, _, err := open.Poll(1, func(e *database.Event, _ flow.Time) {
			if e.Kind == database.EventInsert {
				inserts++
			}
		})
		st.Must(t, err)
	}
	wait.Until(t, "the job has caught up", func() bool { poll(); p, _ := cdcprogress.Of(open.Position()); return p.Complete() })
	s.Python(t, `for i in 0, 5:
	with client.start_session() as s, s.start_transaction(): client.bank.b.insert_many([{"_id": i + k} for k in range(5)], session=s)`)
	wait.Until(t, "both transactions have ended", func() bool {
		if poll(); !held && inserts%5 != 0 {
			t.Fatalf("a checkpoint may follow %d inserts", inserts)
		}
		return inserts == 10 && !held
	})
}

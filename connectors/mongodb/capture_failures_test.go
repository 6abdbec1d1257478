package mongodb_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/mongodb"
	"github.com/weirstream/weir/connectors/mongodb/internal/testserver"
	"github.com/weirstream/weir/internal/cdcprogress"
	st "github.com/weirstream/weir/sql/storetest"
)

// failureCase has a database with the collections a and b, of one document each. Only b has images.
type failureCase struct {
	captured
	server *testserver.Mongo
	reader *st.Subtask[database.Event]
}

func TestSourceOfPipelinesWithFailures(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sources runs this")
	}
	s := testserver.MongoDB(t, "set", "--setParameter", "enableTestCommands=1")
	for name, run := range failureCases {
		t.Run(name, func(t *testing.T) {
			c := &failureCase{server: s, captured: captured{t: t, Capture: &mongodb.Capture{
				Server: at(s.Address), Database: name, Filter: func(n database.TableName) bool { return n.Name != "other" }, StopsTables: true,
			}}}
			c.run(`d.a.insert_one({"_id": 1}); d.b.insert_one({"_id": 1}); images("b")`)
			run(c)
		})
	}
}

func (c *failureCase) run(script string) {
	c.t.Helper()
	c.server.Python(c.t, fmt.Sprintf(`d = client[%q]
def images(name): d.command("collMod", name, changeStreamPreAndPostImages={"enabled": True})
def update(name, key=1): d[name].update_one({"_id": key}, {"$inc": {"n": 1}})
def fail(mode="alwaysOn", **how):
	client.admin.command("configureFailPoint", "failCommand", mode=mode, data=dict(failCommands=["find"], namespace=d.name + ".a", **how))
`, c.Database)+script)
}

func (c *failureCase) copied() {
	c.t.Helper()
	c.expect("schema a", "schema b", `read a {"_id":1}`, "end a", `read b {"_id":1}`, "end b")
}

// until returns the events up to one such as "end a". The reader stays open for the next call.
func (c *failureCase) until(last string) (events []database.Event) {
	c.t.Helper()
	if c.reader == nil {
		c.reader = st.Open(c.t, c.Capture, c.position)
	}
	for {
		e := c.reader.Read(1)[0]
		events = append(events, e)
		if e.Table != nil && kindNames[e.Kind]+" "+e.Table.Name == last {
			c.position = c.reader.Position()
			return events
		}
	}
}

func (c *failureCase) close() {
	c.reader.Stop()
	c.reader = nil
}

// status returns the stopped collections and the warnings.
func (c *failureCase) status() string {
	p, _ := cdcprogress.Of(c.position)
	return fmt.Sprint(p.Unfit, p.Warnings)
}

func (c *failureCase) plan() database.CapturePlan {
	plan, err := c.Describe(c.t.Context())
	st.Must(c.t, err)
	return plan
}

var failureCases = map[string]func(c *failureCase){
	"no_images": func(c *failureCase) {
		c.PostImages = true
		st.Has(c.t, fmt.Sprint(c.plan().Problems), `collMod: "a"`)
		c.copied()
		c.run(`update("a"); d.a.insert_one({"_id": 2}); d.a.delete_one({"_id": 1}); update("b")`)
		c.expect("delete a 1", `update b {"_id":1,"n":1}`)
		st.Has(c.t, c.status(), "an update of no_images.a has no post-image")
		c.run(`update("a", 2); images("a")`)
		c.expect("reload a", `read a {"_id":2,"n":1}`, "end a")
		c.run(`update("a", 2)`)
		c.expect(`update a {"_id":2,"n":2}`)
		st.Equal(c.t, []string{c.status(), fmt.Sprint(c.plan().Problems)}, "[] []", "[]")
	},
	"large_images": func(c *failureCase) {
		c.PostImages, c.Log = true, true
		c.copied()
		c.run(`for name in "other", "b":
	d[name].insert_one({"_id": 2, "v": "x" * (9 << 20)}); images(name); update(name, 2); update(name, 2)
d.a.insert_one({"_id": 3})`)
		for n := range 2 {
			events := c.until("update b")
			c.close()
			e := events[len(events)-1]
			if len(*e.Before[1]) < 9<<20 || !strings.HasSuffix(*e.Values[1], fmt.Sprintf(`x","n":%d}`, n+1)) {
				c.t.Fatalf("update %d has documents of %d and %d bytes", n+1, len(*e.Before[1]), len(*e.Values[1]))
			}
		}
		c.PostImages = false // the server no longer divides the change at the position
		c.expect(`insert a {"_id":3}`)
	},
	"large_lookups": func(c *failureCase) {
		c.Log = true
		c.copied()
		c.run(`for i in range(5): update("a")
d.a.update_one({"_id": 1}, {"$set": {"v": "x" * (9 << 20)}}); update("b")`)
		large := 0
		for _, e := range c.until("update b") {
			if e.Values != nil && len(*e.Values[1]) > 9<<20 {
				large++
			}
		}
		st.Equal(c.t, []int{large}, 6)
	},
	"forbidden": func(c *failureCase) {
		c.run(`fail(errorCode=13)`)
		c.until("end b")
		st.Has(c.t, c.status(), "snapshot of forbidden.a", "Unauthorized")
		c.run(`fail("off")`)
		c.until("reload a")
		c.close()
		c.expect(`read a {"_id":1}`, "end a")
	},
	"stopped_without_lookups": func(c *failureCase) {
		c.Log = true
		c.run(`fail(errorCode=13)`)
		defer c.run(`fail("off")`)
		c.until("end b")
		c.close()
		c.run(`update("a"); update("b"); d.a.drop(); d.a.insert_one({"_id": 2})`)
		c.until("insert a")
		st.Equal(c.t, []string{c.status()}, "[] []")
	},
	"gap_of_log":          func(c *failureCase) { c.Log = true; c.missesOneImage() },
	"gap_of_archive":      func(c *failureCase) { c.Archives = func(database.TableName) bool { return true }; c.missesOneImage() },
	"blocked":             func(c *failureCase) { c.interruptSnapshot(`fail(blockConnection=True, blockTimeMS=3600000)`) },
	"blocked_lookup":      func(c *failureCase) { c.interruptLookUps(`fail(blockConnection=True, blockTimeMS=3600000)`) },
	"forbidden_lookup":    func(c *failureCase) { c.interruptLookUps(`fail(errorCode=13)`) },
	"prepared_lookup":     (*failureCase).readsBesidePrepared,
	"locked_lookup":       (*failureCase).readsBesideLock,
	"failing":             func(c *failureCase) { c.interruptSnapshot(`fail(errorCode=1)`) },
	"versions_of_log":     func(c *failureCase) { c.Log = true; c.keepsVersions() },
	"versions_of_archive": func(c *failureCase) { c.Archives = func(database.TableName) bool { return true }; c.keepsVersions() },
}

// interruptSnapshot lets the reads of a fail after its first document. A log must still get each change once.
func (c *failureCase) interruptSnapshot(failure string) {
	c.Log = true
	c.run(`d.a.insert_one({"_id": 2}); images("a")`)
	c.expect("schema a", "schema b", `read a {"_id":1}`)
	c.Interleaves = true
	c.run(failure)
	c.until("end b")
	c.run(`update("a"); update("a", 2); update("b")`)
	c.until("update a")
	st.Equal(c.t, []int{len(c.until("update b"))}, 1)
	st.Has(c.t, c.status(), ".a waits")
	c.endFailure()
	events := c.until("read a")
	c.until("end a")
	st.Equal(c.t, []string{*events[len(events)-1].Values[1], c.status()}, `{"_id":2,"n":1}`, "[] []")
}

func (c *failureCase) endFailure() {
	// A fail point cannot be turned off while it blocks a read.
	c.run(`import threading
off = threading.Thread(target=fail, args=["off"]); off.start()
while off.is_alive():
	for op in client.admin.aggregate([{"$currentOp": {}}, {"$match": {"command.find": "a"}}]): client.admin.command("killOp", op=op["opid"])
	off.join(0.1)`)
}

// interruptLookUps lets the look-ups of a fail. A log must get all other changes meanwhile, and then the present documents.
func (c *failureCase) interruptLookUps(failure string) {
	c.Log, c.Interleaves = true, true
	c.copied()
	c.run(failure + `; update("a"); update("b")`)
	c.expect(`update b {"_id":1,"n":1}`)
	st.Has(c.t, c.status(), "cannot look up an updated document of "+c.Database+".a")
	c.run(`update("a"); d.a.insert_one({"_id": 2}); d.a.delete_one({"_id": 2})`)
	c.expect(`insert a {"_id":2}`, "delete a 2")
	c.endFailure()
	c.expect("reload a", `read a {"_id":1,"n":2}`, "end a")
}

// readsBesideLock has the server look up a document for a mirror, while its collection is locked exclusively.
func (c *failureCase) readsBesideLock() {
	const sleepers = `list(client.admin.aggregate([{"$currentOp": {}}, {"$match": {"command.sleep": 1, "locks.Collection": "W"}}]))`
	c.copied()
	c.run(`update("a"); update("b")
import os, threading
threading.Thread(target=lambda: client.admin.command("sleep", lock="w", lockTarget=d.name + ".a", secs=600), daemon=True).start()
while not ` + sleepers + `: pass
os._exit(0)`)
	defer c.run(`client.admin.command("killOp", op=` + sleepers + `[0]["opid"])`)
	c.expect(`update a {"_id":1,"n":1}`, `update b {"_id":1,"n":1}`)
}

// readsBesidePrepared shows, without the source, that the server's own look-up does not wait for a prepared transaction either.
func (c *failureCase) readsBesidePrepared() {
	c.run(`start = d.watch().resume_token
update("a"); update("b")
with client.start_session() as session, pymongo.timeout(60):
	session.start_transaction()
	d.a.delete_one({"_id": 1}, session=session)
	client.admin.command("prepareTransaction", session=session, writeConcern={"w": "majority"})
	d.other.insert_one({})
	stream = d.watch(full_document="updateLookup", resume_after=start)
	assert [stream.next()["fullDocument"]["n"] for _ in "ab"] == [1, 1]`)
}

// missesOneImage has a backlog in which only the first change lacks its images.
func (c *failureCase) missesOneImage() {
	c.PostImages = true
	c.copied()
	c.run(`update("a"); images("a"); d.a.insert_one({"_id": 2}); update("a", 2); d.a.delete_one({"_id": 2})`)
	c.expect(`insert a {"_id":2}`, `update a {"_id":2,"n":1}`, "delete a 2")
	c.expect("reload a", `read a {"_id":1,"n":1}`, "end a")
	st.Has(c.t, c.status(), "[] [the target of "+c.Database+".a may lack changes")
	c.Recopies = func() []database.Recopy {
		return []database.Recopy{{ID: "1", Table: database.TableName{Schema: c.Database, Name: "a"}}}
	}
	c.until("end a")
	st.Equal(c.t, []string{c.status()}, "[] []")
}

// keepsVersions updates and deletes documents while the source is down.
func (c *failureCase) keepsVersions() {
	warning := "updates of " + c.Database + ".a have no post-images"
	st.Has(c.t, fmt.Sprint(c.plan().Warnings), warning)
	c.copied()
	c.run(`update("a")
for name in "ab": d[name].insert_one({"_id": 2}); update(name, 2); update(name, 2); d[name].delete_one({"_id": 2})`)
	c.expect(`update a {"_id":1,"n":1}`, `insert a {"_id":2}`, "delete a 2",
		`insert b {"_id":2}`, `update b {"_id":2,"n":1}`, `update b {"_id":2,"n":2}`, "delete b 2")
	st.Has(c.t, c.status(), warning)
}

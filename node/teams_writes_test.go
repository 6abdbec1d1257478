package node

import (
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// A client of release 0.5 renames by creating a copy, and then dropping the original.
func TestTeamsCheckRenamesOfOldClients(t *testing.T) {
	bubble.Test(t, testTeamsCheckRenamesOfOldClients)
}

func testTeamsCheckRenamesOfOldClients(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: ['feed*'], read: {users: [ida]}}]\n")
	ann := c.pg("ann")
	createFeed(ann)
	ann.expect("CREATE VIEW v AS SELECT 1 AS x", "")
	const refused, done = "use a client of release 0.6", `"objects"`
	for _, step := range [][4]string{
		{"ann", "feed", "exposed", refused}, {"ida", "feed", "feed2", refused}, {"root", "v", "w", refused},
		{"carl", "feed", "feed2", done}, {"carl", "v", "w", done}, {"bob", "feed", "guessed", done},
	} {
		text := strings.Replace(c.definition(step[1]), "`"+step[1]+"`", "`"+step[2]+"`", 1)
		expectText(t, c.rest(step[0]).post("catalog", web.ObjectChange{Key: tableKey(step[2]), Text: text}), step[3])
	}
	ann.expect("CREATE TABLE copied LIKE feed", "")
}

func TestTeamsCheckInputsOfUpgrades(t *testing.T) { bubble.Test(t, testTeamsCheckInputsOfUpgrades) }

func testTeamsCheckInputsOfUpgrades(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: [feed], read: {users: [bob]}}]\n", "execution.checkpointing.interval=1s")
	createFeed(c.pg("ann"))
	c.pg("bob").run("CREATE TABLE o" + anySinkType + "; CREATE TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1'); " +
		"SET 'pipeline.name' = 'copy'; INSERT INTO o TABLE slow")
	c.await("it runs", func() bool { return strings.Contains(c.weir("bob", "list"), "RUNNING") })
	upgrade := func(user, query string) string {
		return c.weir(user, "sql", "-e", "SET 'pipeline.name' = 'copy'; INSERT INTO o "+query, "--upgrade", "copy", "--allow-non-restored-state")
	}
	for _, user := range []string{"bob", "root"} {
		expectText(t, upgrade(user, "SELECT n FROM feed"), "group:ads, who may not read")
	}
	c.editRules("users: [bob]", "groups: [ads]")
	expectText(t, upgrade("bob", "SELECT n FROM feed"), "exit 0")
	c.editRules("read: {groups: [ads]}", "read: {}")
	expectText(t, upgrade("root", "SELECT n + 1 FROM feed"), "exit 0") // it gains no input
}

func TestTeamsWorkBesideAnUnreadableObject(t *testing.T) {
	bubble.Test(t, testTeamsWorkBesideAnUnreadableObject)
}

func testTeamsWorkBesideAnUnreadableObject(t *testing.T) {
	kept, lost := clustersecret.Generate(), clustersecret.Generate()
	keys, key := keyFile(t, kept)
	c := startTeams(t, twoTeams+"tables: [{names: [feed], read: {}}]\n", key)
	c.pg("ann").expect("CREATE DATABASE shop", "")
	nodetest.Put(t, keys, lost+kept)
	c.pg("ann").expect("CREATE VIEW shop.v AS SELECT 1 AS x", "")
	c.p.Close()
	nodetest.Put(t, keys, kept)
	c = c.another(t, "weir.node.data-dir="+c.dir)
	c.leads(6)
	ann, bob := c.pg("ann"), c.pg("bob")
	createPay(bob)
	bob.expect("DROP MATERIALIZED TABLE pay; ALTER TABLE feed ADD x INT; DROP TABLE feed", "")
	for _, statement := range []string{"TABLE shop.v", "CREATE OR REPLACE VIEW shop.v AS SELECT 2 AS x", "DROP DATABASE shop CASCADE"} {
		ann.expect(statement, "!add the key")
		c.pg("root").expect(statement, "!add the key")
	}
	expectText(t, c.get("root", "tables/default_catalog.shop.v"), "add the key") // a job that reads it must not take it for dropped
	nodetest.Put(t, keys, kept+lost)
	ann.await("TABLE shop.v", "1")
	bob.expect("DROP VIEW shop.v", "!"+ofBilling)
}

// The manual states these numbers.
func TestTeamsCountRequestsForOwners(t *testing.T) { bubble.Test(t, testTeamsCountRequestsForOwners) }

func testTeamsCountRequestsForOwners(t *testing.T) {
	lead := startTeams(t, twoTeams+"tables: [{names: [feed], read: {users: ['*']}}, {names: [pay], alter: {users: [ann]}}]\n")
	createPay(lead.pg("ann"))
	other := lead.another(t, "weir.node.roles=taskmanager", "weir.join="+lead.gossip())
	var asked atomic.Int64 // the first answer to a Lookup has a table with all its inputs
	newLookup := other.Access.Guard.NewLookup
	other.Access.Guard.NewLookup = func() security.Lookup {
		asked.Add(1)
		return newLookup()
	}
	const lookup = "SELECT n FROM pay WHERE g = 'a'"
	for user, want := range map[string]int64{"root": 0, "ann": 0, "carl": 1, "bob": 1, "dash": 1} {
		s := other.pg(user)
		s.await(lookup, "4711")
		asked.Store(0)
		s.expect(lookup, "4711")
		if asked.Load() != want {
			t.Errorf("%s: %d requests, want %d", user, asked.Load(), want)
		}
	}
}

func TestAdvisedResumeQuotesNames(t *testing.T) { bubble.Test(t, testAdvisedResumeQuotesNames) }

func testAdvisedResumeQuotesNames(t *testing.T) {
	c := startTeams(t, "")
	ann, advice := c.pg("ann"), regexp.MustCompile(`ALTER MATERIALIZED TABLE .*? RESUME`)
	addInput(t, createFeed(ann), "1", "a,1\n")
	ann.expect("CREATE DATABASE `my.db`", "")
	for _, name := range []string{"`a.b`", "`a,b`", "`a b`", "`a, b`", "`a``b`", "`my.db`.`select`", "`" + strings.Repeat("long", 20) + "`"} {
		ann.expect("CREATE MATERIALIZED TABLE "+name+eachSecond+"TABLE feed", "")
		ann.await("TABLE "+name, "a|1")
		jobs, _ := c.Jobs(c.ctx)
		id := jobs[0].ID
		expectText(t, c.weir("ann", "stop", id), name+" RESUME")
		c.await("the diagnosis advises "+name, func() bool { return strings.Contains(c.get("ann", "diagnosis"), "TABLE "+name+" RESUME") })
		ann.expect(advice.FindString(c.weir("ann", "resume", id, "--from-savepoint", id)), "")
		expectText(t, c.get("ann", "overview"), `"jobs-running":1`)
		ann.expect("ALTER MATERIALIZED TABLE "+name+" SUSPEND", "")
	}
}

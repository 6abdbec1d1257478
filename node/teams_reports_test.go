package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// These tests repeat faults of ownership and rights that were reported on GitHub for other systems.

func TestTeamsReportsOnChanges(t *testing.T) { bubble.Test(t, testTeamsReportsOnChanges) }

func testTeamsReportsOnChanges(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: [shop.hidden, above], read: {}}]\n")
	ann, carl, bob, root := c.pg("ann"), c.pg("carl"), c.pg("bob"), c.pg("root")
	createPay(ann)
	ann.expect("CREATE VIEW v AS SELECT 1 AS x; CREATE MATERIALIZED TABLE daily"+eachDay+"SELECT 1 AS x", "")
	root.expect("CREATE INDEX by_n ON pay (n)", "")

	// StarRocks/starrocks#76566 and cockroachdb/cockroach#55191: one kind of DROP, and REFRESH, checked no rights.
	for _, statement := range []string{
		"DROP MATERIALIZED TABLE daily", "DROP MATERIALIZED TABLE IF EXISTS pay CASCADE", "ALTER MATERIALIZED TABLE daily REFRESH",
		"ALTER MATERIALIZED TABLE daily AS SELECT 2 AS x", "CREATE OR ALTER MATERIALIZED TABLE daily" + eachDay + "SELECT 2 AS x",
		"ALTER MATERIALIZED TABLE pay SUSPEND", "CREATE INDEX ON pay (g, n)", "DROP INDEX by_n", "DROP VIEW v", "ALTER VIEW v RENAME TO w",
		"CREATE OR REPLACE VIEW v AS SELECT 2 AS x", "STOP JOB '" + c.jobOf("pay") + "'",
	} {
		bob.expect(statement, "!"+ofBilling)
	}
	bob.expect("SHOW VIEWS", "v")

	// risingwavelabs/risingwave#13534: an owner could not use an admin's index.
	ann.expect("SELECT g FROM pay WHERE n = 4711", "a")

	// risingwavelabs/risingwave#11162: tools find the owner of a table in PostgreSQL's catalogs.
	for _, query := range []string{
		"SELECT tableowner FROM pg_tables WHERE tablename = 'pay'", "SELECT viewowner FROM pg_views",
		"SELECT rolname FROM pg_roles r JOIN pg_class c ON r.oid = c.relowner WHERE relname = 'feed'",
		"SELECT pg_get_userbyid(relowner) FROM pg_class WHERE relname = 'pay'",
	} {
		bob.expect(query, "group:billing")
	}

	// MaterializeInc/materialize#18551: an owner could not drop an index that another user had created, and CASCADE bypassed owners.
	carl.expect("DROP INDEX by_n", "")
	bob.expect("CREATE DATABASE shop; CREATE TABLE shop.a"+anySinkType, "")
	ann.expect("CREATE TABLE shop.hidden"+anySinkType, "")
	bob.expect("DROP DATABASE shop CASCADE", "!"+ofBilling)
	bob.expect("DROP TABLE IF EXISTS shop.hidden", "!"+ofBilling)
	bob.expect("SHOW TABLES FROM shop", "a")

	// trinodb/trino#3052: a team could not drop the tables of its members.
	carl.expect("DROP TABLE shop.hidden", "")
	bob.expect("CREATE VIEW shop.z AS SELECT 1 AS x", "")
	ann.expect("CREATE MATERIALIZED TABLE above"+eachDay+"TABLE shop.z", "")
	bob.expect("DROP DATABASE shop CASCADE", "!its owner must drop first")
	ann.expect("DROP MATERIALIZED TABLE above; SHOW TABLES FROM shop", "a z")
	bob.expect("CREATE TABLE shop.hidden"+anySinkType+"; DROP DATABASE shop CASCADE", "")

	root.expect("CREATE OR REPLACE VIEW v AS SELECT 3 AS x; ALTER VIEW v RENAME TO u", "")
	expectText(t, c.weir("root", "sql", "-e", "ALTER VIEW u RENAME TO w"), "exit 0")
	c.expectOwner("group:billing", "w")

	// trinodb/trino#9266: an owner could give a view to anyone. cockroachdb/cockroach#55273: users could not give one to themselves.
	// MaterializeInc/materialize#18516: an admin had to be a member of the new owner.
	for _, step := range [][3]string{
		{"ann", "root", "only an admin"}, {"ann", "group:ads", "only an admin"}, {"bob", "bob", ofBilling}, {"carl", "carl", "exit 0"},
		{"ann", "ann", "belongs to carl"}, {"root", "group:adds", "add it to teams"}, {"root", "group:ads", "exit 0"},
	} {
		expectText(t, c.weir(step[0], "owner", "w", "--to", step[1]), step[2])
	}
	// cockroachdb/cockroach#132929: reassigning the objects of an admin took those of all users.
	expectText(t, c.weir("root", "owner", "--of", "root", "--to", "bob"), "no jobs or objects")

	// A client cannot write an owner into a definition.
	forged := "-- ownership {\"owner\":\"ann\"}\n" + c.definition("w")
	c.rest("bob").post("catalog", web.ObjectChange{Key: tableKey("w"), Old: c.definition("w"), Text: forged})
	expectText(t, c.definition("w"), forged)
	c.expectOwner("group:ads", "w")
}

func TestTeamsReportsOnReads(t *testing.T) { bubble.Test(t, testTeamsReportsOnReads) }

func testTeamsReportsOnReads(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: [feed, private], read: {users: [bob, dash]}}]\n")
	ann, bob, changes := c.pg("ann"), c.pg("bob"), &subscriber{pgSession: c.pg("dash")}
	createPay(ann)
	ann.expect("CREATE VIEW private AS SELECT 1 AS x", "")
	const lookup = "SELECT n FROM pay WHERE g = 'a'"
	bob.expect("CREATE VIEW own AS "+lookup+"; TABLE own; TABLE private; "+lookup, "4711 1 4711")
	// The right of one member does not spread to the team.
	bob.expect("CREATE MATERIALIZED TABLE personal"+eachSecond+"TABLE feed; CREATE MATERIALIZED TABLE ours"+eachDay+"SELECT 1 AS x", "")
	c.expectOwner("bob", "personal", c.jobOf("personal"))
	bob.expect("ALTER MATERIALIZED TABLE ours AS TABLE private", "!group:ads, who may not read")
	changes.expect("BEGIN; DECLARE c CURSOR FOR SUBSCRIBE pay", "")
	changes.gets("RESET +I|a|4711")
	c.editRules("[bob, dash]", "[]")
	changes.gets("!" + ofBilling)
	for _, query := range []string{
		"TABLE own",                            // cockroachdb/cockroach#164664: a view kept working after its owner had lost the table
		"TABLE private",                        // risingwavelabs/risingwave#19049: views had no rights of their own
		"TABLE pay",                            // ClickHouse/ClickHouse#14451: a materialized view showed the rows of a forbidden source
		lookup,                                 // confluentinc/ksql#4158: look-ups read stored rows, and must still be checked against the source
		"CREATE TABLE similar_feed LIKE feed",  // trinodb/trino#4472: LIKE checked no rights
		"SHOW CREATE TABLE feed",               // trinodb/trino#1482: nor did SHOW CREATE
		"SHOW COLUMNS FROM pay",                // trinodb/trino#507: nor did SHOW COLUMNS
		"SELECT wrong FROM pay",                // ClickHouse/ClickHouse#42775: an error listed the columns
		"SELECT x FROM ours JOIN own ON x = n", // ClickHouse/ClickHouse#14149: the right to one side of a join was enough
		"SELECT CAST(g AS INT) FROM pay",       // MaterializeInc/materialize#38561: a cast that fails showed hidden values
		"CREATE MATERIALIZED TABLE copied AS TABLE own",
		"CREATE VIEW private AS SELECT 2 AS x",
	} {
		bob.expect(query, "!"+ofBilling)
		bob.expect(query, "!42501")
	}
	bob.expect("DROP VIEW own", "")
	ann.expect("ALTER VIEW private RENAME TO exposed", "!first add that name")

	// Until a table is filled from a public source, it still shows rows of the private one.
	ann.expect("CREATE TABLE slow (g STRING, n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')", "")
	ann.expect("ALTER MATERIALIZED TABLE pay AS SELECT g, SUM(n) AS n FROM slow WHERE 1 / (n - n) > 0 GROUP BY g", "")
	expectText(t, c.definition("pay"), "'previous'")
	bob.expect("TABLE pay", "!"+ofBilling)
}

// The leader keeps refreshing a table whose author has lost all rights to it.
func TestTeamsRefreshTransferredTables(t *testing.T) {
	bubble.Test(t, testTeamsRefreshTransferredTables)
}

func testTeamsRefreshTransferredTables(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: ['*'], read: {}}]\n")
	ann, bob := c.pg("ann"), c.pg("bob")
	ann.expect("CREATE VIEW v AS SELECT 1 AS x; "+
		"CREATE MATERIALIZED TABLE often FRESHNESS = INTERVAL '5' SECOND REFRESH_MODE = FULL AS TABLE v", "")
	expectText(t, c.weir("root", "owner", "v", "often", "--to", "group:ads"), "exit 0")
	ann.expect("TABLE often", "!belongs to group:ads")
	bob.expect("ALTER MATERIALIZED TABLE often SUSPEND; ALTER MATERIALIZED TABLE often RESUME; CREATE OR REPLACE VIEW v AS SELECT 2 AS x", "")
	bob.await("TABLE often", "2")
	expectText(t, c.get("bob", "jobs/"+c.jobOf("often")), `"author":"ann"`)
	bob.expect("ALTER MATERIALIZED TABLE often REFRESH; CREATE OR REPLACE VIEW v AS SELECT 3 AS x", "")
	c.editRules("billing, ads, audit", "ads, audit")
	bob.await("TABLE often", "3")

	// The checkpoint of a job that the cluster has forgotten still names the team.
	j, _ := c.p.Metadata.Find(c.jobOf("often"))
	for group, may := range map[string]bool{"ads": true, "audit": false} {
		ctx := security.WithUser(c.ctx, security.User{Name: "new", Groups: []string{group}, Method: security.ByToken})
		if err := c.Access.AuthorizeRestore(ctx, &checkpoint.Manifest{Run: "other" + j.Run}); (err == nil) != may {
			t.Errorf("%s: %v", group, err)
		}
	}
}

// The masks in a job's parameters stand for its passwords only for its own team.
func TestTeamsKeepTheirPasswords(t *testing.T) { bubble.Test(t, testTeamsKeepTheirPasswords) }

func testTeamsKeepTheirPasswords(t *testing.T) {
	c := startTeams(t, twoTeams)
	script := markedTable + "; CREATE TABLE o" + anySinkType + "; INSERT INTO o VALUES (1)"
	c.rest("ann").post("jobs", web.Submission{Program: "sql", Params: map[string]string{"script": script}})
	j, err := c.Job(c.ctx, c.onlyJob())
	if err != nil || strings.Contains(j.Config.Params["script"], marker) {
		t.Fatal(j, err)
	}
	again := web.Submission{Program: "sql", Params: j.Config.Params}
	expectText(t, c.rest("carl").post("graph", again), "fingerprint")
	expectText(t, c.rest("bob").post("graph", again), ofBilling)
}

package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

func TestEarlierNodesKeepOutCatalogsAndRenames(t *testing.T) {
	_, attach := startSource(t, false)
	port := portblock.For(t)
	n := startNode(t, nil, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "")
	s.expect("CREATE MATERIALIZED TABLE m AS SELECT 1 AS n; TABLE m", "1")
	n.p.Peers.Update(func(m *cluster.Meta) { m.KnowsChanges, m.Roles = false, cluster.TaskManager })
	wait.Until(t, "gossip has it", func() bool { return !n.p.Peers.Members()[0].KnowsChanges })
	s.expect(attach, "!without attached databases: upgrade all nodes")
	s.expect(alterTable+"m RENAME TO other", "!without renamed materialized tables: upgrade all nodes")
}

func TestAHiddenViewKeepsItsFunction(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startTeams(t, twoTeams+"tables: [{names: [hidden], read: {}}]\n")
		connect := func(user string) *pgSession {
			return pgConnect(t, c.port, "dbname=postgres sslmode=require user="+user+" password="+c.tokens[user])
		}
		ann, bob := connect("ann"), connect("bob")
		const function = "CREATE OR REPLACE FUNCTION scaled(n int) RETURNS int RETURN n * "
		ann.expect(function+"2", "")
		bob.expect("CREATE VIEW hidden AS SELECT scaled(1) AS n", "")
		ann.expect(function+"3", "!is called by a view that its owner must drop first")
		ann.expect("DROP FUNCTION scaled", "!is called by a view that its owner must drop first")
		bob.expect("DROP VIEW hidden", "")
		ann.expect(function+"3", "")
	})
}

func TestAttachedDatabaseWithUsers(t *testing.T) {
	b, attach := startSource(t, false)
	b.exec(`CREATE SCHEMA shop; CREATE TABLE shop.orders (id int PRIMARY KEY, v int); CREATE TABLE shop.stock (id int PRIMARY KEY);` +
		orderRows(2, 1))
	c := startTeams(t, twoTeams+"tables: [{names: [src], read: {}}, {names: [sold], read: {users: ['*']}}]\n")
	ann, bob, dash := c.pg("ann"), c.pg("bob"), c.pg("dash")
	ann.expect(attach+"; CREATE MATERIALIZED TABLE stocked"+eachSecond+"SELECT COUNT(*) AS n FROM src.shop.stock", "")
	ann.expect("CREATE MATERIALIZED TABLE sold AS SELECT SUM(v) AS v FROM src.shop.orders", "")
	ann.expect("CREATE MATERIALIZED TABLE draft AS SELECT MAX(v) AS v FROM src.shop.orders; "+alterTable+"draft RENAME TO most", "")
	ann.await("TABLE sold; TABLE most", "2 1")
	bob.expect("SHOW TABLES FROM src.shop", "!may not")
	dash.expect("SHOW TABLES FROM src.shop", "") // a reader sees no external catalog
	for _, other := range []*pgSession{bob, dash} {
		other.expect("TABLE sold", "2")
		for _, statement := range []string{
			"TABLE most", "TABLE src.shop.orders", "SHOW CREATE CATALOG src", "DROP CATALOG src",
			"ALTER CATALOG src SET ('username' = 'other')", "CREATE MATERIALIZED TABLE mine AS TABLE src.shop.orders",
		} {
			if got := other.run(statement); !strings.HasPrefix(got, "!") {
				t.Errorf("%s gives %q", statement, got)
			}
		}
	}

	// The leader runs no new plan with the owner's rights, so the readers wait for one RESUME.
	b.exec(retypeOrders(false, "bigint") + "; UPDATE shop.orders SET v = 5000000000; INSERT INTO shop.stock VALUES (1)")
	ann.await("TABLE stocked", "1")
	awaitState(ann, "most", "FAILED")
	ann.expect(alterTable+"sold RESUME", "")
	ann.await("TABLE sold; TABLE most", "10000000000 5000000000")
}

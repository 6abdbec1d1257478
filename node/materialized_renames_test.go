package node

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

const alterTable = "ALTER MATERIALIZED TABLE "

// The input is deleted first, so a table that lost its state would show it.
func TestRenamedTablesKeepTheirState(t *testing.T) { bubble.Test(t, testRenamedTablesKeepTheirState) }

func testRenamedTablesKeepTheirState(t *testing.T) {
	port := startPostgresNode(t, 3)
	s, pg := pgConnect(t, port, ""), pgConnect(t, port, "dbname=postgres")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\nb,2\n")
	const create = "CREATE MATERIALIZED TABLE "
	s.expect("SET 'parallelism.default' = '1'; "+create+"draft"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
	s.await("SELECT SUM(n) FROM draft", "3")
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	} else if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	s.expect("ALTER TABLE draft RENAME TO sums; CREATE INDEX by_n ON sums (n)", "")
	s.expect(create+"pairs AS SELECT SUM(sums.n * b.n) AS n FROM sums JOIN sums b USING (g); CREATE VIEW v AS TABLE sums; TABLE pairs", "5")
	s.expect(create+"paused AS SELECT MAX(n) AS n FROM sums; TABLE paused; "+alterTable+"paused SUSPEND", "2")
	pg.expect("ALTER MATERIALIZED VIEW IF EXISTS nothing RENAME TO x; ALTER MATERIALIZED VIEW Sums RENAME TO Totals; TABLE pairs", "5")
	if !strings.Contains(pg.notices, "until another table is called sums: v") {
		t.Errorf("notices: %s", pg.notices)
	}
	s.expect("SHOW INDEXES FROM totals", "~READY")
	s.expect("SHOW CREATE MATERIALIZED TABLE pairs", "~`totals` AS `sums` JOIN")
	s.expect("DROP MATERIALIZED TABLE totals", "!is read by pairs, paused")
	s.expect(alterTable+"totals RENAME TO feed", "!already exists")
	s.expect(alterTable+"totals SWAP WITH totals", "!with itself")

	// New tables take the earlier names.
	s.expect(create+"draft AS SELECT g, 10 * n AS n FROM totals; "+create+"sums AS SELECT SUM(n) AS n FROM draft; TABLE v", "30")
	s.expect(alterTable+"paused SWAP WITH sums; TABLE v; TABLE paused; "+alterTable+"sums RESUME", "2 30")
	addInput(t, dir, "2", "a,2\n")
	s.await("TABLE pairs; TABLE paused; TABLE sums", "13 50 3")
	s.expect(alterTable+"totals AS SELECT g, SUM(n) * 1.5 AS n FROM feed GROUP BY g; TABLE sums", "4.5")
	s.expect(alterTable+"paused AS TABLE sums; TABLE paused", "4.5")

	// Tables with jobs of their own.
	s.expect(create+"once AS SELECT 1 AS n; "+create+"daily"+eachDay+"SELECT 2 AS n; TABLE once", "1")
	s.expect("CREATE TEMPORARY VIEW mine AS TABLE feed; "+create+"own"+eachSecond+"SELECT SUM(n) + 1 AS n FROM mine", "")
	s.await("TABLE own", "3")
	s.expect(alterTable+"once SWAP WITH daily; "+alterTable+"own RENAME TO lone; TABLE once; TABLE daily; TABLE lone", "2 1 3")
	s.expect(alterTable+"once REFRESH; "+alterTable+"daily REFRESH; "+alterTable+"lone SUSPEND; "+alterTable+"lone RESUME", "")
	s.expect("TABLE once; TABLE daily; TABLE lone", "2 1 3")
	s.expect(alterTable+"lone SWAP WITH sums", "!if they share a job")
	s.expect(create+"outside AS TABLE lone; "+alterTable+"lone RENAME TO own", "!is read by outside from another job")
	for _, table := range []string{"once", "daily", "lone", "totals"} {
		s.expect("DROP MATERIALIZED TABLE "+table+" CASCADE", "")
	}
	if n := runningJobs(s); n != 0 || strings.Contains(s.notices, "remain") {
		t.Errorf("%d jobs run; notices: %s", n, s.notices)
	}
}

func TestQueriesDuringSwaps(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	port := startPostgresNode(t, 2)
	s := pgConnect(t, port, "")
	addInput(t, createFeed(s), "1", "a,1\n")
	s.expect("SET 'parallelism.default' = '1'", "")
	s.expect("CREATE MATERIALIZED TABLE blue"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
	for _, input := range []string{"blue", "feed"} { // one job, and two
		s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE green%sSELECT g, 2 * SUM(n) AS n FROM %s GROUP BY g", eachSecond, input), "")
		s.await("TABLE blue; TABLE green", "a|1 a|2")
		ctx, cancel := context.WithCancel(t.Context())
		var readers sync.WaitGroup
		for query, want := range map[string][]string{
			"SELECT n FROM blue WHERE g = 'a'": {"1", "2"}, "SELECT SUM(n) FROM green": {"1", "2"},
			"SELECT a.n + b.n FROM blue a JOIN green b USING (g)": {"3"},
		} {
			reader := pgConnect(t, port, "")
			readers.Go(func() {
				for ctx.Err() == nil && !t.Failed() {
					if got := reader.run(query); !slices.Contains(want, got) {
						t.Errorf("%s gives %q", query, got)
					}
				}
			})
		}
		for i := range 10 {
			s.expect(alterTable+"blue SWAP WITH green; SELECT n FROM blue WHERE g = 'a'", fmt.Sprint(2-i%2))
		}
		cancel()
		readers.Wait()
		s.expect("DROP MATERIALIZED TABLE green", "")
	}
}

func TestRenamedTablesKeepTheirRights(t *testing.T) { bubble.Test(t, testRenamedTablesKeepTheirRights) }

func testRenamedTablesKeepTheirRights(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: [feed, above], read: {}}]\n")
	ann, bob := c.pg("ann"), c.pg("bob")
	addInput(t, createFeed(ann), "1", "a,1\n")
	ann.expect("CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	ann.await("TABLE bag", "a|1")
	author, _, _ := strings.Cut(strings.TrimPrefix(c.definition("bag"), "-- "), "\n")
	c.pg("root").expect(alterTable+"bag RENAME TO kept", "")
	if !strings.Contains(c.definition("kept"), author[:strings.LastIndex(author, " ")]) {
		t.Errorf("the author was %s: %s", author, c.definition("kept"))
	}
	ann.expect("CREATE MATERIALIZED TABLE above AS TABLE kept; "+alterTable+"kept RENAME TO moved; TABLE above", "a|1")
	c.expectOwner("group:billing", "moved", "above")
	bob.expect("TABLE moved", "!may not")
	bob.expect("TABLE above", "!may not")
	ann.expect(alterTable+"above RENAME TO open", "!would have other rules")

	// A definition of another user does not reach the rows, neither by the earlier name nor by claiming it.
	asBob := security.WithUser(t.Context(), security.User{Name: "bob", Groups: []string{"ads"}})
	for name, want := range map[string]string{"bag": "has the rows of another table", "other": "was never called"} {
		err := c.PutObject(asBob, web.ObjectChange{Key: tableKey(name), Text: c.definition("moved")})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a copy of the definition as %s: %v", name, err)
		}
	}
	bob.expect("CREATE MATERIALIZED TABLE bag AS SELECT 1 AS n; TABLE bag", "1")
	ann.expect(alterTable+"bag RENAME TO mine", "!may not")
	ann.expect("DROP MATERIALIZED TABLE above; TABLE moved", "a|1")
}

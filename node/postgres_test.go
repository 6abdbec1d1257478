package node

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

func pgDial(t *testing.T, url string) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	config.DialFunc = dialer(t)
	return pgconn.ConnectConfig(t.Context(), config)
}

// pgQuery runs a script on a connection of its own, and returns the last result as psql -At prints it.
func pgQuery(t *testing.T, url, script string) (string, error) {
	c, err := pgDial(t, url)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close(t.Context()) }()
	return pgRows(t, c, script)
}

func pgRows(t *testing.T, c *pgconn.PgConn, script string) (text string, err error) {
	all, err := c.Exec(t.Context(), script).ReadAll()
	if err != nil {
		return "", err
	}
	for _, row := range all[len(all)-1].Rows {
		text += string(slices.Concat(row[0], []byte("|"), row[len(row)-1])) + "\n"
	}
	return text, nil
}

func TestPostgresUsers(t *testing.T) { bubble.Test(t, testPostgresUsers) }

func testPostgresUsers(t *testing.T) {
	dir, secret, port := t.TempDir(), newSecret(t), portblock.For(t)
	access := nodetest.Put(t, filepath.Join(dir, "access.yaml"), "roles: {viewer: {users: ['*']}, operator: {users: [ann]}}\n")
	tokens := map[string]string{}
	for _, name := range []string{"ann", "bob"} {
		_, out, _ := node(t, nil, "token", "new", name, "--access-file", access)
		tokens[name] = strings.TrimSpace(out)
	}
	n := startNode(t, nil, secret.setting(), "weir.access.file="+access, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	url := func(user, password, mode string) string {
		return fmt.Sprintf("host=127.0.0.1 port=%d dbname=weir user=%s password=%s sslmode=%s", port, user, password, mode)
	}
	refused := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for want, at := range map[string]string{
		"requires TLS": url("ann", tokens["ann"], "disable"), "unknown": url("ann", "wrong", "require"),
		"belong to user bob": url("ann", tokens["bob"], "require"), "needs the role operator": url("bob", tokens["bob"], "require"),
	} {
		_, err := pgQuery(t, at, "SELECT 1")
		refused(err, want)
	}
	c, err := pgDial(t, url("ann", tokens["ann"], "require"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(t.Context()) }()
	for script, want := range map[string]string{"SELEC 1": "42601", "SELECT * FROM nothing": "no table"} {
		_, err := pgRows(t, c, script)
		refused(err, want)
	}
	got, err := pgRows(t, c, "SELECT TRUE AS a, X'01' AS b")
	if got != "t|\\x01\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := pgRows(t, c, "CREATE TABLE ticks (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '10')"); err != nil {
		t.Fatal(err)
	}
	endless := c.Exec(t.Context(), "SELECT * FROM ticks")
	if endless.NextResult() {
		if err := c.CancelRequest(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	refused(endless.Close(), "57014")
	node(t, nil, "token", "revoke", "ann", "--access-file", access)
	n.await("the open connection is refused", func() bool {
		_, err = pgRows(t, c, "SHOW TABLES")
		return err != nil
	})
	refused(err, "revoked")
	if audit, _ := os.ReadFile(filepath.Join(n.dir, "audit.log")); !strings.Contains(string(audit), "PostgreSQL statement") {
		t.Errorf("the audit log: %s", audit)
	}
}

// TestMaterializedTableSurvivesKill kills the leader of three nodes while clients read. It reads with psql too, if that
// is installed.
func TestMaterializedTableSurvivesKill(t *testing.T) {
	if testing.Short() {
		t.Skip("starts three processes")
	}
	t.Parallel()
	var nodes []*nodeProcess
	var urls, addresses []string
	set := []string{sharedStore(t), "weir.bootstrap-expect=3", "taskmanager.numberOfTaskSlots=2"}
	for range 3 {
		port := portblock.For(t)
		n := startNodeProcess(t, nil, append(slices.Clone(set), fmt.Sprint("weir.postgres.port=", port))...)
		if nodes = append(nodes, n); len(nodes) == 1 {
			set = append(set, "weir.join="+n.at.Gossip)
		}
		urls = append(urls, "postgres://weir@"+net.JoinHostPort("127.0.0.1", fmt.Sprint(port))+"/weir?sslmode=disable")
		addresses = append(addresses, n.at.HTTP)
	}
	c := newClient(t, addresses...)
	const query = "SELECT n % 5 AS k, COUNT(*) AS c FROM numbers %s GROUP BY n % 5"
	wait.Until(t, "the table is created", func() bool {
		_, err := pgQuery(t, urls[0], `SET 'parallelism.default' = '3';
			CREATE TABLE IF NOT EXISTS numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '500',
				'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '3000');
			CREATE MATERIALIZED TABLE IF NOT EXISTS totals FRESHNESS = INTERVAL '1' SECOND AS `+strings.Replace(query, "%s", "", 1)+`;
			CREATE MATERIALIZED TABLE IF NOT EXISTS overall FRESHNESS = INTERVAL '1' SECOND AS SELECT COUNT(*) AS n, SUM(c) AS c FROM totals`)
		return err == nil
	})
	seen, turn := 0, 0
	read := func() { // from each node in turn; a failure is allowed, an older answer is not
		turn++
		got, err := pgQuery(t, urls[turn%3], "SELECT COALESCE(SUM(c), 0) FROM totals")
		if err != nil {
			t.Log(err)
			return
		}
		var sum int
		if _, err := fmt.Sscanf(got, "%d|", &sum); err != nil || sum < seen {
			t.Fatalf("got %q after %d", got, seen)
		}
		seen = sum
	}
	wait.Until(t, "the table has rows", func() bool { read(); return seen > 0 })
	leader := -1
	wait.Until(t, "somebody leads", func() bool {
		members, _ := c.Members(t.Context())
		leader = slices.IndexFunc(nodes, func(n *nodeProcess) bool {
			return slices.ContainsFunc(members, func(m web.Member) bool { return m.Leader && m.Name == n.at.Name })
		})
		return leader >= 0
	})
	t.Logf("the leader is killed at %d rows", seen)
	nodes[leader].kill()
	nodes[leader].again(t)
	wait.Until(t, "all input is counted", func() bool { read(); return seen >= 3000 })
	answer := func(script string) (got string) {
		var err error
		wait.Until(t, script, func() bool { got, err = pgQuery(t, urls[leader], script); return err == nil })
		return got
	}
	want := answer(strings.Replace(query, "%s", "/*+ OPTIONS('rows-per-second' = '1000000') */", 1) + " ORDER BY k")
	if got := answer("SELECT * FROM totals ORDER BY k"); got != want || got == "" {
		t.Errorf("the table has %q, and the batch query gives %q", got, want)
	}
	if got := answer("SELECT * FROM totals WHERE k = 3"); got != "3|600\n" {
		t.Errorf("the lookup gives %q", got)
	}
	wait.Until(t, "the job that follows the table has each row once", func() bool { return answer("SELECT * FROM overall") == "5|3000\n" })
	if psql, err := exec.LookPath("psql"); err == nil {
		wait.Until(t, "psql reads the table", func() bool {
			out, err := exec.CommandContext(t.Context(), psql, "-XAt", "-c", "SELECT * FROM totals ORDER BY k", urls[0]).CombinedOutput()
			t.Logf("psql: %s", out)
			return err == nil && strings.HasSuffix(string(out), want)
		})
	}
}

package node

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

var (
	transferKills = flag.Int("transfers.kills", 0, "how often TestTransfersUnderKills kills a node; 0 skips it")
	transferSeed  = flag.Uint64("transfers.seed", 1, "the seed of its transfers and kills")
)

// bank is a PostgreSQL with two tables whose balances add up to zero after each transaction.
type bank struct {
	*servertest.Database
	t *testing.T
}

const accounts = 2000 // in each table

func openBank(t *testing.T) bank {
	b := bank{servertest.Postgres(t), t}
	b.exec(fmt.Sprintf(`CREATE TABLE checking (id int PRIMARY KEY, branch int, cents bigint, transfers bigint);
		CREATE TABLE savings (LIKE checking INCLUDING ALL);
		INSERT INTO checking SELECT i, i %% 7, i, 0 FROM generate_series(1, %d) i;
		INSERT INTO savings SELECT id, id %% 5, -cents, 0 FROM checking`, accounts))
	return b
}

func (b bank) exec(script string) {
	b.t.Helper()
	if _, err := b.DB.ExecContext(b.t.Context(), script); err != nil {
		b.t.Fatal(err)
	}
}

func (b bank) ask(query string) (answer string) {
	b.t.Helper()
	if err := b.DB.QueryRowContext(b.t.Context(), query).Scan(&answer); err != nil {
		b.t.Fatal(err)
	}
	return answer
}

// source declares a table of the bank in Weir. All have one slot.
func (b bank) source(table string) string {
	return fmt.Sprintf(`CREATE TABLE IF NOT EXISTS %s (id INT, branch INT, cents BIGINT, transfers BIGINT, PRIMARY KEY (id) NOT ENFORCED)
		WITH ('connector' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'weir', 'password' = 'unused',
		'database-name' = 'postgres', 'schema-name' = 'public', 'table-name' = '%[1]s', 'slot.name' = 'bank')`, table, b.Port)
}

// transfer moves money between the tables until stop is called. Each transaction changes up to 100 rows of both, moves
// accounts to other branches, and gives one of them a new key.
func (b bank) transfer() (stop func()) {
	ctx, cancel := context.WithCancel(b.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for random := rand.New(rand.NewPCG(*transferSeed, 0)); ctx.Err() == nil; {
			n, cents := 1+random.IntN(50), random.IntN(1000)
			from, to := 1+random.IntN(accounts-n), 1+random.IntN(accounts-n)
			_, err := b.DB.ExecContext(b.t.Context(), fmt.Sprintf(`BEGIN;
				UPDATE checking SET cents = cents - %d, transfers = transfers + 1, branch = (branch + 1) %% 7 WHERE abs(id) BETWEEN %d AND %d;
				UPDATE savings SET id = -id WHERE abs(id) = %d;
				UPDATE savings SET cents = cents + %[1]d WHERE abs(id) BETWEEN %[4]d AND %d;
				COMMIT; SELECT pg_sleep(0.02)`, cents, from, from+n-1, to, to+n-1))
			if err != nil && ctx.Err() == nil {
				b.t.Error(err)
				return
			}
		}
	})
	stop = func() { cancel(); running.Wait() }
	b.t.Cleanup(stop)
	return stop
}

// stackedTables are three levels over the bank.
var stackedTables = []string{
	"accounts (PRIMARY KEY (kind, id) NOT ENFORCED)" + eachSecond +
		"SELECT 'checking' AS kind, * FROM checking UNION ALL SELECT 'savings ', * FROM savings",
	"branches" + eachSecond + "SELECT branch, SUM(cents) AS cents, SUM(transfers) AS transfers, COUNT(*) AS n FROM accounts GROUP BY branch",
	"total" + eachSecond + "SELECT SUM(cents) AS cents, SUM(transfers) AS transfers, SUM(n) AS n FROM branches",
}

// auditor checks reads of stackedTables. A read may fail, but an answer must be the bank after one transaction, at all
// levels, and not older than the previous one.
type auditor struct {
	t               *testing.T
	checked, failed int
	transfers       int64 // of the last answer
	versions        int   // the number of different answers
}

const audit = `SELECT CONCAT_WS(' ', CAST(a.cents AS STRING), CAST(b.cents AS STRING), CAST(t.cents AS STRING), CAST(a.n AS STRING),
	CAST(b.n AS STRING), CAST(t.n AS STRING), CAST(a.transfers - t.transfers AS STRING), CAST(b.transfers - t.transfers AS STRING)),
	t.transfers FROM total t, (SELECT SUM(cents) AS cents, SUM(transfers) AS transfers, SUM(n) AS n FROM branches) b,
	(SELECT SUM(cents) AS cents, SUM(transfers) AS transfers, COUNT(*) AS n FROM accounts) a`

func (a *auditor) read(url string) {
	got, err := pgQuery(a.t, url, audit)
	if err != nil {
		a.failed++
		a.t.Log(err)
		return
	}
	var transfers int64
	_, err = fmt.Sscanf(got, fmt.Sprintf("0 0 0 %d %[1]d %[1]d 0 0|%%d\n", 2*accounts), &transfers)
	if err != nil || transfers < a.transfers {
		a.t.Errorf("read %d is %q, after %d transfers", a.checked+1, got, a.transfers)
	}
	if transfers > a.transfers {
		a.versions++
	}
	a.checked, a.transfers = a.checked+1, transfers
}

// follow reads from each node in turn, until the tables have changed n times.
func (a *auditor) follow(urls []string, n int) {
	a.t.Helper()
	goal := a.versions + n
	wait.Until(a.t, "the tables advance", func() bool {
		for _, url := range urls {
			a.read(url)
		}
		return a.versions >= goal || a.t.Failed()
	})
}

// watch reads from one node until stop is called, so that kills also hit reads that are under way.
func watch(t *testing.T, url string) (stop func()) {
	a := &auditor{t: t}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil && !t.Failed() {
			a.read(url)
			wait.Elapse(200 * time.Millisecond) // a node that is down refuses at once
		}
		a.report()
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// settle compares the tables with the bank, in which nothing changes any more.
func (a *auditor) settle(b bank, url string) {
	want := b.ask("SELECT SUM(transfers) FROM checking")
	wait.Until(a.t, "the tables have all transfers", func() bool { a.read(url); return fmt.Sprint(a.transfers) == want })
	want = b.ask(`SELECT string_agg(branch || '|' || cents || E'\n', '' ORDER BY branch)
		FROM (SELECT branch, SUM(cents) AS cents FROM (TABLE checking UNION ALL TABLE savings) a GROUP BY branch) b`)
	if got, err := pgQuery(a.t, url, "SELECT branch, cents FROM branches ORDER BY branch"); got != want {
		a.t.Errorf("the branches are %q, %v; PostgreSQL has %q", got, err, want)
	}
	a.report()
}

func (a *auditor) report() {
	a.t.Logf("%d reads were checked, with %d different answers; %d failed", a.checked, a.versions, a.failed)
}

func weirURL(port int) string {
	return fmt.Sprintf("postgres://weir@127.0.0.1:%d/weir?sslmode=disable", port)
}

// Tables come and go while transfers run. All share one slot, which goes with the last of them.
func TestTransfers(t *testing.T) {
	b := openBank(t)
	port := startPostgresNode(t, 2)
	s, a, urls := pgConnect(t, port, ""), &auditor{t: t}, []string{weirURL(port)}
	stop := b.transfer()
	s.expect("SET 'parallelism.default' = '2';"+b.source("checking")+";"+b.source("savings"), "")
	s.expect("CREATE MATERIALIZED TABLE counted AS SELECT COUNT(*) AS n FROM checking; TABLE counted", fmt.Sprint(accounts))
	for _, table := range stackedTables { // the first adds savings to the slot
		s.expect("CREATE MATERIALIZED TABLE "+table, "")
	}
	s.expect("TABLE counted", fmt.Sprint(accounts))
	a.follow(urls, 2)
	s.expect("DROP MATERIALIZED TABLE counted", "")
	s.expect("CREATE MATERIALIZED TABLE own AS SELECT * FROM savings /*+ OPTIONS('password' = 'other') */",
		"!slot bank of table savings belongs to the materialized table accounts")
	a.follow(urls, 1)
	stop()
	a.settle(b, urls[0])
	if slots, jobs := b.ask("SELECT COUNT(*) FROM pg_replication_slots"), runningJobs(s); slots != "1" || jobs != 1 {
		t.Errorf("%s slots and %d jobs", slots, jobs)
	}

	// The log keeps the bad version of a row that has been corrected. The other tables pass it.
	const ratio = " MATERIALIZED TABLE ratio AS SELECT id, 10 / (branch + 1) AS r FROM checking WHERE id = 0"
	s.expect("CREATE"+ratio+"; TABLE ratio", "")
	b.exec("INSERT INTO checking VALUES (0, -1, 0, 0)")
	awaitState(s, "ratio", "FAILED")
	b.exec("UPDATE checking SET branch = 1 WHERE id = 0")
	s.expect("WAIT FOR LSN '"+b.ask("SELECT pg_current_wal_lsn()")+"' ON total WITH (TIMEOUT '3 min')", "")
	s.expect("ALTER"+ratio+"; TABLE ratio", "0|5")
	s.expect("SELECT cents, n FROM total", fmt.Sprint("0|", 2*accounts+1))

	s.expect("DROP MATERIALIZED TABLE accounts CASCADE", "")
	if slots := b.ask("SELECT COUNT(*) FROM pg_replication_slots"); slots != "1" {
		t.Errorf("%s slots while a table is left", slots)
	}
	s.expect("DROP MATERIALIZED TABLE ratio", "")
	if slots := b.ask("SELECT COUNT(*) FROM pg_replication_slots"); slots != "0" {
		t.Errorf("%s slots are left; notices: %s", slots, s.notices)
	}
}

// richest compares an index with a scan of the same checkpoint.
const richest = `SELECT a.n = b.n FROM (SELECT SUM(cents) AS n FROM (SELECT cents FROM accounts ORDER BY cents DESC LIMIT 500)) a,
	(SELECT SUM(cents) AS n FROM (SELECT cents FROM accounts ORDER BY -cents LIMIT 500)) b`

// TestTransfersUnderKills is make test-tables. Every second kill hits the leader, and every third follows a CREATE, so
// that it meets a job which is filling a table. Each follows a TRUNCATE and a reload.
func TestTransfersUnderKills(t *testing.T) {
	skipUnlessTables(t)
	b, a := openBank(t), &auditor{t: t}
	nodes, urls, addresses := startTableCluster(t)
	run := func(script string) {
		wait.For(t, script, func() error { _, err := pgQuery(t, urls[0], "SET 'parallelism.default' = '3';"+script); return err })
	}
	stop := b.transfer()
	run(b.source("checking") + ";" + b.source("savings"))
	for _, table := range stackedTables {
		run("CREATE MATERIALIZED TABLE IF NOT EXISTS " + table)
	}
	run("CREATE INDEX IF NOT EXISTS by_cents ON accounts (cents)")
	defer keepLedger(t, urls)()
	c, random := newClient(t, addresses...), rand.New(rand.NewPCG(*transferSeed, 1))
	var joined []string
	for _, url := range urls {
		defer watch(t, url)()
	}
	for kill := range *transferKills {
		a.follow(urls, 3)
		if got, err := pgQuery(t, urls[kill%3], richest); err == nil && got != "t|t\n" {
			t.Errorf("the index and a scan agree: %q", got)
		}
		victim := nodes[random.IntN(len(nodes))]
		if kill%2 == 0 {
			victim = leaderAmong(t, nodes, c.Members)
		}
		if kill%3 == 2 {
			joined = append(joined, fmt.Sprint("joined", kill))
			run("CREATE MATERIALIZED TABLE IF NOT EXISTS " + joined[len(joined)-1] + " AS SELECT SUM(cents) AS cents, COUNT(*) AS n FROM accounts")
		}
		b.exec(`BEGIN; LOCK savings; CREATE TEMPORARY TABLE kept ON COMMIT DROP AS TABLE savings;
			TRUNCATE savings; INSERT INTO savings TABLE kept; COMMIT`)
		t.Logf("kill %d, of %s, after %d reads", kill+1, victim.at.Name, a.checked)
		victim.kill()
		victim.again(t)
	}
	a.follow(urls, 3)
	stop()
	a.settle(b, urls[0])
	for _, table := range joined {
		if got, err := pgQuery(t, urls[0], "TABLE "+table); strings.TrimSpace(got) != fmt.Sprint("0|", 2*accounts) {
			t.Errorf("%s is %q, %v", table, got, err)
		}
	}
}

func skipUnlessTables(t *testing.T) {
	if *transferKills == 0 {
		t.Skip("make test-tables runs it")
	}
}

// startTableCluster starts three nodes. It returns them with their URLs for PostgreSQL's clients, and their HTTP addresses.
func startTableCluster(t *testing.T) (nodes []*nodeProcess, urls, addresses []string) {
	set := []string{sharedStore(t), "weir.bootstrap-expect=3", "taskmanager.numberOfTaskSlots=1"}
	for i := range 3 {
		port := portblock.For(t)
		n := startNodeProcess(t, nil, append(set[:len(set):len(set)], fmt.Sprint("weir.postgres.port=", port))...)
		if i == 0 {
			set = append(set, "weir.join="+n.at.Gossip)
		}
		nodes, urls, addresses = append(nodes, n), append(urls, weirURL(port)), append(addresses, n.at.HTTP)
	}
	return nodes, urls, addresses
}

// A client reads its own writes, long before the table's freshness has passed.
func TestWaitForLSN(t *testing.T) {
	skipUnlessTables(t)
	b := openBank(t)
	s := pgConnect(t, startPostgresNode(t, 2), "")
	s.expect(b.source("checking")+"; CREATE MATERIALIZED TABLE accounts FRESHNESS = INTERVAL '20' MINUTE AS TABLE checking", "")
	s.expect("CREATE MATERIALIZED TABLE total FRESHNESS = INTERVAL '20' MINUTE AS SELECT SUM(transfers) AS n FROM accounts", "")
	for i := 1; i <= 10; i++ {
		b.exec("UPDATE checking SET transfers = transfers + 1 WHERE id = 1")
		if i%3 == 0 {
			b.exec("UPDATE savings SET transfers = 1") // the log ends with a table that is not captured
		}
		lsn := b.ask("SELECT pg_current_wal_lsn()")
		if i%2 == 1 {
			s.expect("WAIT FOR LSN '"+lsn+"' ON total", "")
		} else if _, err := s.Exec(t.Context(), "WAIT FOR LSN $1 ON total WITH (TIMEOUT '1 min')", lsn); err != nil {
			t.Error(err)
		}
		s.expect("TABLE total", fmt.Sprint(i))
	}
	if row := strings.Split(s.run("SHOW MATERIALIZED TABLES LIKE 'total'"), "|"); !strings.HasSuffix(row[3], "s") || row[4] == "" {
		t.Errorf("a stacked table has no lag or no size: %q", row)
	}
	s.expect("WAIT FOR LSN 'FF/0' ON total WITH (TIMEOUT '300 ms')", "!total has not reached LSN FF/0 within 300ms")
	s.expect("ALTER MATERIALIZED TABLE accounts SUSPEND; WAIT FOR LSN 'FF/0' ON total", "!it is not being refreshed")
}

func leaderAmong(t *testing.T, nodes []*nodeProcess, list func(context.Context) ([]web.Member, error)) (leader *nodeProcess) {
	wait.Until(t, "somebody leads", func() bool {
		members, _ := list(t.Context()) // it is asked again
		for _, m := range members {
			for _, n := range nodes {
				if m.Leader && m.Name == n.at.Name {
					leader = n
				}
			}
		}
		return leader != nil
	})
	return leader
}

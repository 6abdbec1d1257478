package node

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
)

// subscriber reads a subscription through a cursor, on a connection of its own.
type subscriber struct {
	*pgSession
	position string
}

func subscribe(t *testing.T, port int, rest string) *subscriber {
	s := &subscriber{pgSession: pgConnect(t, port, "")}
	s.expect("BEGIN; DECLARE c CURSOR FOR SUBSCRIBE "+rest, "")
	return s
}

// gets fetches until there are other rows than progress, and compares them in any order. Their empty positions are left out.
func (s *subscriber) gets(want string) {
	s.t.Helper()
	var rows []string
	wait.Until(s.t, "the subscriber gets "+want, func() bool {
		got := s.run("FETCH 1000 FROM c")
		if strings.HasPrefix(got, "!") {
			if !strings.HasPrefix(want, "!") || !strings.Contains(got, want[1:]) {
				s.t.Fatalf("got %s, want %s", got, want)
			}
			rows = strings.Fields(want)
			return true
		}
		all := strings.Fields(got)
		s.position = strings.Split(all[len(all)-1], "|")[1]
		for _, row := range all[:len(all)-1] {
			rows = append(rows, strings.TrimRight(strings.Replace(row, "||", "|", 1), "|"))
		}
		return len(rows) > 0 || want == ""
	})
	if !slices.Equal(slices.Sorted(slices.Values(rows)), slices.Sorted(strings.FieldsSeq(want))) {
		s.t.Fatalf("got %v, want %s", rows, want)
	}
}

func TestSubscribe(t *testing.T) { bubble.Test(t, testSubscribe) }

func testSubscribe(t *testing.T) {
	port := startPostgresNode(t, 2)
	s := pgConnect(t, port, "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\nb,5\n")
	const sums = "SELECT g, SUM(n) AS n%s FROM feed GROUP BY g HAVING SUM(n) <> 0"
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE sums"+eachSecond+fmt.Sprintf(sums, ""), "")
	s.await("SELECT SUM(n) FROM sums", "6")
	live, idle := subscribe(t, port, "TO sums"), subscribe(t, port, "sums") // risingwavelabs/risingwave 18208: one never fetches
	live.gets("RESET +I|a|1 +I|b|5")
	start := "sums AFTER '" + live.position + "'"
	later := subscribe(t, port, "sums WITH (SNAPSHOT = FALSE)")
	later.gets("")
	addInput(t, dir, "2", "a,1\nb,-5\nc,2\n")
	const second = "-U|a|1 +U|a|2 -D|b|5 +I|c|2"
	live.gets(second)
	later.gets(second)

	// Positions outlive the job. A table without a key has duplicates.
	s.expect("CREATE MATERIALIZED TABLE bag AS SELECT n FROM sums", "")
	bag := subscribe(t, port, "bag") // MaterializeInc/materialize 24981: the first FETCH waits for the rows
	bag.gets("RESET +I|2 +I|2")
	addInput(t, dir, "3", "c,1\n")
	const third = "-U|c|2 +U|c|3"
	live.gets(third)
	bag.gets("-D|2 +I|3")
	subscribe(t, port, start).gets(second + " " + third)
	idle.gets("RESET +I|a|1 +I|b|5")
	idle.gets(second + " " + third)
	subscribe(t, port, "bag AFTER '"+live.position+"'").gets("RESET +I|2 +I|3")
	prepared := &subscriber{pgSession: pgConnect(t, port, "dbname=postgres")}
	prepared.expect("BEGIN", "")
	if _, err := prepared.Exec(t.Context(), "DECLARE c CURSOR FOR SUBSCRIBE sums AFTER $1", later.position); err != nil {
		t.Fatal(err)
	}
	prepared.gets(third)

	// risingwavelabs/risingwave 24842 and 26011: the retention can change, and old changes go.
	s.expect("CREATE OR ALTER MATERIALIZED TABLE sums WITH ('changelog.retention' = '2 s') AS "+fmt.Sprintf(sums, ""), "")
	wait.Elapse(4 * time.Second) // the retention, and a checkpoint
	subscribe(t, port, start+" WITH (SNAPSHOT = FALSE)").gets("!no longer has all changes after position")
	expired := subscribe(t, port, start)
	expired.gets("RESET +I|a|2 +I|c|3")
	if !strings.Contains(expired.notices, "'changelog.retention'") {
		t.Errorf("the notices of a gap: %s", expired.notices)
	}

	// risingwavelabs/risingwave 16764: a subscriber keeps its columns.
	s.expect("ALTER MATERIALIZED TABLE sums AS "+fmt.Sprintf(sums, ", COUNT(*) AS c"), "")
	live.gets("RESET +I|a|2 +I|c|3")
	addInput(t, dir, "4", "a,0\nc,-3\nd,4\n")
	live.gets("-D|c|3 +I|d|4")

	// risingwavelabs/risingwave 26675: a FETCH that waits can be interrupted.
	impatient := subscribe(t, port, "sums WITH (SNAPSHOT = FALSE)")
	impatient.expect("SET statement_timeout = '1s'", "")
	impatient.gets("!57014")
	s.expect("BEGIN ISOLATION LEVEL REPEATABLE READ; SUBSCRIBE sums", "!25001")
	s.expect("ROLLBACK; SUBSCRIBE feed", "!feed is not a materialized table")

	// MaterializeInc/materialize 6303, risingwavelabs/risingwave 17232
	s.expect("DROP MATERIALIZED TABLE sums CASCADE", "")
	live.gets("!it was dropped")
}

func TestSubscriptionsEndWithTheirTokens(t *testing.T) {
	bubble.Test(t, testSubscriptionsEndWithTheirTokens)
}

func testSubscriptionsEndWithTheirTokens(t *testing.T) {
	port, tokens := portblock.For(t), map[string]string{}
	access := nodetest.Put(t, filepath.Join(t.TempDir(), "access.yaml"), "roles: {reader: {users: [bob]}, operator: {users: [ann]}}\n")
	for _, name := range []string{"ann", "bob"} {
		_, out, _ := node(t, nil, "token", "new", name, "--access-file", access)
		tokens[name] = strings.TrimSpace(out)
	}
	n := startNode(t, nil, newSecret(t).setting(), "weir.access.file="+access, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	login := func(user string) *pgSession {
		return pgConnect(t, port, "sslmode=require user="+user+" password="+tokens[user])
	}
	login("ann").expect("CREATE MATERIALIZED TABLE answer AS SELECT 77 AS n", "")
	bob := &subscriber{pgSession: login("bob")}
	bob.expect("CREATE INDEX ON answer (n)", "!42501")
	bob.expect("BEGIN; DECLARE c CURSOR FOR SUBSCRIBE answer", "")
	bob.gets("RESET +I|77")

	script := strings.NewReader(`{"script": "SUBSCRIBE answer"}`)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+n.Access.Address+"/weir/v1/sql", script)
	if err != nil {
		t.Fatal(err)
	}
	request.Header = http.Header{"Authorization": {"Bearer " + tokens["bob"]}, "Content-Type": {"application/json"}}
	transport := &http.Transport{DialContext: dialer(t), TLSClientConfig: n.Access.Credentials.TLS.Client(), DisableKeepAlives: true}
	answer, err := transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }()
	lines := bufio.NewScanner(answer.Body)
	expectLine := func(want string) {
		t.Helper()
		for range 10 {
			if lines.Scan() && strings.Contains(lines.Text(), want) {
				return
			}
			t.Log(lines.Text())
		}
		t.Fatalf("no line has %s", want)
	}
	expectLine(`["+I",null,"77"]`)
	copier := login("bob")
	copied, w := io.Pipe()
	go func() { // ends with the token
		_, err := copier.PgConn().CopyTo(t.Context(), w, "COPY (SUBSCRIBE answer) TO STDOUT")
		w.CloseWithError(err)
	}()
	if _, err := copied.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	for name := range tokens {
		node(t, nil, "token", "revoke", name, "--access-file", access)
	}
	expectLine("has been revoked")
	bob.gets("!revoked")
	if rows, err := io.ReadAll(copied); !strings.Contains(string(rows), "\t77\n") || !strings.Contains(fmt.Sprint(err), "revoked") {
		t.Errorf("COPY gives %q, and ends with %v", rows, err)
	}
}

// ledger is a subscriber's copy of the table accounts. It commits the changes together with their position.
type ledger struct {
	t               *testing.T
	rows, staged    map[string]int // the cents of each line
	position        string
	commits, resets int
}

// Write takes one line of COPY.
func (l *ledger) Write(line []byte) (int, error) {
	const cents = 5 // after the op, the position, kind, id and branch
	fields := strings.Split(string(line), "\t")
	row := strings.Join(fields[2:], "|")
	switch _, has := l.staged[row]; {
	case fields[0] == "RESET":
		l.staged = map[string]int{}
		l.resets += min(l.commits, 1)
	case fields[0] == "PROGRESS":
		sum := 0
		for _, n := range l.staged {
			sum += n
		}
		if sum != 0 || len(l.staged) != 2*accounts {
			l.t.Errorf("at %s the subscriber has %d rows, with the sum %d", fields[1], len(l.staged), sum)
		}
		l.rows, l.position, l.commits = maps.Clone(l.staged), fields[1], l.commits+1
	case has != (line[0] == '-'):
		l.t.Errorf("after %s the subscriber cannot apply %q", l.position, line)
		return 0, io.ErrClosedPipe
	case has:
		delete(l.staged, row)
	default:
		l.staged[row], _ = strconv.Atoi(fields[cents]) // the sum shows a mistake
	}
	return len(line), nil
}

// keepLedger subscribes to the table accounts until stop is called. After an error it resumes at the next node.
func keepLedger(t *testing.T, urls []string) (stop func()) {
	l := &ledger{t: t}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		turn := 0
		for ; ctx.Err() == nil && !t.Failed(); turn++ {
			statement := "SUBSCRIBE accounts"
			if l.staged = maps.Clone(l.rows); l.position != "" {
				statement += " AFTER '" + l.position + "'"
			}
			if c, err := pgDial(t, urls[turn%len(urls)]); err == nil {
				_, err = c.CopyTo(ctx, l, "COPY ("+statement+") TO STDOUT")
				t.Log(err)
				_ = c.Close(ctx)
			}
			wait.Elapse(200 * time.Millisecond) // a node that is down refuses at once
		}
		t.Logf("the subscriber has checked %d positions, on %d connections", l.commits, turn)
		if l.commits == 0 || l.resets > 0 {
			t.Errorf("it was reset %d times", l.resets)
		}
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

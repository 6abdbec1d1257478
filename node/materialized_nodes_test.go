package node

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/settings"
)

// withoutLoopback is the network of a node that can be kept from calling its own HTTP port.
type withoutLoopback struct {
	network.Network
	own atomic.Value // the address
}

func (n *withoutLoopback) Dial(ctx context.Context, address string) (net.Conn, error) {
	if address == n.own.Load() {
		return nil, fmt.Errorf("the node calls itself at %s", address)
	}
	return n.Network.Dial(ctx, address)
}

// startWithoutLoopback starts a node on that network.
func startWithoutLoopback(t *testing.T, define ...string) *testNode {
	n := &testNode{t: t, ctx: t.Context(), dir: t.TempDir(), log: &logLines{}}
	define = append(define, "taskmanager.numberOfTaskSlots=1")
	set, err := settings.Read(settings.Sources{Define: append(append(freePorts(), "weir.node.data-dir="+n.dir), define...)})
	if err != nil {
		t.Fatal(err)
	}
	log, ring := server.Logger(set, n.log)
	host := &withoutLoopback{Network: bubble.Network(t)}
	p, err := server.StartOn(server.Machine{Clock: &testClock{}, Network: host}, set, nil, log, ring)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	n.nodeAPI = apiOf(p)
	host.own.Store(n.Access.Address)
	return n
}

// A second node serves all kinds of reads, to an operator and to a reader. The leader audits each request that it sends rows for.
// Neither node connects to itself, also for DDL.
func TestEveryNodeServesReads(t *testing.T) { bubble.Test(t, testEveryNodeServesReads) }

func testEveryNodeServesReads(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	access := nodetest.Put(t, filepath.Join(t.TempDir(), "access.yaml"),
		"roles: {reader: {users: [dash]}, operator: {users: [ann]}, viewer: {users: [eve]}}\n")
	tokens := map[string]string{}
	for _, name := range []string{"ann", "dash", "eve"} {
		_, out, _ := node(t, nil, "token", "new", name, "--access-file", access)
		tokens[name] = strings.TrimSpace(out)
	}
	secret, store, users := newSecret(t).setting(), sharedStore(t), "weir.access.file="+access
	ports := []int{portblock.For(t), portblock.For(t)}
	login := func(node int, user string) *pgSession {
		return pgConnect(t, ports[node], "sslmode=require user="+user+" password="+tokens[user])
	}
	lead := startWithoutLoopback(t, secret, store, users, fmt.Sprint("weir.postgres.port=", ports[0])).leads(1)
	owner := login(0, "ann")
	dir := createFeed(owner)
	addInput(t, dir, "first", "a,1\nb,5\n")
	owner.expect("CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g; CREATE INDEX ON sums (n)", "")
	other := startWithoutLoopback(t, secret, store, users, fmt.Sprint("weir.postgres.port=", ports[1]), "weir.join="+lead.gossip())
	ann, dash, changes := login(1, "ann"), login(1, "dash"), &subscriber{pgSession: login(1, "dash")}
	ann.await("SELECT COUNT(*) FROM sums", "2")
	changes.expect("BEGIN; DECLARE c CURSOR FOR SUBSCRIBE sums", "")
	changes.gets("RESET +I|a|1 +I|b|5")
	const lookup = "SELECT n FROM sums WHERE g = 'b'"
	frozen := login(1, "dash")
	frozen.expect("BEGIN ISOLATION LEVEL REPEATABLE READ; "+lookup, "5")
	for n := 6; n < 20; n++ { // longer than one read holds a checkpoint
		addInput(t, dir, fmt.Sprint(n), "b,1\n")
		owner.await(lookup, fmt.Sprint(n))
		[]*pgSession{ann, dash}[n%2].expect(lookup+"; SELECT n FROM sums ORDER BY n DESC LIMIT 1; SELECT MAX(n) FROM sums", fmt.Sprint(n, n, n))
		changes.gets(fmt.Sprintf("-U|b|%d +U|b|%d", n-1, n))
	}
	frozen.expect(lookup+"; COMMIT", "5")
	ann.expect("CREATE MATERIALIZED TABLE total AS SELECT SUM(n) AS n FROM sums", "")
	owner.expect("TABLE total; ALTER MATERIALIZED TABLE sums SUSPEND", "20")
	ann.expect("SHOW MATERIALIZED TABLES", "~SUSPENDED")
	ann.expect("SHOW JOBS", "~CANCELED")

	for _, n := range []*testNode{lead, other} {
		for _, c := range [][3]string{
			{"dash", "SELECT g, n FROM sums ORDER BY n", `["b","19"]`}, {"dash", "SELECT * FROM feed", "there is no table"},
			{"dash", "TABLE sums; DROP MATERIALIZED TABLE sums", "may only query"}, {"dash", "EXPLAIN TABLE sums", "may only query"},
			{"dash", "SET 'parallelism.default' = '2'", "may only query"}, {"dash", "INSERT INTO feed VALUES ('a', 1)", "may only query"},
			{"eve", "TABLE sums", "needs the role operator"},
		} {
			got := userOf{testNode: n, token: tokens[c[0]]}.post("sql", map[string]string{"script": c[1]})
			if !strings.Contains(got, c[2]) || strings.Contains(got, `"plan"`) {
				t.Errorf("%s, %s: want %s in %s", c[0], c[1], c[2], got)
			}
		}
	}
	for _, path := range []string{"catalog", "jobs", "tables/default_catalog.default_database.sums"} {
		got := userOf{testNode: other, token: tokens["dash"]}.call("GET", "https://"+other.Access.Address+"/weir/v1/"+path, nil)
		if !strings.Contains(got, "may not") {
			t.Errorf("a reader gets %s: %s", path, got)
		}
	}
	if audit, err := os.ReadFile(filepath.Join(lead.dir, "audit.log")); err != nil || strings.Contains(string(audit), "GET /weir/v1/tables/") {
		t.Errorf("the leader has sent rows: %v\n%s", err, audit)
	}
	audit, err := os.ReadFile(filepath.Join(other.dir, "audit.log"))
	for _, request := range []string{"SQL scan", "POST /weir/v1/catalog", `POST /weir/v1/changes"`} {
		if !regexp.MustCompile(`"ann".*` + request).Match(audit) {
			t.Errorf("%s is not audited: %v\n%s", request, err, audit)
		}
	}
	audit, err = os.ReadFile(filepath.Join(lead.dir, "audit.log"))
	for _, action := range []string{"alter", "control"} {
		if !regexp.MustCompile(`"ann".*("change .*"` + action + `"|"` + action + `".*"change )`).Match(audit) {
			t.Errorf("the leader has not audited the action %s of a change: %v\n%s", action, err, audit)
		}
	}
}

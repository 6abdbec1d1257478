package node

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

const (
	teamRoles   = "roles: {admin: {groups: [platform]}, operator: {groups: [billing, ads, audit, oncall]}, reader: {groups: [boards]}}\n"
	twoTeams    = "teams: [billing, ads]\n"
	inDefault   = "default_catalog.default_database."
	eachDay     = " FRESHNESS = INTERVAL '1' DAY REFRESH_MODE = FULL AS "
	ofBilling   = "belongs to group:billing"
	anySinkType = " (n INT) WITH ('connector' = 'blackhole')"
)

var teamGroups = map[string]string{
	"root": "platform", "ann": "billing", "carl": "billing", "bob": "ads", "ida": "audit", "otto": "oncall", "dash": "boards",
}

// teamNode is a node of a cluster with the users of teamGroups.
type teamNode struct {
	*testNode
	files         string // the directory with the access file, the authority and the tokens
	common        []string
	tokens        map[string]string
	port, gateway int
}

func startTeams(t *testing.T, rules string, define ...string) teamNode {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	c, secret := teamNode{files: t.TempDir(), tokens: map[string]string{}}, newSecret(t)
	access := nodetest.Put(t, filepath.Join(c.files, "access.yaml"), teamRoles+rules)
	for user, group := range teamGroups {
		_, out, _ := node(t, nil, "token", "new", user, "--group", group, "--access-file", access)
		c.tokens[user] = strings.TrimSpace(out)
		nodetest.Put(t, filepath.Join(c.files, user), out)
	}
	authorities, _ := secret.Authorities()
	nodetest.Put(t, filepath.Join(c.files, "ca.pem"), string(authorities))
	c.common = append([]string{secret.setting(), sharedStore(t), "weir.access.file=" + access, "taskmanager.numberOfTaskSlots=6"}, define...)
	c = c.another(t)
	c.leads(6)
	return c
}

func (c teamNode) another(t *testing.T, define ...string) teamNode {
	c.port, c.gateway = portblock.For(t), portblock.For(t)
	ports := []string{fmt.Sprint("weir.postgres.port=", c.port), fmt.Sprint("sql-gateway.endpoint.rest.port=", c.gateway)}
	c.testNode = startNode(t, []Job{crossedJob()}, slices.Concat(c.common, ports, define)...)
	return c
}

func (c teamNode) pg(user string) *pgSession {
	s := pgConnect(c.t, c.port, "sslmode=require user="+user+" password="+c.tokens[user])
	s.run("SET 'parallelism.default' = '1'")
	return s
}

// once runs a script on a connection of its own.
func (c teamNode) once(user, script string) string {
	s := c.pg(user)
	defer func() { _ = s.Close(c.ctx) }()
	return s.run(script)
}

func (c teamNode) rest(user string) userOf {
	return userOf{c.testNode, c.tokens[user], "http://" + portblock.Address(c.gateway) + "/v1/sessions"}
}

func (c teamNode) get(user, path string) string {
	return c.rest(user).call(http.MethodGet, "https://"+c.Access.Address+"/weir/v1/"+path, nil)
}

func (c teamNode) weir(user string, args ...string) string {
	login := []string{"--node", c.Access.Address, "--ca", filepath.Join(c.files, "ca.pem"), "--token-file", filepath.Join(c.files, user)}
	code, out, errOut := node(c.t, []Job{crossedJob()}, slices.Concat(args, login)...)
	return fmt.Sprintf("exit %d\n%s%s", code, out, errOut)
}

func (c teamNode) expectOwner(owner string, names ...string) {
	c.t.Helper()
	for _, name := range names {
		if got := c.weir("bob", "owner", name); !strings.HasPrefix(got, "exit 0") || !slices.Contains(strings.Fields(got), owner) {
			c.t.Errorf("want the owner %s of %s: %s", owner, name, got)
		}
	}
}

func tableKey(name string) string { return "table\x00default_catalog\x00default_database\x00" + name }

// definition returns the stored text of a table.
func (c teamNode) definition(table string) string {
	objects, _ := c.Objects(c.ctx)
	return objects[tableKey(table)]
}

// jobOf returns the newest job that is named after a table.
func (c teamNode) jobOf(table string) string {
	all, _ := c.Jobs(c.ctx)
	return all[slices.IndexFunc(all, func(j web.Job) bool { return j.Name == web.TableJobPrefix+inDefault+table })].ID
}

func (c teamNode) editRules(old, text string) {
	path := filepath.Join(c.files, "access.yaml")
	content, _ := os.ReadFile(path)
	nodetest.Put(c.t, path, strings.Replace(string(content), old, text, 1))
	c.Access.Guard.Reload()
}

// createPay creates the source feed, and the table pay with the row (a, 4711).
func createPay(s *pgSession) (feed string) {
	feed = createFeed(s)
	addInput(s.t, feed, "1", "a,4711\n")
	s.expect("CREATE MATERIALIZED TABLE pay"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
	s.await("TABLE pay", "a|4711")
	return feed
}

// wayOfAccess is something that the allowed users can do, with want in the answer. All others must be told who owns the object.
type wayOfAccess struct {
	name, allowed, want string
	try                 func(c teamNode, user string) string
}

const payReaders, payWriters = "root ann carl otto ida", "root ann carl otto"

func waysThroughSQL() (all []wayOfAccess) {
	for port, run := range map[string]func(c teamNode, user, script string) string{
		"PostgreSQL": teamNode.once,
		"gateway":    func(c teamNode, user, script string) string { return c.rest(user).throughGateway(script) },
		"weir sql":   func(c teamNode, user, script string) string { return c.weir(user, "sql", "-e", script) },
		"POST /sql": func(c teamNode, user, script string) string {
			return c.rest(user).post("sql", map[string]string{"script": script})
		},
	} {
		for _, s := range [][3]string{
			{"TABLE pay", payReaders, "4711"}, {"SELECT n FROM pay WHERE g = 'a'", payReaders, "4711"}, {"TABLE v", payReaders, "4711"},
			{"TABLE stacked", payReaders, "4711"}, {"TABLE daily", payReaders, "4711"}, {"TABLE published", payReaders + " bob dash", "4711"},
			{"SHOW CREATE TABLE feed", payWriters, "filesystem"}, {"ALTER MATERIALIZED TABLE daily SUSPEND", payWriters, ""},
			{"ALTER TABLE feed SET ('source.monitor-interval' = '200 ms')", payWriters, ""},
		} {
			if port == "gateway" { // its first page may have no rows
				s[2] = "resultType"
			}
			if port == "gateway" || port == "weir sql" {
				s[1] = strings.TrimSuffix(s[1], " dash")
			}
			all = append(all, wayOfAccess{port + ": " + s[0], s[1], s[2], func(c teamNode, user string) string { return run(c, user, s[0]) }})
		}
	}
	return all
}

func otherWays(lead teamNode) []wayOfAccess {
	job, id := lead.jobOf("pay"), regexp.MustCompile(`\s'id' = '(\w+)'`).FindStringSubmatch(lead.definition("pay"))[1]
	get := func(path string) func(teamNode, string) string {
		return func(c teamNode, user string) string { return c.get(user, path) }
	}
	post := func(path string, body any) func(teamNode, string) string {
		return func(c teamNode, user string) string { return c.rest(user).post(path, body) }
	}
	pg := func(script string) func(teamNode, string) string {
		return func(c teamNode, user string) string { return c.once(user, script) }
	}
	script := "CREATE TABLE " + inDefault + "pay (g STRING, n INT) WITH ('connector' = 'materialized', 'freshness' = '1s', 'id' = '" + id +
		"'); CREATE TABLE o" + anySinkType + "; INSERT INTO o SELECT n FROM pay"
	reading := web.Submission{Program: "sql", Params: map[string]string{"script": script}}
	savepoint, err := lead.Savepoint(lead.ctx, job, lead.t.TempDir())
	if err != nil {
		lead.t.Fatal(err)
	}
	restoring := reading
	restoring.FromSavepoint, restoring.AllowNonRestored = savepoint, true
	view := web.ObjectChange{Key: tableKey("v"), Old: lead.definition("v"), Text: lead.definition("v")}
	return []wayOfAccess{
		{"rows", payReaders, `"rows"`, get("tables/" + inDefault + "pay?filter={}&id=" + id)},
		{"rows by POST", payReaders, `"rows"`, post("tables/"+inDefault+"pay", web.TableSelection{ID: id, Filter: "{}"})},
		{"SUBSCRIBE", payReaders, "", pg("BEGIN; DECLARE c CURSOR FOR SUBSCRIBE pay; FETCH 1 FROM c; ROLLBACK")},
		{"lookup join", payReaders, "", pg("EXPLAIN SELECT n FROM (SELECT 'a' AS k, PROCTIME() AS t) s " +
			"JOIN pay FOR SYSTEM_TIME AS OF s.t ON g = k")},
		{"a job that reads", payReaders, "fingerprint", post("graph", reading)},
		{"restore", payWriters, "fingerprint", post("graph", restoring)},
		{"state", payWriters, "", get("jobs/" + job + "/state")},
		{"state by Flink's id", payWriters, "", get("jobs/" + web.FlinkJobID(job) + "/state")},
		{"traces", payWriters, "spans", get("jobs/" + job + "/traces")},
		{"samples", payWriters, "spans", get("jobs/" + job + "/traces?sample=1.0")},
		{"catalog", "root ann carl", "objects", post("catalog", view)},
		{"transfer", "root ann carl", "objects", post("owners", web.Transfer{Object: inDefault + "daily", To: "group:billing"})},
		{"savepoint", payWriters, "exit 0", func(c teamNode, user string) string { return c.weir(user, "savepoint", job) }},
	}
}

// Each user tries each way to a team's tables, at the leader and at a node without the metadata.
func TestTeamsThroughEveryPort(t *testing.T) { bubble.Test(t, testTeamsThroughEveryPort) }

func testTeamsThroughEveryPort(t *testing.T) {
	lead := startTeams(t, twoTeams+`tables:
- {names: [feed], read: {}}
- {names: [pay, daily], read: {groups: [audit]}}
- {names: [published], read: {users: ['*']}}
- {names: [feed, pay, stacked, published, daily], alter: {users: [ann, otto]}}
- {names: [v], read: {users: ['*']}}
`)
	ann := lead.pg("ann")
	createPay(ann)
	ann.expect("CREATE VIEW v AS TABLE pay; CREATE MATERIALIZED TABLE stacked AS SELECT n FROM v; TABLE stacked", "4711")
	ann.expect("CREATE MATERIALIZED TABLE published AS SELECT MAX(n) AS n FROM stacked; TABLE published", "4711")
	ann.expect("CREATE MATERIALIZED TABLE daily"+eachDay+"SELECT 4711 AS n", "")
	other := lead.another(t, "weir.node.roles=taskmanager", "weir.join="+lead.gossip())
	other.await("it knows the leader", func() bool { return strings.HasPrefix(other.weir("bob", "list"), "exit 0") })
	failure := regexp.MustCompile(`^!|^exit [^0]|"errors?":`)
	for _, way := range slices.Concat(waysThroughSQL(), otherWays(lead)) {
		for user := range teamGroups {
			for _, c := range []teamNode{lead, other} {
				got, allowed := way.try(c, user), slices.Contains(strings.Fields(way.allowed), user)
				explained := strings.Contains(got, ofBilling) || user == "dash" && strings.Contains(got, "the role")
				if failure.MatchString(got) == allowed || allowed && !strings.Contains(got, way.want) || !allowed && !explained {
					t.Errorf("%s, as %s (allowed: %t, leader: %t): %.300s", way.name, user, allowed, c.port == lead.port, got)
				}
			}
		}
	}
	for _, user := range []string{"bob", "dash"} {
		other.pg(user).expect("SHOW TABLES; SELECT table_name FROM information_schema.tables ORDER BY 1", "published v published v")
	}
	expectText(t, other.weir("ann", "backup", filepath.Join(t.TempDir(), "backup")), "needs the role admin")
	lead.pg("otto").expect("CREATE INDEX ON pay (n); ALTER MATERIALIZED TABLE daily REFRESH", "")
	other.expectOwner("group:billing", "feed", "pay", "daily", lead.jobOf("pay"), lead.jobOf("daily"))
}

func TestTeamsDoNotShareJobs(t *testing.T) { bubble.Test(t, testTeamsDoNotShareJobs) }

func testTeamsDoNotShareJobs(t *testing.T) {
	c := startTeams(t, twoTeams+"tables: [{names: [clicks], read: {}}]\n")
	ann, carl, bob, root := c.pg("ann"), c.pg("carl"), c.pg("bob"), c.pg("root")
	feed := createPay(ann)
	root.expect("CREATE MATERIALIZED TABLE ratio AS SELECT 1 / (4712 - n) AS r FROM pay; TABLE ratio", "1")
	job := c.jobOf("pay")
	bob.expect("CREATE MATERIALIZED TABLE clicks"+eachSecond+"SELECT MAX(n) AS m FROM pay; TABLE clicks", "4711")
	expectText(t, bob.notices, ofBilling)
	root.expect("CREATE MATERIALIZED TABLE mixed AS SELECT n FROM pay JOIN clicks ON n = m; TABLE mixed", "4711")
	ann.expect("TABLE mixed", "!belongs to group:ads")
	root.expect("DROP MATERIALIZED TABLE mixed; ALTER MATERIALIZED TABLE clicks AS SELECT MIN(n) AS m FROM pay", "")
	if c.jobOf("pay") != job {
		t.Error("the table of another team has restarted the job")
	}
	c.expectOwner("group:billing", "ratio", job)
	c.expectOwner("group:ads", "clicks", c.jobOf("clicks"))
	carl.expect("DROP MATERIALIZED TABLE pay CASCADE", "!its owner must drop first")
	bob.expect("DROP MATERIALIZED TABLE clicks", "")

	expectText(t, c.weir("root", "owner", "ratio", "--to", "group:ads"), "--shared")
	expectText(t, c.weir("root", "owner", job, "--to", "group:ads", "--shared"), "exit 0")
	c.expectOwner("group:ads", "pay", "ratio", job)
	addInput(t, feed, "2", "a,1\n") // the leader still detaches a table that fails
	awaitState(bob, "ratio", "FAILED")
	bob.await("TABLE pay", "a|4712")
	c.expectOwner("group:ads", "pay", "ratio", c.jobOf("pay"))
	bob.expect("ALTER MATERIALIZED TABLE pay SUSPEND", "")
	ann.expect("DROP MATERIALIZED TABLE ratio", "!belongs to group:ads")

	expectText(t, c.weir("root", "owner", "--of", "group:ads", "--to", "group:billing"), "exit 0")
	expectText(t, c.get("bob", "jobs/"+c.jobOf("pay")+"/state"), ofBilling)
	carl.expect("ALTER MATERIALIZED TABLE pay RESUME; DROP MATERIALIZED TABLE pay CASCADE", "")
}

func TestTeamsKeepWhatTheyOwn(t *testing.T) { bubble.Test(t, testTeamsKeepWhatTheyOwn) }

func testTeamsKeepWhatTheyOwn(t *testing.T) {
	_, key := keyFile(t, clustersecret.Generate())
	c := startTeams(t, twoTeams, key)
	createPay(c.pg("ann"))
	params := map[string]string{"count": endless, "output": t.TempDir()}
	job := web.Submission{Key: strings.Repeat("1", 32), Program: "crossed", Parallelism: 1, Params: params}
	id := web.JobID(job.Program, job.Key)
	expectText(t, c.rest("ida").post("jobs", job), `"id":"`+id)
	expectText(t, c.weir("root", "owner", "crossed", "--to", "group:billing"), "exit 0")
	c.await("both jobs run", func() bool { return strings.Count(c.get("ida", "jobs"), `"state":"RUNNING"`) == 2 })
	expectText(t, c.rest("ida").post("jobs", job), `"id":"`+id) // a repeated submission still finds its job
	objects := []web.ChangedObject{{Key: tableKey("sink"), Text: "CREATE TABLE " + inDefault + "sink" + anySinkType}}
	c.rest("carl").post("changes", web.ChangeRequest{Key: strings.Repeat("2", 32), Job: id, Next: &job, Objects: objects})
	expectText(t, c.weir("carl", "changes", id, "--watch"), "version 2 runs")
	expectText(t, c.weir("ida", "cancel", "crossed"), ofBilling)
	backup, dir := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "data")
	expectText(t, c.weir("root", "backup", backup), "exit 0")
	if code, _, errOut := node(t, nil, "restore", backup, "--data-dir", dir); code != 0 {
		t.Fatal(errOut)
	}
	for _, dir := range []string{c.dir, dir} {
		c.p.Close()
		c = c.another(t, "weir.node.data-dir="+dir)
		c.await("it leads", func() bool { return c.Leading() == nil })
		c.expectOwner("group:billing", "feed", "pay", "sink", "crossed", c.jobOf("pay"))
		c.pg("bob").expect("ALTER TABLE feed ADD x INT", "!"+ofBilling)
	}
}

// An access file without teams protects only new materialized tables and their inputs. Objects from before owners stay open.
func TestTeamsAreOptional(t *testing.T) { bubble.Test(t, testTeamsAreOptional) }

func testTeamsAreOptional(t *testing.T) {
	c := startTeams(t, "")
	ann, bob := c.pg("ann"), c.pg("bob")
	upgraded := func(is bool) {
		c.p.Peers.Update(func(m *cluster.Meta) { m.KnowsChanges = is })
		c.await("gossip has it", func() bool { return c.p.Peers.Members()[0].KnowsChanges == is })
	}
	ann.expect("CREATE MATERIALIZED TABLE early"+eachDay+"SELECT 1 AS x", "")
	upgraded(false)
	text := c.definition("early") // it is stored again, as by a client of release 0.5
	c.rest("ann").post("catalog", web.ObjectChange{Key: tableKey("early"), Old: text})
	c.rest("ann").post("catalog", web.ObjectChange{Key: tableKey("early"), Text: text})
	expectText(t, c.weir("root", "owner", "early", "--to", "ann"), "upgrade all nodes")
	upgraded(true)
	createPay(ann)
	ann.expect("CREATE TABLE plain"+anySinkType+"; CREATE MATERIALIZED TABLE daily"+eachDay+"SELECT 1 AS x", "")
	expectText(t, c.weir("carl", "savepoint", c.jobOf("pay")), "belongs to ann")
	ann.expect("ALTER MATERIALIZED TABLE pay SUSPEND", "")
	for _, statement := range []string{"DROP MATERIALIZED TABLE daily", "DROP MATERIALIZED TABLE pay", "ALTER TABLE feed ADD x INT"} {
		bob.expect(statement, "!belongs to ann")
	}
	bob.expect("DROP TABLE plain; TABLE pay", "a|4711")
	ann.expect("CREATE VIEW w AS SELECT 2 AS x; ALTER MATERIALIZED TABLE early AS TABLE w", "")
	bob.expect("CREATE OR REPLACE VIEW w AS SELECT 3 AS x", "") // only a table without an owner reads it
	c.editRules("roles:", twoTeams+"roles:")
	bob.expect("ALTER MATERIALIZED TABLE early REFRESH", "")
	c.expectOwner("-", "early")
	expectText(t, c.weir("bob", "owner", "early", "--to", "bob"), "needs the role admin")
	expectText(t, c.weir("root", "owner", "--of", "-", "--to", "group:billing"), "exit 0")
	expectText(t, c.weir("ann", "owner", "--of", "ann", "--to", "group:billing"), "exit 0")
	c.pg("carl").expect("ALTER MATERIALIZED TABLE pay RESUME; DROP MATERIALIZED TABLE early", "")
}

// A team cannot take the replication slot of another, whether or not it sees the table that reads it. The source never answers.
func TestTeamsDoNotShareSlots(t *testing.T) {
	t.Parallel()
	c := startTeams(t, twoTeams+"tables: [{names: [totals], read: {users: [ida]}}]\n")
	source, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	c.pg("ann").expect(fmt.Sprintf(`CREATE TABLE orders (id INT PRIMARY KEY NOT ENFORCED) WITH ('connector' = 'postgres-cdc',
		'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'u', 'password' = 'unused', 'database-name' = 'd', 'schema-name' = 'public',
		'table-name' = 'orders', 'slot.name' = 'shop');
		CREATE MATERIALIZED TABLE totals AS SELECT COUNT(*) AS n FROM orders`, source.Addr().(*net.TCPAddr).Port), "")
	for _, user := range []string{"ida", "bob"} {
		got := c.once(user, "CREATE MATERIALIZED TABLE newest AS SELECT MAX(id) AS id FROM orders")
		expectText(t, got, ofBilling)
		expectText(t, got, "another 'slot.name'")
	}
}

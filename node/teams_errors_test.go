package node

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/web"
)

// privateValue is in one row of a private source, and in no definition.
const privateValue = "TopSalary"

// fetch returns as much of an answer as comes at once, since a stream may have no end.
func (c teamNode) fetch(with *http.Client, user, path string) string {
	ctx, cancel := context.WithTimeout(c.ctx, 300*time.Millisecond)
	defer cancel()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+c.Access.Address+path, http.NoBody)
	req.Header.Set("Authorization", "Bearer "+c.tokens[user])
	resp, err := with.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// pathValues returns all that the cluster has for the parameters of routes.
func (c teamNode) pathValues() map[string][]string {
	values := map[string][]string{
		"checkpointid": {"1"}, "subtaskindex": {"0"}, "file": {"node.log"}, "program": {"sql"}, "digest": {"0"}, "jarid": {"0"},
		"rescaleuuid": {"0"}, "triggerid": {"0"},
	}
	add := func(name, value string) {
		if !slices.Contains(values[name], value) {
			values[name] = append(values[name], value)
		}
	}
	jobs, _ := c.Jobs(c.ctx)
	for _, listed := range jobs {
		j, _ := c.Job(c.ctx, listed.ID)
		if len(j.Failures) == 0 && j.State.Terminal() {
			continue
		}
		add("jobid", j.ID)
		for _, v := range j.Vertices {
			add("vertexid", v.ID)
		}
	}
	var all struct {
		web.ChangeList
		Actors []web.Actor
		Tables []web.TableHealth
	}
	for _, path := range []string{"changes", "actors", "diagnosis"} {
		if err := json.Unmarshal([]byte(c.get("root", path)), &all); err != nil {
			c.t.Fatal(err)
		}
	}
	for _, change := range all.Changes {
		add("change", change.ID)
	}
	for _, a := range all.Actors {
		add("pid", url.PathEscape(a.PID))
		add("member", a.Member)
		add("taskmanagerid", a.Member)
	}
	for _, table := range all.Tables {
		add("table", table.Name+"?id="+table.ID)
	}
	return values
}

// allGets returns the paths of every GET route, by the route. openapi.yaml is generated from the registry.
func (c teamNode) allGets() map[string][]string {
	values, all := c.pathValues(), map[string][]string{}
	withGet := regexp.MustCompile(`(?m)^  (/\S*):\n(?:    .*\n)*?    get:`)
	for _, route := range withGet.FindAllStringSubmatch(c.get("root", "openapi.yaml"), -1) {
		paths := []string{route[1]}
		for _, param := range regexp.MustCompile(`\{(\w+)\}`).FindAllStringSubmatch(route[1], -1) {
			var filled []string
			for _, path := range paths {
				for _, value := range values[param[1]] {
					filled = append(filled, strings.Replace(path, param[0], value, 1))
				}
			}
			paths = filled
		}
		if len(paths) == 0 {
			c.t.Errorf("pathValues has nothing for %s", route[1])
		}
		all[route[1]] = paths
	}
	return all
}

// failOnPrivateValue makes billing's jobs fail in each way: a table is detached, a change is rolled back, and a job, a query
// and a scheduled refresh fail. The tables of ads follow billing's published ones.
func failOnPrivateValue(c teamNode) {
	ann, bob := c.pg("ann"), c.pg("bob")
	feed := createFeed(ann)
	addInput(c.t, feed, "1", "7,1\n")
	const failing = "SELECT SUM(CAST(g AS INT)) AS n FROM "
	ann.expect("CREATE TABLE o"+anySinkType+"; CREATE MATERIALIZED TABLE pay"+eachSecond+"TABLE feed", "")
	ann.await("TABLE pay", "7|1")
	ann.expect("CREATE MATERIALIZED TABLE open_count AS SELECT COUNT(*) AS n FROM pay; TABLE open_count", "1")
	ann.expect("CREATE MATERIALIZED TABLE open_retracting AS "+failing+"pay; TABLE open_retracting", "7")
	ann.expect("SET 'table.exec.retract-errors' = 'false'", "") // so that the next table is detached
	ann.expect("CREATE MATERIALIZED TABLE open_shared AS "+failing+"pay; TABLE open_shared", "7")
	ann.expect("RESET 'table.exec.retract-errors'", "")
	ann.expect("CREATE MATERIALIZED TABLE open_alone"+eachSecond+failing+"feed", "")
	ann.await("TABLE open_alone", "7")
	ann.expect("CREATE TABLE feed_once (g STRING, n INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '"+feed+"')", "")
	ann.expect("CREATE MATERIALIZED TABLE open_full FRESHNESS = INTERVAL '5' SECOND REFRESH_MODE = FULL AS "+failing+"feed_once", "")
	for _, name := range []string{"shared", "alone", "retracting"} {
		bob.expect("CREATE MATERIALIZED TABLE over_"+name+eachSecond+"TABLE open_"+name+"; TABLE over_"+name, "7")
	}
	if c.t.Failed() {
		c.t.FailNow()
	}
	addInput(c.t, feed, "2", privateValue+",1\n")
	awaitState(ann, "open_shared", "FAILED")
	awaitState(ann, "open_alone", "FAILED")
	awaitNotice(bob, "TABLE over_retracting", "open_retracting")
	c.await("a refresh has failed", func() bool { return c.log.has("cannot refresh a materialized table") })
	ann.expect("ALTER MATERIALIZED TABLE open_full SUSPEND", "")
	ann.expect("CREATE MATERIALIZED TABLE never"+eachDay+failing+"feed_once", "!"+privateValue)
	ann.expect(failing+"pay", "!"+privateValue)
	ann.run("INSERT INTO o TABLE open_shared") // its script defines the failed table
	ann.run("INSERT INTO o " + failing + "feed")
	bob.expect("CREATE MATERIALIZED TABLE over_count"+eachSecond+"TABLE open_count", "")
	bob.await("TABLE over_count", "2")
	bob.expect("DROP MATERIALIZED TABLE open_shared CASCADE", "!"+ofBilling)
	c.await("the diagnosis has it", func() bool { return strings.Contains(c.get("root", "diagnosis"), "it reads open_shared") })
}

func TestTeamsSeeNoRowsInErrors(t *testing.T) { bubble.Alone(t, testTeamsSeeNoRowsInErrors) }

func testTeamsSeeNoRowsInErrors(t *testing.T) {
	lead := startTeams(t, twoTeams+"tables: [{names: ['feed*'], read: {}}, {names: ['open_*'], read: {users: ['*']}}]\n")
	other := lead.another(t, "weir.node.roles=taskmanager", "weir.join="+lead.gossip())
	lead.leads(12)
	failOnPrivateValue(lead)
	shown := map[string]bool{} // to the owner's team
	check := func(way, user, got string) {
		if i := strings.Index(got, privateValue); i >= 0 && user == "carl" {
			shown[way] = true
		} else if i >= 0 {
			t.Errorf("%s shows %s the row: %s", way, user, got[max(0, i-300):i+len(privateValue)])
		}
	}
	with := httpClient(t, lead.p.Credentials.TLS.Client())
	with.Transport.(*http.Transport).DisableKeepAlives = false
	defer with.CloseIdleConnections()
	for route, paths := range lead.allGets() {
		if strings.HasSuffix(route, "/profile") || strings.HasSuffix(route, "/flamegraph") {
			continue // the profiler needs real time, so only package web walks these
		}
		for _, path := range paths {
			check(route, "bob", lead.fetch(with, "bob", path)+other.fetch(with, "bob", path))
			check(route, "carl", other.fetch(with, "carl", path))
		}
	}
	statements := []string{"SHOW JOBS", "SHOW MATERIALIZED TABLES", "SHOW TABLES", "SELECT * FROM pg_stat_activity", "SELECT * FROM pg_class"}
	for _, job := range lead.pathValues()["jobid"] {
		statements = append(statements, "DESCRIBE JOB '"+job+"'")
	}
	for _, table := range []string{
		"open_shared", "open_alone", "open_full", "open_retracting", "over_shared", "over_alone", "over_retracting",
	} {
		for _, verb := range []string{"TABLE", "DESCRIBE", "SHOW CREATE TABLE", "SHOW CREATE MATERIALIZED TABLE", "EXPLAIN TABLE"} {
			statements = append(statements, verb+" "+table)
		}
		statements = append(statements, "BEGIN; DECLARE c CURSOR FOR SUBSCRIBE "+table+"; FETCH 1 FROM c", "ROLLBACK")
	}
	for _, c := range []teamNode{lead, other} {
		for _, user := range []string{"bob", "dash", "carl"} {
			s := c.pg(user)
			for _, statement := range statements {
				s.notices = ""
				rows := s.run(statement)
				check(statement, user, rows+s.notices)
				if user == "bob" {
					check(statement, user, c.weir(user, "sql", "-e", statement)+c.rest(user).post("sql", map[string]string{"script": statement}))
				}
			}
		}
		expectText(t, c.get("bob", "logs?text="+privateValue), `{"lines":[]}`) // a match would confirm a guess
	}
	for _, way := range []string{
		"/weir/v1/jobs", "/jobs/{jobid}/exceptions", "/weir/v1/jobs/{jobid}/events", "/weir/v1/jobs/{jobid}/logs", "/weir/v1/catalog",
		"/weir/v1/changes", "/weir/v1/diagnosis", "/weir/v1/tables/{table}", "SHOW MATERIALIZED TABLES", "TABLE over_shared", "TABLE over_alone",
	} {
		if !shown[way] {
			t.Errorf("%s hides the error from its own team", way)
		}
	}
	lead.editRules("tables: [", "#")
	expectText(t, lead.get("bob", "jobs"), privateValue)
}

package node

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// planted begins every secret of these tests.
const planted = "pl4nted"

// carelessJob puts its password into its records, and once into a panic. It refuses a mask in the place of a secret.
func carelessJob() Job {
	var failed atomic.Bool
	return Job{Name: "careless", Params: []Param{{Name: "password"}, {Name: "db"}, {Name: "api-key", Default: planted + "-default"}},
		Build: func(p map[string]string) (*stream.Job, error) {
			if strings.Count(fmt.Sprint(p), planted) != len(p) {
				return nil, fmt.Errorf("cannot log in with %v", p)
			}
			job := stream.NewJob("careless")
			made := stream.From(job, generator.New(0, nodetest.Fill, generator.Rate(100)), stream.Monotonous[nodetest.Number]())
			texts := stream.Map(made, func(*nodetest.Number) string {
				if !failed.Swap(true) {
					panic(p["db"] + " refuses " + p["password"])
				}
				return p["password"]
			})
			stream.KeyBy(texts, func(s *string) int { return len(*s) }).Reduce(func(_, _ *string) {}).To(blackhole.Sink[string]())
			return job, nil
		}}
}

// secretsTest is a node all of whose answers are searched for secrets.
type secretsTest struct{ *testNode }

func startSecretsTest(t *testing.T) secretsTest {
	return secretsTest{startNode(t, []Job{carelessJob()}, "taskmanager.numberOfTaskSlots=2", "execution.checkpointing.interval=200ms", "weir.trace.every=5",
		"restart-strategy.type=fixed-delay", "restart-strategy.fixed-delay.attempts=1000", "restart-strategy.fixed-delay.delay=100ms").leads(2)}
}

func (n secretsTest) clean(where, text string) string {
	n.t.Helper()
	if at := strings.Index(text, planted); at >= 0 {
		n.t.Errorf("%s shows a secret: %.300s", where, text[max(0, at-200):])
	}
	return text
}

// command runs a command that must end with a status.
func (n secretsTest) command(status int, args ...string) string {
	n.t.Helper()
	code, out, errOut := node(n.t, n.p.Host.Jobs, append(args, "--data-dir", n.dir)...)
	if code != status {
		n.t.Fatalf("%q: status %d: %s%s", args, code, out, errOut)
	}
	n.clean(fmt.Sprint(args), out+errOut)
	return out
}

func (n secretsTest) request(method, path, body string, header http.Header) string {
	n.t.Helper()
	req, err := http.NewRequestWithContext(n.ctx, method, n.url()+path, strings.NewReader(body))
	if err != nil {
		n.t.Fatal(err)
	}
	req.Header, req.Close = header, true
	resp, err := httpClient(n.t, nil).Do(req)
	if err != nil {
		n.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// curl asks as browsers and curl do.
func (n secretsTest) curl(method, path, body string) string {
	n.t.Helper()
	return n.clean(path, n.request(method, path, body, http.Header{"Accept": {"*/*"}, "Content-Type": {"application/json"}}))
}

// sweep asks every GET route of openapi.yaml about a job, and runs the commands that show it. Profiles are left out: they take seconds,
// and have names of functions only.
func (n secretsTest) sweep(id string) (all string) {
	n.t.Helper()
	var described struct{ Paths map[string]map[string]any }
	if err := yaml.Unmarshal([]byte(n.curl("GET", "/weir/v1/openapi.yaml", "")), &described); err != nil || len(described.Paths) < 50 {
		n.t.Fatalf("%d paths: %v", len(described.Paths), err)
	}
	j, err := n.Job(n.ctx, id)
	if err != nil {
		n.t.Fatal(err)
	}
	fill := strings.NewReplacer("{jobid}", id, "{vertexid}", web.FlinkVertexID(j.Vertices[0].ID), "{subtaskindex}", "0", "{checkpointid}", "1",
		"{member}", n.p.Name, "{taskmanagerid}", n.p.Name, "{program}", j.Config.Program, "{pid}", url.PathEscape(j.Vertices[0].Subtasks[0].PID))
	for path, methods := range described.Paths {
		endless := strings.HasSuffix(path, "{jobid}/events") && j.Ended == 0
		if methods["get"] != nil && !endless && !strings.HasSuffix(path, "/profile") && !strings.HasSuffix(path, "/flamegraph") {
			all += n.curl("GET", fill.Replace(path), "")
		}
	}
	for _, args := range [][]string{{"list"}, {"info", id}, {"logs", id}, {"actors"}} {
		all += n.command(0, args...) + n.command(0, append(args, "--json")...)
	}
	return all + n.clean("the log", n.log.String())
}

func (n secretsTest) checkpointed(id string) {
	n.await("it has a checkpoint", func() bool {
		c, err := n.Checkpoints(n.ctx, id)
		return err == nil && c.Counts.Completed > 0 && n.state(id) == "RUNNING"
	})
}

func TestSecretsOfParameters(t *testing.T) { bubble.Test(t, testSecretsOfParameters) }

func testSecretsOfParameters(t *testing.T) {
	n := startSecretsTest(t)
	id := n.submit("careless", 1, map[string]string{"password": planted + "-word", "db": "postgres://ann:" + planted + "-url@db/shop"})
	n.await("a record is traced behind the failure", func() bool {
		return slices.ContainsFunc(n.p.Monitor.Tracer.Spans(),
			func(s flow.Span) bool { return n.clean("a span", fmt.Sprint(s)) != "" && len(s.State) > 0 })
	})
	n.checkpointed(id)
	if want := "postgres://ann:******@db/shop refuses ******"; !strings.Contains(n.sweep(id), want) {
		t.Errorf("nothing says %s", want)
	}
	n.command(0, "rescale", id, "--parallelism", "2")
	n.command(0, "cancel", id)
	n.await("it has ended", func() bool { return n.state(id).Terminal() })
	n.sweep(id)

	shown, err := n.Job(n.ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	params := shown.Config.Params
	params["api-key"] = "******" // as the list of programs has it
	n.submit("careless", 1, params)
	params["db"] = strings.Replace(params["db"], "@db", "@elsewhere", 1)
	if _, err := n.Submit(n.ctx, web.Submission{Program: "careless", Params: params}); err == nil || !strings.Contains(err.Error(), "write the secret there") {
		t.Errorf("a mask in a changed parameter: %v", err)
	}
	n.command(2, "run", "careless", "--detached", "--param", "password="+planted+"-alone")
}

func TestSecretsOfSQL(t *testing.T) {
	t.Parallel()
	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	n := startSecretsTest(t)
	const jaas = `'properties.sasl.jaas.config' = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="` + planted + `-jaas";'`
	n.command(0, "sql", "-e", `CREATE TABLE made (id INT) WITH ('connector' = 'datagen', 'rows-per-second' = '20');
		CREATE TABLE topic (id INT) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'json', 'properties.bootstrap.servers' = '`+broker.Address()+`', `+jaas+`);
		CREATE TABLE db (id INT) WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql://127.0.0.1/shop?password=`+planted+`-query', 'table-name' = 't',
			'username' = 'ann', 'password' = '`+planted+`-option');
		CREATE VIEW hinted AS SELECT * FROM db /*+ OPTIONS('password' = '`+planted+`-hint') */;
		SET 'pipeline.name' = 'copy';
		INSERT INTO topic SELECT id FROM made`)
	for status, scripts := range [][]string{
		{"SHOW CREATE TABLE db", "SHOW CREATE TABLE topic", "SHOW CREATE VIEW hinted", "EXPLAIN INSERT INTO db SELECT * FROM hinted"},
		{"CREATE TABLE x (n INT) WITH ('password' '" + planted + "-typo')", "CREATE TABLE x (n NUMBR) WITH ('password' = '" + planted + "-line')"},
	} {
		for _, script := range scripts {
			n.command(status, "sql", "-e", script)
			n.curl("POST", "/weir/v1/sql", fmt.Sprintf(`{"script": %q}`, script))
		}
	}
	id := string(n.p.Metadata.Records.Jobs()[0].ID)
	n.checkpointed(id)
	if want := "'password' = '******'"; !strings.Contains(n.sweep(id), want) {
		t.Errorf("nothing says %s", want)
	}
	next := nodetest.Put(t, filepath.Join(t.TempDir(), "next.sql"), "INSERT INTO topic SELECT id / 2 FROM made")
	n.command(0, "sql", "--check", next, "--against", "copy")
	n.command(0, "sql", "-f", next, "--upgrade", id)
	for _, j := range n.p.Metadata.Records.Jobs() {
		if !strings.Contains(fmt.Sprint(j.Args), planted+"-jaas") {
			t.Errorf("job %s has lost its password: %s", j.ID, j.Args)
		}
	}
	if !strings.Contains(n.request("GET", "/weir/v1/catalog", "", http.Header{web.SecretsHeader: {"include"}}), planted+"-option") {
		t.Error("a SQL client cannot connect to a table of the catalog")
	}
	n.clean("the catalog for a plain Go program", n.request("GET", "/weir/v1/catalog", "", http.Header{}))
	n.says("passwords of tables were masked", "upgrade it or set weir.http.strict-secrets to false")
	masked := web.Submission{Program: "sql", Params: map[string]string{"script": "CREATE TABLE t (n INT) WITH ('password' = '******')"}}
	if _, err := n.Submit(n.ctx, masked); !strings.Contains(fmt.Sprint(err), "upgrade the SQL client") {
		t.Errorf("a script with a masked password: %v", err)
	}
	n.command(0, "sql", "-e", "DROP VIEW hinted; DROP TABLE db")
}

// The passwords of the catalog need the token that also starts jobs. They need the header, too.
func TestSecretsOfCatalog(t *testing.T) { bubble.Test(t, testSecretsOfCatalog) }

func testSecretsOfCatalog(t *testing.T) {
	const token = "0123456789abcdef"
	file := nodetest.Put(t, filepath.Join(t.TempDir(), "token"), token)
	n := secretsTest{startNode(t, nil, "weir.http.token.file="+file).leads(1)}
	n.command(0, "sql", "--token-file", file, "-e", `CREATE TABLE db (id INT) WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql://127.0.0.1/shop',
		'table-name' = 't', 'username' = 'ann', 'password' = '`+planted+`')`)
	bearer, include := []string{"Bearer " + token}, []string{"include"}
	for _, c := range []struct {
		who, want string
		header    http.Header
	}{
		{"a SQL client", planted, http.Header{"Authorization": bearer, web.SecretsHeader: include}},
		{"one without the token", "token", http.Header{web.SecretsHeader: include}},
		{"a plain Go program", "******", http.Header{"Authorization": bearer}},
		{"a browser", "******", http.Header{"Authorization": bearer, web.SecretsHeader: include, "Sec-Fetch-Dest": {"empty"}}},
	} {
		if got := n.request("GET", "/weir/v1/catalog", "", c.header); !strings.Contains(got, c.want) {
			t.Errorf("%s gets %s, want %s in it", c.who, got, c.want)
		}
	}
}

// Without strict secrets, a SQL client that predates the header gets its passwords.
func TestSecretsForOldClients(t *testing.T) { bubble.Test(t, testSecretsForOldClients) }

func testSecretsForOldClients(t *testing.T) {
	n := secretsTest{startNode(t, nil, "weir.http.strict-secrets=false").leads(1)}
	n.command(0, "sql", "-e", `CREATE TABLE db (id INT) WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql://127.0.0.1/shop',
		'table-name' = 't', 'username' = 'ann', 'password' = '`+planted+`')`)
	if got := n.request("GET", "/weir/v1/catalog", "", http.Header{}); !strings.Contains(got, planted) {
		t.Errorf("it gets %s", got)
	}
}

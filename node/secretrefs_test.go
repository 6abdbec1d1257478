package node

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/vault/vaulttest"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// loginServer is an Elasticsearch that records passwords, and refuses each with an error that quotes it.
func loginServer(t *testing.T) (url string, seen *sync.Map) {
	seen = new(sync.Map)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		seen.Store(password, true)
		_, _ = io.Copy(io.Discard, r.Body)
		http.Error(w, "cannot log in with "+password, http.StatusBadRequest)
	}))
	t.Cleanup(s.Close)
	return s.URL, seen
}

func indexTable(url, password string) string {
	return "TABLE idx (id INT) WITH ('connector' = 'elasticsearch-7', 'hosts' = '" + url + "', 'index' = 'i', 'username' = 'ann', " +
		"'password' = '" + password + "');"
}

// The server gets the value of each kind of reference, and nothing else has it: no answer, log line or file of the node.
func TestSecretReferences(t *testing.T) {
	v := vaulttest.Start(t)
	v.Post("secret/data/search", `{"data":{"password":"`+planted+marker+`-vault"}}`)
	t.Setenv("SEARCH_PASSWORD", planted+marker+"-env")
	file := nodetest.Put(t, filepath.Join(t.TempDir(), "password"), planted+marker+"-file\n")
	define := []string{"weir.vault.address=" + v.Address, "weir.vault.token.file=" + v.TokenFile, "restart-strategy.type=none"}
	n := secretsTest{startNode(t, nil, define...).leads(1)}
	url, seen := loginServer(t)
	for _, name := range []string{"env:SEARCH_PASSWORD", "file:" + file, "vault:secret/data/search#password"} {
		kind, _, _ := strings.Cut(name, ":")
		if testing.Short() && kind != "vault" {
			continue
		}
		out := n.command(0, "sql", "-e", "DROP TABLE IF EXISTS idx; CREATE "+indexTable(url, "${"+name+"}")+
			"SHOW CREATE TABLE idx; EXPLAIN INSERT INTO idx VALUES (1); SET 'pipeline.name' = '"+kind+"'; INSERT INTO idx VALUES (1)")
		id := ""
		n.await("the job has failed", func() bool {
			all, _ := n.Jobs(n.ctx)
			id = all[0].ID
			return all[0].Name == kind && all[0].State == "FAILED"
		})
		if _, ok := seen.Load(planted + marker + "-" + kind); !ok || !strings.Contains(out, "${"+name+"}") {
			t.Errorf("%s: the server has got the password: %t\n%s", name, ok, out)
		}
		if kind == "vault" && !strings.Contains(n.sweep(id), "cannot log in with ******") {
			t.Error("the server's error is not shown")
		}
	}
	n.clean("the catalog", n.request("GET", "/weir/v1/catalog", "", http.Header{web.SecretsHeader: {"include"}}))
	if found := filesWithMarker(t, n.dir); len(found) > 0 {
		t.Errorf("these files have a secret: %q", found)
	}
	// The client submits what it cannot resolve, and the node refuses it.
	script := "CREATE TEMPORARY " + indexTable(url, "${env:NO_SUCH_PASSWORD}") + "INSERT INTO idx VALUES (1)"
	_, _, errOut := node(t, nil, "sql", "--data-dir", n.dir, "-e", script)
	if !strings.Contains(errOut, "job sql: ") || !strings.Contains(errOut, "cannot resolve the secret env:NO_SUCH_PASSWORD") {
		t.Error(errOut)
	}
	query := "CREATE TEMPORARY TABLE db (id INT) WITH ('connector' = 'jdbc', 'table-name' = 't', 'url' = 'jdbc:postgresql:" +
		url[len("http:"):] + "/d', 'username' = 'ann', 'password' = '${env:NO_SUCH_PASSWORD}'); SELECT * FROM db"
	expectText(t, n.queryAs(n.ctx, query), "a query runs in the client's process, which cannot resolve the secret env:NO_SUCH_PASSWORD")
}

// A new leader waits for Vault, instead of failing the jobs that need it.
func TestRecoveryWaitsForVault(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node")
	}
	v := vaulttest.Start(t)
	v.Post("kv/search", `{"password":"waited-for"}`)
	token := "weir.vault.token.file=" + v.TokenFile
	n := startNode(t, nil, token, "weir.vault.address="+v.Address).leads(1)
	url, _ := loginServer(t)
	id := n.submit("sql", 1, map[string]string{"script": "CREATE " + indexTable(url, "${vault:kv/search#password}") +
		"CREATE TABLE made (id INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1', 'fields.id.min' = '1');" +
		"INSERT INTO idx SELECT id FROM made WHERE id < 0"})
	v.Down.Store(true)
	n = n.restart(token, "weir.vault.address="+v.Address+"/") // this process has read nothing from that address
	n.says("a job cannot be recovered yet", "Vault is sealed")
	v.Down.Store(false)
	n.await("the job runs again", func() bool { return n.Leading() == nil && n.state(id) == "RUNNING" })
}

func TestSettingsByReference(t *testing.T) {
	v, line := vaulttest.Start(t), clustersecret.Generate()
	v.Post("kv/cluster", fmt.Sprintf(`{"secret":%q}`, line))
	t.Setenv("HTTP_TOKEN", "0123456789abcdef")
	n := startNode(t, nil, "weir.vault.address="+v.Address, "weir.vault.token.file="+v.TokenFile,
		"weir.secret.file=${vault:kv/cluster#secret}", "weir.http.token.file=${env:HTTP_TOKEN}")
	if token, _, _ := n.p.Credentials.HTTPTokens(); token != "0123456789abcdef" ||
		n.p.Credentials.Secret.Fingerprint() != secretOf(t, line).Fingerprint() {
		t.Error("the node has another token or secret")
	}
	dir := "weir.node.data-dir=" + t.TempDir()
	refusedToStart(t, []string{dir, "weir.secret.file=${env:NO_SUCH_SECRET}"}, "weir.secret.file", "env:NO_SUCH_SECRET", "not set")
}

// queryAs runs a script as the web UI does. It returns the error, or else the first value of each row.
func (n *testNode) queryAs(ctx context.Context, script string) (text string) {
	err := n.RunSQL(ctx, script, func(m web.SQLMessage) {
		for _, row := range m.Rows {
			text += *row.Values[0] + "\n"
		}
	})
	if err != nil {
		return err.Error()
	}
	return text
}

func userContext(n *testNode, name string) context.Context {
	return security.WithUser(n.ctx, security.User{Name: name, Method: security.ByToken})
}

func expectText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("want %q in %s", want, got)
	}
}

func linesOf(path string) string {
	return "CREATE TEMPORARY TABLE f (line STRING) WITH ('connector' = 'filesystem', 'format' = 'raw', 'path' = '" + path + "');"
}

func TestPolicyForSecrets(t *testing.T) {
	secrets, cluster := t.TempDir(), newSecret(t)
	file := nodetest.Put(t, filepath.Join(secrets, "db"), "billing-file")
	if err := os.Symlink(cluster.file, filepath.Join(secrets, "link")); err != nil {
		t.Fatal(err)
	}
	access := nodetest.Put(t, filepath.Join(t.TempDir(), "access.yaml"), "roles: {operator: {users: ['*']}, admin: {users: [root]}}\n"+
		"secrets: [{names: ['env:BILLING_*', 'file:"+secrets+"/*'], users: [billing]}]")
	t.Setenv("BILLING_DB", "billing-variable")
	t.Setenv("PAYROLL_DB", "payroll-variable")
	keys, key := keyFile(t, clustersecret.Generate())
	n := startNode(t, nil, cluster.setting(), key, "weir.access.file="+access).leads(1)
	url, _ := loginServer(t)
	for _, c := range []struct{ user, password, want string }{
		{"billing", "${env:BILLING_DB}", ""},
		{"billing", "${file:" + file + "}", ""},
		{"root", "${env:PAYROLL_DB}", ""},
		{"billing", "${env:PAYROLL_DB}", "user billing may not use secret env:PAYROLL_DB"},
		{"reports", "${env:BILLING_DB}", "user reports may not use secret env:BILLING_DB"},
		{"billing", "${file:" + secrets + "/../other}", "without . or .."},
		{"billing", "${file:" + secrets + "/link}", "access is denied"},
		{"root", "${env:VAULT_TOKEN}", "the node's own secrets"},
	} {
		ctx, table := userContext(n, c.user), "CREATE TEMPORARY "+indexTable(url, c.password)
		_, err := n.Graph(ctx, web.Submission{Program: "sql", Params: map[string]string{"script": table + "INSERT INTO idx VALUES (1)"}})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v as a job: %v", c, err)
		}
		if c.want != "" && !strings.Contains(c.password, "file:") {
			expectText(t, n.queryAs(ctx, table+"EXPLAIN INSERT INTO idx VALUES (1)"), c.want)
		}
	}
	billing := userContext(n, "billing")
	escaped := strings.Replace(indexTable(url, `$\007Benv:PAYROLL_DB}`), `'$`, `U&'$`, 1)
	params := map[string]string{"script": "CREATE " + escaped + "INSERT INTO idx VALUES (1)"}
	_, err := n.Submit(billing, web.Submission{Program: "sql", Params: params})
	expectText(t, fmt.Sprint(err), "must be written in the job's script")
	expectText(t, n.queryAs(billing, "CREATE CATALOG c WITH ('type' = 'jdbc', 'base-url' = 'jdbc:postgresql:"+url[len("http:"):]+"', "+
		"'default-database' = 'd', 'username' = 'u', 'password' = '${env:PAYROLL_DB}')"), "may not use secret env:PAYROLL_DB")
	audit, _ := os.ReadFile(filepath.Join(n.dir, "audit.log"))
	expectText(t, string(audit), `"kind":"secret","object":"env:PAYROLL_DB","result":"denied"`)

	// Without weir.files.allowed, a table reads any file except the node's own.
	expectText(t, n.queryAs(billing, linesOf(nodetest.Put(t, filepath.Join(t.TempDir(), "a"), "public"))+"SELECT * FROM f"), "public")
	for _, path := range []string{
		cluster.file, "file://" + cluster.file, filepath.Dir(cluster.file), filepath.Dir(keys) + "/*", access, file, "/proc/self/environ",
		n.p.Credentials.Certificates.KeyFile, n.dir + "/raft",
	} {
		expectText(t, n.queryAs(billing, linesOf(path)+"SELECT * FROM f"), "the node keeps its own secrets or state there")
	}
}

func TestAllowedDirectories(t *testing.T) {
	allowed, outside := t.TempDir(), t.TempDir()
	private := nodetest.Put(t, filepath.Join(outside, "private"), "private")
	for link, target := range map[string]string{"linked/file": private, "out": outside} {
		if err := os.MkdirAll(filepath.Join(allowed, "linked"), 0o700); err != nil || os.Symlink(target, filepath.Join(allowed, link)) != nil {
			t.Fatal("cannot link", link, err)
		}
	}
	n := startNode(t, nil, "weir.files.allowed="+allowed).leads(1)
	expectText(t, n.queryAs(n.ctx, linesOf(nodetest.Put(t, filepath.Join(allowed, "a"), "public"))+"SELECT * FROM f"), "public")
	scripts := []string{
		linesOf(outside+"/new") + "INSERT INTO f VALUES ('x')", linesOf(allowed+"/out/new") + "INSERT INTO f VALUES ('x')",
		"CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = 'file://" + outside + "');" +
			"CREATE DATABASE lake.d",
	}
	for _, path := range []string{
		private, allowed + "/../" + filepath.Base(outside), allowed + "/linked", allowed + "/out", allowed + "/*/private",
	} {
		scripts = append(scripts, linesOf(path)+"SELECT * FROM f")
	}
	url, _ := loginServer(t) // no table gets as far as connecting
	fill := strings.NewReplacer("<file>", private, "<server>", strings.TrimPrefix(url, "http://"))
	const kafka = "'connector' = 'kafka', 'topic' = 't', 'properties.bootstrap.servers' = '<server>', 'format' = 'json', "
	const sasl = kafka + "'properties.security.protocol' = 'SASL_PLAINTEXT', "
	for _, options := range []string{
		"'connector' = 'filesystem', 'format' = 'json', 'path' = '" + allowed + "/a', 'scan.dead-letter.path' = '<file>'",
		"'connector' = 'filesystem', 'format' = 'protobuf', 'path' = '" + allowed + "/a', 'protobuf.message-class-name' = 'M', " +
			"'protobuf.descriptor-set' = '<file>'",
		kafka + "'properties.security.protocol' = 'SSL', 'properties.ssl.truststore.location' = '<file>'",
		sasl + `'properties.sasl.kerberos.service.name' = 'kafka', 'properties.sasl.jaas.config' = 'M required keyTab="<file>";'`,
		sasl + "'properties.sasl.mechanism' = 'OAUTHBEARER', 'properties.sasl.oauthbearer.token.endpoint.url' = 'file://<file>'",
		"'connector' = 'jdbc', 'table-name' = 't', 'url' = 'jdbc:postgresql://<server>/d?sslrootcert=<file>'",
		"'connector' = 'mongodb', 'database' = 'd', 'collection' = 'c', 'uri' = 'mongodb://<server>/?tlsCAFile=<file>'",
		"'connector' = 'rabbitmq', 'queue' = 'q', 'format' = 'json', 'uri' = 'amqps://<server>/?cacertfile=<file>'",
		"'connector' = 'kinesis', 'stream' = 's', 'format' = 'json', 'aws.region' = 'r', 'aws.endpoint' = 'http://<server>', " +
			"'aws.credentials.provider' = 'PROFILE', 'aws.credentials.profile.path' = '<file>'",
	} {
		scripts = append(scripts, "CREATE TEMPORARY TABLE t (a STRING) WITH ("+fill.Replace(options)+"); SELECT * FROM t")
	}
	for _, script := range scripts {
		if got := n.queryAs(n.ctx, script); !strings.Contains(got, "access is denied") || !strings.Contains(got, "weir.files.allowed") {
			t.Errorf("%s: %s", script, got)
		}
	}
	if left, _ := os.ReadDir(outside); len(left) != 1 {
		t.Errorf("files were created outside: %v", left)
	}
	refusedToStart(t, []string{"weir.node.data-dir=" + t.TempDir(), "weir.files.allowed=" + allowed + "/none"}, "no such file")
}

func TestAllowedHosts(t *testing.T) {
	var requests atomic.Int32
	count := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) })
	allowed, other := httptest.NewServer(count), httptest.NewServer(count)
	defer allowed.Close()
	defer other.Close()
	n := startNode(t, nil, "weir.sql.http.allowed-hosts="+allowed.Listener.Addr().String()).leads(1)
	lookup := func(url string) string {
		return n.queryAs(n.ctx, "CREATE TEMPORARY TABLE h (k STRING) WITH ('connector' = 'http', 'format' = 'json', 'url' = '"+url+"');"+
			"SELECT UPPER(o.k) FROM (SELECT 'asked' k, PROCTIME() p) o LEFT JOIN h FOR SYSTEM_TIME AS OF o.p ON o.k = h.k")
	}
	expectText(t, lookup(allowed.URL), "ASKED")
	expectText(t, lookup(other.URL), "weir.sql.http.allowed-hosts")
	if requests.Load() != 1 {
		t.Errorf("%d requests, want one", requests.Load())
	}
}

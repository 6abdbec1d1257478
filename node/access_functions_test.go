package node

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// Ranger lets the viewer run SQL, which leaves uploads to the role. It forbids uploads to an admin.
const uploadPolicies = `{"policies": [
	{"name": "sql", "resources": {"program": {"values": ["sql"]}},
		"policyItems": [{"users": ["viewer"], "accesses": [{"type": "submit", "isAllowed": true}]}]},
	{"name": "no code", "resources": {"program": {"values": ["*"]}},
		"denyPolicyItems": [{"users": ["restricted"], "accesses": [{"type": "upload", "isAllowed": true}]}]}]}`

// userOf calls a node's HTTP API and its SQL gateway with one user's token.
type userOf struct {
	*testNode
	token, gateway string
}

func (u userOf) call(method, url string, body any) string {
	u.t.Helper()
	text, _ := json.Marshal(body)
	req, _ := http.NewRequestWithContext(u.ctx, method, url, strings.NewReader(string(text)))
	req.Header.Set("Authorization", "Bearer "+u.token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := httpClient(u.t, u.p.Credentials.TLS.Client()).Do(req)
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	answer, _ := io.ReadAll(resp.Body)
	return string(answer)
}

func (u userOf) post(path string, body any) string {
	return u.call(http.MethodPost, "https://"+u.Access.Address+"/weir/v1/"+path, body)
}

// throughGateway returns the result of a statement.
func (u userOf) throughGateway(statement string) (result string) {
	var h struct{ SessionHandle, OperationHandle string }
	_ = json.Unmarshal([]byte(u.call(http.MethodPost, u.gateway, struct{}{})), &h) // a failure shows in the result
	session := u.gateway + "/" + h.SessionHandle
	_ = json.Unmarshal([]byte(u.call(http.MethodPost, session+"/statements", map[string]string{"statement": statement})), &h)
	u.await("the statement has a result", func() bool {
		result = u.call(http.MethodGet, session+"/operations/"+h.OperationHandle+"/result/0", nil)
		return !strings.Contains(result, "NOT_READY")
	})
	return result
}

func TestFunctionsNeedTheRightToUpload(t *testing.T) {
	bubble.Test(t, testFunctionsNeedTheRightToUpload)
}

func testFunctionsNeedTheRightToUpload(t *testing.T) {
	dir, port := t.TempDir(), portblock.For(t)
	access := nodetest.Put(t, filepath.Join(dir, "access.yaml"), "roles: {viewer: {users: [viewer]}, admin: {users: [admin, restricted]}}\n"+
		"ranger: {file: '"+nodetest.Put(t, filepath.Join(dir, "policies.json"), uploadPolicies)+"'}\n")
	tokens := map[string]string{}
	for _, name := range []string{"viewer", "restricted", "admin"} {
		code, out, errOut := node(t, nil, "token", "new", name, "--access-file", access)
		if tokens[name] = strings.TrimSpace(out); code != 0 {
			t.Fatal(errOut)
		}
	}
	n := startNode(t, nil, sharedStore(t), newSecret(t).setting(), "weir.access.file="+access,
		fmt.Sprint("sql-gateway.endpoint.rest.port=", port)).leads(1)
	const insert = "CREATE TEMPORARY TABLE o (n INT) WITH ('connector' = 'blackhole'); INSERT INTO o VALUES (1);"
	job := func(script string) web.Submission {
		return web.Submission{Program: "sql", Params: map[string]string{"script": script}}
	}
	for name, token := range tokens {
		u := userOf{n, token, fmt.Sprintf("http://127.0.0.1:%d/v1/sessions", port)}
		expect := func(what, got, allowed string) {
			t.Helper()
			want := "needs the right to upload programs"
			if name == "admin" {
				want = allowed
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s, %s: want %q in %s", name, what, want, got)
			}
		}
		const inJar = "ADD JAR 'absent.jar'; CREATE TEMPORARY TABLE t (n INT) WITH ('connector' = 'lake'); SELECT * FROM t"
		expect("the connector of a jar", u.post("sql", map[string]string{"script": inJar}), "no local file absent.jar")
		if got := u.post("sql", map[string]string{"script": "SELECT 6 * 7"}); !strings.Contains(got, "42") {
			t.Errorf("%s cannot run plain SQL: %s", name, got)
		}
		for _, create := range []string{
			"CREATE FUNCTION f AS 'module.f' LANGUAGE PYTHON", "CREATE TEMPORARY SYSTEM FUNCTION f AS 'org.example.F' USING JAR 'f.jar'",
		} {
			expect("editor", u.post("sql", map[string]string{"script": create}), "function f is created")
			expect("gateway", u.throughGateway(create), `"OK"`)
			expect("graph", u.post("graph", job(create+";"+insert)), "Sink")
			expect("job", u.post("jobs", job(create+";"+insert)), `"id"`)
		}
		if name != "viewer" { // only admins may prepare at all
			expect("prepare", u.post("prepare", web.Preparation{Kind: web.SQLJob, Text: insert}), `"script"`)
		}
	}
	if all, err := n.Jobs(t.Context()); err != nil || fmt.Sprint(ownersOf(all)) != "map[admin:2]" {
		t.Errorf("%v, jobs of %v", err, ownersOf(all))
	}
}

package node

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// TestUsers has three users work through a TaskManager, which forwards their requests to the leader.
func TestUsers(t *testing.T) { bubble.Test(t, testUsers) }

func testUsers(t *testing.T) {
	if testing.Short() {
		t.Skip("its virtual time takes much CPU")
	}
	dir, secret, jobs := t.TempDir(), newSecret(t), []Job{crossedJob()}
	people, strangers := newAuthority(t, "people"), newAuthority(t, "strangers")
	access := nodetest.Put(t, filepath.Join(dir, "access.yaml"),
		"roles: {viewer: {users: ['*']}, operator: {groups: [deploy]}}\ncertificates: {ca: '"+people.path("ca.pem")+"'}\n")
	refusedToStart(t, []string{"weir.node.data-dir=" + filepath.Join(dir, "data"), "weir.access.file=" + access}, "needs weir.secret.file")
	tokens := map[string]string{}
	for name, group := range map[string]string{"billing": "deploy", "reports": "deploy", "monitor": "other"} {
		code, out, errOut := node(t, nil, "token", "new", name, "--group", group, "--access-file", access)
		if code != 0 {
			t.Fatal(errOut)
		}
		tokens[name] = strings.TrimSpace(out)
	}
	authorities, _ := secret.Authorities()
	ca, shared := nodetest.Put(t, filepath.Join(dir, "ca.pem"), string(authorities)), sharedStore(t)
	port := portblock.For(t)
	gateway := "http://" + portblock.Address(port)
	a := startNode(t, jobs, shared, secret.setting(), "weir.access.file="+access, fmt.Sprint("sql-gateway.endpoint.rest.port=", port)).leads(1)
	b := startNode(t, jobs, shared, secret.setting(), "weir.access.file="+access, "weir.node.roles=taskmanager", "weir.join="+a.gossip())
	a.leads(2)
	as := func(user string, args ...string) string {
		file := nodetest.Put(t, filepath.Join(dir, user), tokens[user])
		code, out, errOut := node(t, jobs, append(args, "--data-dir", b.dir, "--ca", ca, "--token-file", file)...)
		return fmt.Sprintf("exit %d\n%s%s", code, out, errOut)
	}
	expect := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
	b.await("the TaskManager knows the leader", func() bool { return strings.HasPrefix(as("monitor", "list"), "exit 0") })

	run := []string{"run", "crossed", "--detached", "--param", "count=" + endless, "--param", "output=" + t.TempDir()}
	expect(as("monitor", run...), "user monitor may not submit program crossed: that needs the role operator")
	expect(as("billing", run...), "exit 0")
	expect(as("monitor", "list", "--json"), `"billing"`)
	expect(as("reports", "cancel", "crossed"), "the job belongs to billing")
	expect(as("billing", "config", "set", "weir.trace.every=7"), "that needs the role admin")
	expect(as("billing", "cancel", "crossed"), "exit 0")

	for by, want := range map[*authority]string{people: "user auditor may not submit", strangers: "certificate is not accepted"} {
		by.signFor("auditor", time.Hour)
		flags := []string{"--data-dir", b.dir, "--ca", ca, "--cert", by.path("auditor.pem"), "--key", by.path("auditor.key")}
		_, _, errOut := node(t, jobs, slices.Concat(run, flags)...)
		expect(errOut, want)
	}

	const create = "CREATE TABLE sink (n INT) WITH ('connector' = 'blackhole')"
	expect(as("monitor", "sql", "-e", create), "may not alter table default_catalog.default_database.sink")
	expect(as("reports", "sql", "-e", create), "exit 0")

	post := func(user, path, body string) string {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, gateway+path, strings.NewReader(body))
		req.Header.Set("Authorization", "Bearer "+tokens[user])
		resp, err := httpClient(t, nil).Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		return string(text)
	}
	expect(post("stranger", "/v1/sessions", "{}"), "unknown")
	expect(post("monitor", "/v1/sessions", "{}"), "may not submit program sql")
	var session struct{ SessionHandle string }
	if err := json.Unmarshal([]byte(post("reports", "/v1/sessions", "{}")), &session); err != nil {
		t.Fatal(err)
	}
	statements, insert := "/v1/sessions/"+session.SessionHandle+"/statements", `{"statement":"INSERT INTO sink VALUES (1)"}`
	expect(post("billing", statements, insert), "errors")
	expect(post("reports", statements, insert), "operationHandle")
	a.await("the gateway's job belongs to its user", func() bool {
		all, _ := a.Jobs(t.Context())
		return len(all) == 2 && fmt.Sprint(ownersOf(all)) == "map[billing:1 reports:1]"
	})

	if code, _, errOut := node(t, nil, "token", "revoke", "monitor", "--access-file", access); code != 0 {
		t.Fatal(errOut)
	}
	b.await("the token is refused", func() bool { return strings.Contains(as("monitor", "list"), "revoked") })

	var events, texts string
	for _, n := range []*testNode{a, b} {
		text, _ := os.ReadFile(filepath.Join(n.dir, "audit.log"))
		texts += string(text) + n.log.String()
		for line := range strings.Lines(string(text)) {
			var e security.Event
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				t.Errorf("%s: %v", line, err)
			}
			events += fmt.Sprintln(e.User, e.Action, e.Kind, e.Result, e.Job != "")
		}
	}
	for _, want := range []string{
		"monitor submit program denied", "billing submit program done true", "reports control job denied", "billing control job done",
		"reports alter table done", "reports submit program done true", "unauthenticated",
	} {
		expect(events, want)
	}
	for user, token := range tokens {
		if strings.Contains(texts, token) {
			t.Errorf("a log has the token of %s", user)
		}
	}
}

func ownersOf(all []web.Job) map[string]int {
	owners := map[string]int{}
	for _, j := range all {
		owners[j.Owner]++
	}
	return owners
}

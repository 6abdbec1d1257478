package web

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/security"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the generated and the golden files")

const nodesToken = "the-token-of-the-nodes"

// users is an access file with a token for each of its users.
type users struct {
	file   string
	tokens map[string]string
	audit  logged
}

func newUsers(t *testing.T, policies string) *users {
	dir := t.TempDir()
	u := &users{file: filepath.Join(dir, "access.yaml"), tokens: map[string]string{"weir": nodesToken, "unknown": "weir_X"}}
	text := "roles: {viewer: {users: [viewer]}, operator: {groups: [operators]}, admin: {users: [admin]}}\n"
	if policies != "" {
		text += "ranger: {file: policies.json}\n"
	}
	for path, content := range map[string]string{u.file: text, dir + "/policies.json": `{"policies":[` + policies + `]}`} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	operators := []string{"operators"}
	for name, groups := range map[string][]string{"nobody": nil, "viewer": nil, "operator": operators, "owner": operators, "admin": nil} {
		var err error
		if u.tokens[name], err = security.AddToken(u.file, security.Token{Name: name, Groups: groups}); err != nil {
			t.Fatal(err)
		}
	}
	return u
}

func (u *users) serve(t *testing.T, f *fakeCluster, more ...func(*Config)) *served {
	for i := range f.jobs {
		f.jobs[i].Owner = "owner"
	}
	return serve(t, f, append(more, func(c *Config) {
		var err error
		c.Token, c.PeersKnown = nodesToken, true
		c.Guard, err = security.New(security.Options{
			File: u.file, ClusterTokens: []string{nodesToken}, Audit: &u.audit, Clock: c.Clock, Log: c.Log,
		})
		if err != nil {
			t.Fatal(err)
		}
	})...)
}

func (u *users) do(t *testing.T, s *served, name, method, path, body string, header ...string) (int, string) {
	t.Helper()
	status, text, _ := s.do(t, method, path, body, append(header, "Authorization", "Bearer "+u.tokens[name])...)
	return status, text
}

// TestPermissionsReference finds the least user whom each route admits, at the leader and through another node. A new route
// changes the golden file, so that somebody looks at who may use it.
func TestPermissionsReference(t *testing.T) {
	u, follower := newUsers(t, ""), newFake("b")
	leader := u.serve(t, newFake("a"))
	follower.leading = &NotLeader{Leader: leader.url}
	other := u.serve(t, follower)
	all := append(calls(), call{route: "POST /jars/upload"})
	var lines []string
	for _, r := range routes {
		c := all[slices.IndexFunc(all, func(c call) bool { return c.route == r.method+" "+r.path && c.status < 300 })]
		least := func(s *served) string {
			for _, name := range []string{"unknown", "nobody", "viewer", "operator", "owner", "admin"} {
				told := len(leader.fake.heard()) + len(follower.heard())
				status, _ := u.do(t, s, name, r.method, c.pathOf(), c.body)
				leader.work.Wait()
				if status != http.StatusUnauthorized && status != http.StatusForbidden {
					return name
				}
				if len(leader.fake.heard())+len(follower.heard()) != told {
					t.Errorf("%s was refused for %s, and had an effect", c.route, name)
				}
			}
			return "none"
		}
		direct := least(leader)
		if forwarded := least(other); forwarded != direct {
			t.Errorf("%s: the leader admits %s, and another node %s", c.route, direct, forwarded)
		}
		lines = append(lines, fmt.Sprintf("%-8s %s\n", direct, c.route))
	}
	slices.Sort(lines)
	checkGolden(t, "testdata/permissions.txt", strings.Join(lines, ""))
}

type fakeWithTables struct{ *fakeCluster }

func (fakeWithTables) ObjectsUnder(context.Context, string) (map[string]string, error) {
	const table = "CREATE TABLE %s (a INT) WITH ('password' = '%[1]s-password')"
	return map[string]string{
		"table\x00c\x00hr\x00pay": fmt.Sprintf(table, "pay"), "table\x00c\x00shop\x00orders": fmt.Sprintf(table, "orders"),
		"model\x00c\x00hr\x00churn": "CREATE MODEL churn WITH ('provider' = 'weir')",
	}, nil
}

func TestPoliciesApplyToTablesAndToEveryNameOfAJob(t *testing.T) {
	deny := func(kind, name, action string) string {
		return fmt.Sprintf(`{"name":"no-%s","resources":{%[1]q:{"values":[%q]}},
			"denyPolicyItems":[{"users":["owner"],"accesses":[{"type":%q}]}]}`, kind, name, action)
	}
	u := newUsers(t, deny("job", "auction-*", "control")+","+deny("table", "c.hr.*", "use")+","+deny("program", "sql", "submit"))
	f := newFake("a")
	s := u.serve(t, f, func(c *Config) { c.Cluster = fakeWithTables{f} })
	for _, c := range [][3]string{
		{"PATCH", "/jobs/auction-1", ""}, {"PATCH", "/v1/jobs/" + FlinkJobID("auction-1"), ""},
		{"POST", "/weir/v1/overrides", `{"JOB":"` + FlinkJobID("auction-1") + `","values":{"a":"b"}}`},
		{"POST", "/weir/v1/jobs", `{"program":"auction","Program":"sql"}`}, {"POST", "/weir/v1/sql", `{"script":"SELECT 1"}`},
		{"GET", "/weir/v1/programs/sql/graph", ""},
	} {
		if status, text := u.do(t, s, "owner", c[0], c[1], c[2]); status != http.StatusForbidden || !strings.Contains(text, "Ranger's policy") {
			t.Errorf("%v: %d %s", c, status, text)
		}
	}
	for name, want := range map[string]string{"admin": "true true", "owner": "false true", "viewer": "false false"} {
		_, text := u.do(t, s, name, "GET", "/weir/v1/catalog", "", SecretsHeader, "include")
		if got := fmt.Sprint(strings.Contains(text, "pay-password"), strings.Contains(text, "orders-password")); got != want {
			t.Errorf("%s gets %s", name, text)
		}
		if strings.Contains(text, "MODEL churn") != (name == "admin") {
			t.Errorf("a model is not authorized like a table: %s gets %s", name, text)
		}
	}
}

// fakeLake has a materialized table in an external catalog, and answers only what is asked for.
type fakeLake struct{ *fakeCluster }

func (fakeLake) ObjectsUnder(_ context.Context, under string) (map[string]string, error) {
	all := map[string]string{
		"catalog\x00c":            "CREATE CATALOG c",
		"table\x00c\x00hr\x00pay": "CREATE TABLE pay (a INT) WITH ('connector' = 'materialized', 'external' = 'true')",
	}
	maps.DeleteFunc(all, func(key, _ string) bool { return under != "" && !strings.HasPrefix(key+"\x00", under+"\x00") })
	return all, nil
}

func TestPartOfTheCatalog(t *testing.T) {
	u := newUsers(t, `{"name":"hr","resources":{"table":{"values":["c.hr.*"]}},
		"denyPolicyItems":[{"users":["owner"],"accesses":[{"type":"use"}]}]}`)
	f := newFake("a")
	s := u.serve(t, f, func(c *Config) { c.Cluster = fakeLake{f} })
	for under, want := range map[string]string{
		"catalog%00c":             `{"catalog\u0000c":"CREATE CATALOG c"}`,
		"withheld-table%00c%00hr": `{"withheld-table\u0000c\u0000hr\u0000pay":"pay"}`,
		"materialized-":           `{"withheld-table\u0000c\u0000hr\u0000pay":"pay"}`,
		"table%00c%00h":           `{}`,
	} {
		_, text := u.do(t, s, "owner", "GET", "/weir/v1/catalog?under="+under, "", SecretsHeader, "include")
		if strings.TrimSpace(text) != `{"objects":`+want+"}" {
			t.Errorf("under %s: %s", under, text)
		}
	}
}

func TestForwardingGivesNoRights(t *testing.T) {
	u, follower := newUsers(t, ""), newFake("b")
	leader := u.serve(t, newFake("a"))
	follower.leading = &NotLeader{Leader: leader.url}
	forged := []string{security.UserHeader, security.ClusterUser().Encode(), forwardedHeader, "b"}
	if status, text := u.do(t, leader, "operator", "PATCH", "/jobs/auction-1", "", forged...); status != http.StatusForbidden {
		t.Errorf("with the headers of a node: %d %s", status, text)
	}
	unguarded := serve(t, newFake("c"), func(c *Config) { c.Token = nodesToken })
	follower.leading = &NotLeader{Leader: unguarded.url}
	status, text := u.do(t, u.serve(t, follower), "viewer", "GET", "/weir/v1/catalog", "", SecretsHeader, "include")
	if status != http.StatusForbidden || !strings.Contains(text, "give all nodes weir.access.file") {
		t.Errorf("to a leader without the access file: %d %s", status, text)
	}
}

func TestAMutatingRouteNeedsAdministerByDefault(t *testing.T) {
	for _, method := range []string{post, put, patch, del} {
		r := &request{Request: &http.Request{}, route: &route{method: method, path: "/weir/v1/jobs/{jobid}/new"}}
		r.SetPathValue("jobid", "auction-1")
		if p := r.permission(); p != (security.Permission{Action: security.Administer, Kind: security.Cluster}) {
			t.Errorf("%s needs %v", method, p)
		}
	}
}

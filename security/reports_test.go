package security

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakeProvider logs in one user, and puts the state into the URL of the login.
type fakeProvider struct {
	IdentityProvider
	user User
}

func (fakeProvider) LoginURL(_ context.Context, callback string, l Login) (string, error) {
	return callback + "?state=" + l.State, nil
}

func (p fakeProvider) FinishLogin(context.Context, string, string, Login) (User, error) {
	return p.user, nil
}

// logIn returns the next request of a browser that has logged in as a user with n groups, and the last page.
func logIn(t *testing.T, r *rig, n int) (*http.Request, string) {
	u := User{Name: "ci", Method: ByOIDC}
	for i := range n {
		u.Groups = append(u.Groups, fmt.Sprintf("%036d", i))
	}
	rules := r.rules.Load()
	rules.OIDC, rules.provider = &OIDCConfig{URL: "https://weir.example"}, fakeProvider{user: u}
	req, page := httptest.NewRequest(http.MethodGet, LoginPath, nil), ""
	for range 2 {
		w := httptest.NewRecorder()
		r.ServeLogin(w, req)
		req, page = httptest.NewRequest(http.MethodGet, "/"+strings.TrimPrefix(w.Header().Get("Location"), "https://weir.example/"), nil),
			w.Body.String()
		for _, c := range w.Result().Cookies() {
			if len(c.Name)+len(c.Value) > 4096 {
				t.Errorf("a browser drops the cookie %s of %d bytes", c.Name, len(c.Value))
			}
			req.AddCookie(c)
		}
	}
	return req, page
}

// Users with many groups could not log in, because browsers drop large cookies (OpenSearch-Dashboards#2315, argo-cd#25414,
// flux-operator#585, agentgateway#2778).
func TestManyGroups(t *testing.T) {
	role, secret := fmt.Sprintf("%036d", 7), fmt.Sprintf("%036d", 199)
	r := newRig(t, t.TempDir(), "roles: {operator: {groups: ['"+role+"']}}\nsecrets: [{names: ['env:A'], groups: ['"+secret+"']}]")
	req, _ := logIn(t, r, 1000)
	r.expect(req, "{ci ["+role+" "+secret+"] oidc}")

	dir := t.TempDir()
	write(t, filepath.Join(dir, "policies.json"), `{"policies": []}`)
	r = newRig(t, dir, "ranger: {file: policies.json}")
	req, _ = logIn(t, r, 280) // 11 KB
	if u, err := r.Authenticate(req); len(u.Groups) != 280 {
		t.Errorf("with Ranger, the session has %d of 280 groups: %v", len(u.Groups), err)
	}
	first, err := req.Cookie(sessionCookie)
	if err != nil {
		t.Fatal(err)
	}
	r.expect(with("Cookie", first.String()), "log in again")
	if _, page := logIn(t, r, 310); !strings.Contains(page, "send fewer") {
		t.Errorf("too many groups: %s", page)
	}
}

// A scheme in lower case was refused (open-connector#198), or escaped the revocation (syntara#96). Kubernetes replaces a mounted file by
// switching a link, which servers have not noticed (sympozium#315, praxis-proxy/ai#1135).
func TestRevocationThroughAMountedFile(t *testing.T) {
	dir := t.TempDir()
	r := newRig(t, dir, "{}")
	mount := func(version, text string) {
		t.Helper()
		link := filepath.Join(dir, "link")
		if err := os.Symlink(write(t, filepath.Join(dir, version), text), link); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(link, r.File); err != nil {
			t.Fatal(err)
		}
		r.Reload()
	}
	tokens := func(token string) string { return "tokens: [{name: ci, sha256: '" + hashOf(token) + "'}]" }
	mount("1", tokens("weir_A"))
	r.expect(with("Authorization", "bearer weir_A"), "{ci [] token}")
	r.expect(with("Authorization", "BEARER "+clusterToken), ClusterUser().Name)
	mount("2", tokens("weir_B"))
	r.expect(with("Authorization", "bearer weir_A"), "revoked")
	r.expect(bearer("weir_B"), "{ci [] token}")
	mount("3", "")
	r.expect(with(), "requires authentication")
}

// In Ranger, the resource secret decides who may refer to one, even against the rules of the access file.
func TestRangerPoliciesForSecrets(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "policies.json"), `{"policies": [
		{"name": "a", "resources": {"secret": {"values": ["env:BILLING_*"]}},
			"policyItems": [{"users": ["ci"], "accesses": [{"type": "use", "isAllowed": true}]}]},
		{"name": "b", "resources": {"secret": {"values": ["env:PAY"]}},
			"denyPolicyItems": [{"groups": ["public"], "accesses": [{"type": "use", "isAllowed": true}]}]}]}`)
	r := newRig(t, dir, "ranger: {file: policies.json}\nsecrets: [{names: ['env:PAY', 'env:OWN'], users: [ci]}]")
	r.Poll(t.Context())
	for name, want := range map[string]bool{"env:BILLING_DB": true, "env:OWN": true, "env:PAY": false, "env:OTHER": false} {
		if err := r.Authorize(User{Name: "ci", Method: ByToken}, Permission{Use, Secret, name}, nil); (err == nil) != want {
			t.Errorf("%s: %v, want allowed: %v", name, err, want)
		}
	}
}

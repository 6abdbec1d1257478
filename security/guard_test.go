package security

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

const clusterToken = "the-token-of-the-nodes"

type fixedClock struct {
	timeservice.Wall
	now time.Time
}

func (c *fixedClock) Now() flow.Time { return flow.Time(c.now.UnixMilli()) }

type rig struct {
	*Guard
	t          *testing.T
	clock      *fixedClock
	log, lines bytes.Buffer
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func newRig(t *testing.T, dir, text string) *rig {
	t.Helper()
	r := &rig{t: t, clock: &fixedClock{now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}}
	var err error
	r.Guard, err = New(Options{
		File: write(t, filepath.Join(dir, "access.yaml"), text), ClusterTokens: []string{clusterToken}, Dir: dir, Audit: &r.lines,
		Clock: r.clock, Log: slog.New(slog.NewTextHandler(&r.log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rig) expect(req *http.Request, want string) {
	r.t.Helper()
	u, err := r.Authenticate(req)
	got := fmt.Sprintf("{%s %v %s} %v", u.Name, u.Groups, u.Method, err)
	if !strings.Contains(got, want) || err != nil && u.Name != "" || u.ActsFor != "" {
		r.t.Errorf("got %s, want %s", got, want)
	}
}

func with(header ...string) *http.Request {
	req := httptest.NewRequest(http.MethodGet, "/", nil)
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	return req
}

func bearer(token string) *http.Request { return with("Authorization", "Bearer "+token) }

func TestNamedTokens(t *testing.T) {
	r := newRig(t, t.TempDir(), "# Reviewed each quarter.\nroles:\n  viewer: {users: ['*']}\n")
	add := func(token Token) string {
		text, err := AddToken(r.File, token)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	ci, old := add(Token{Name: "ci", Groups: []string{"deploy"}}), add(Token{Name: "null", Expires: r.clock.now.Add(time.Hour)})
	r.Reload()
	r.expect(bearer(ci), "{ci [deploy] token} <nil>")
	r.expect(bearer(old), "{null [] token} <nil>")
	r.expect(bearer(hashOf(ci)), "unknown")
	r.expect(bearer(ci+"x"), "unknown")
	r.expect(bearer(""), "unknown")
	r.expect(with("Authorization", "Basic "+ci), "scheme")
	r.expect(with(), "requires authentication")
	r.clock.now = r.clock.now.Add(time.Hour)
	r.expect(bearer(old), "expired on 2027-01-01 01:00")

	text, _ := os.ReadFile(r.File)
	if bytes.Contains(text, []byte(ci)) || !bytes.Contains(text, []byte("# Reviewed each quarter.")) {
		t.Errorf("the file has the token, or has lost its comment:\n%s", text)
	}
	write(t, r.File, "roles: [")
	r.Reload()
	r.Reload()
	r.expect(bearer(ci), "{ci ")
	if n := strings.Count(r.log.String(), "cannot reload"); n != 1 {
		t.Errorf("an invalid file was logged %d times", n)
	}
	write(t, r.File, string(text))
	if n, err := RevokeTokens(r.File, "ci"); n != 1 || err != nil {
		t.Fatal(n, err)
	}
	r.Reload()
	r.expect(bearer(ci), "revoked")
	if _, err := RevokeTokens(r.File, "ci"); err == nil {
		t.Error("revoked twice")
	}
	if _, err := AddToken(r.File, Token{Name: "weir"}); err == nil || !strings.Contains(err.Error(), "reserved") {
		t.Errorf("a token with the cluster's name: %v", err)
	}
}

func TestFirstTokenOfAFile(t *testing.T) {
	for _, text := range []string{"", "# only a comment\n", "tokens:\n", "tokens: []\n"} {
		file := write(t, filepath.Join(t.TempDir(), "access.yaml"), text)
		_, err := AddToken(file, Token{Name: "ci"})
		if c, readErr := ReadConfig(file); err != nil || readErr != nil || len(c.Tokens) != 1 {
			t.Errorf("%q: %v, %v", text, err, readErr)
		}
	}
}

func TestOnlyTheClusterActsForOthers(t *testing.T) {
	r := newRig(t, t.TempDir(), "")
	token, _ := AddToken(r.File, Token{Name: "ci"})
	r.Reload()
	other := User{Name: "ops", Method: ByOIDC}.Encode()
	r.expect(bearer(clusterToken), "{weir [] cluster}")
	r.expect(with("Authorization", "Bearer "+clusterToken, UserHeader, other), "{ops [] oidc}")
	r.expect(with("Authorization", "Bearer "+clusterToken, UserHeader, "?"), "malformed")
	r.expect(with("Authorization", "Bearer "+token, UserHeader, ClusterUser().Encode()), "{ci [] token}")
	r.expect(with(UserHeader, other), "requires authentication")
}

func TestInvalidFiles(t *testing.T) {
	for text, want := range map[string]string{
		"role: {}":                                          "field role not found",
		"roles: {owner: {}}":                                "field owner not found",
		"roles: {}\n---\nroles: {}":                         "more than one",
		"tokens: [{name: ci, sha256: weir_ABC}]":            "64 hexadecimal digits",
		"oidc: {issuer: 'http://id.example', client-id: a}": "https",
		"oidc: {issuer: 'https://id.example'}":              "client-id",
		"kerberos: {keytab: a}":                             "realm",
		"ranger: {url: 'http://r.example', service: a}":     "https",
		"secrets: [{users: [ann]}]":                         "no names",
		"secrets: [{names: ['file:/run/*/db']}]":            "only at its end",
		"secrets: [{names: [weir_ABC]}]":                    "must be env:NAME",
		"ranger: {}":                                        "either url or file",
	} {
		_, err := ParseConfig([]byte(text), "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "weir_ABC") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestClientCertificates(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	foreignKey, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	issue := func(c, parent *x509.Certificate, by *ecdsa.PrivateKey) *x509.Certificate {
		c.NotBefore, c.NotAfter = now.Add(-time.Hour), now.Add(time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, c, parent, &key.PublicKey, by)
		if err != nil {
			t.Fatal(err)
		}
		c, _ = x509.ParseCertificate(der)
		return c
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "users"}, IsCA: true, BasicConstraintsValid: true}
	ca, dir := issue(template, template, key), t.TempDir()
	write(t, filepath.Join(dir, "ca.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw})))
	r := newRig(t, dir, "certificates: {ca: ca.pem}")
	request := func(name string, usage x509.ExtKeyUsage, by *ecdsa.PrivateKey) *http.Request {
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name, Organization: []string{"deploy"}}, ExtKeyUsage: []x509.ExtKeyUsage{usage}}
		req := with()
		req.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{issue(c, template, by)}}
		return req
	}
	r.expect(request("ci", x509.ExtKeyUsageClientAuth, key), "{ci [deploy] certificate}")
	r.expect(request("ci", x509.ExtKeyUsageClientAuth, foreignKey), "unknown authority")
	r.expect(request("ci", x509.ExtKeyUsageServerAuth, key), "key usage")
	r.expect(request("weir", x509.ExtKeyUsageClientAuth, key), "reserved")
	r.clock.now = now.Add(2 * time.Hour)
	r.expect(request("ci", x509.ExtKeyUsageClientAuth, key), "expired")
}

// The fake of Ranger's download API first is away, then answers, and then fails in several ways.
func TestPoliciesOutliveTheirServer(t *testing.T) {
	var answer atomic.Value
	answer.Store("")
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if text := answer.Load().(string); text == "" || req.URL.Path != "/service/plugins/policies/download/streams" {
			w.WriteHeader(http.StatusBadGateway)
		} else {
			_, _ = w.Write([]byte(text))
		}
	}))
	defer fake.Close()
	dir, config := t.TempDir(), "roles: {admin: {users: [ci]}}\nranger: {service: streams, url: '"+fake.URL+"'}"
	r := newRig(t, dir, config)
	expect := func(when, want string) {
		t.Helper()
		r.clock.now = r.clock.now.Add(time.Minute)
		r.Poll(t.Context())
		var got []bool
		for _, table := range []string{"c.hr.pay", "c.shop.orders"} {
			err := r.Authorize(User{Name: "ci", Method: ByToken}, Permission{Use, Table, table}, nil)
			if got = append(got, err == nil); err != nil && !errors.As(err, new(*Denied)) {
				t.Error(err)
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: allowed %v, want %s", when, got, want)
		}
	}
	expect("before any policies", "[false false]")
	answer.Store(`{"policyVersion":3,"policies":[{"name":"hr","resources":{"table":{"values":["*.hr.*"]}},
		"denyPolicyItems":[{"groups":["public"],"accesses":[{"type":"use","isAllowed":true}]}]}]}`)
	expect("with policies", "[false true]")
	for _, text := range []string{"", "<html>Login</html>", "{}", `{"policies":[],"policyDeltas":[{}]}`} {
		answer.Store(text)
		expect("after the answer "+text, "[false true]")
	}
	r = newRig(t, dir, config)
	expect("after a restart", "[false true]")
}

func TestFailedLoginsDoNotFloodTheAuditLog(t *testing.T) {
	r := newRig(t, t.TempDir(), "")
	for range 1000 {
		r.Record(Event{Status: http.StatusUnauthorized})
	}
	r.Record(Event{User: "a\nb", Status: http.StatusForbidden})
	r.clock.now = r.clock.now.Add(time.Second)
	r.Record(Event{Status: http.StatusUnauthorized})
	text := r.lines.String()
	if strings.Count(text, "\n") != maxAnonymous+2 || !strings.Contains(text, `"omitted":998`) || !strings.Contains(text, `"denied"`) {
		t.Error(text)
	}
}

func TestAReaderMayOnlyRead(t *testing.T) {
	r := newRig(t, t.TempDir(), "roles: {viewer: {users: [vi]}, reader: {groups: [boards]}, operator: {users: [op]}}")
	reader, viewer, operator := User{Name: "dash", Groups: []string{"boards"}}, User{Name: "vi"}, User{Name: "op"}
	for _, kind := range []Kind{Cluster, Job, Program, Table, Secret} {
		for _, action := range []Action{View, Submit, Upload, Delete, Control, State, Trace, Use, Alter, Administer} {
			if p := (Permission{Action: action, Kind: kind, Name: "x"}); r.Authorize(reader, p, nil) == nil {
				t.Errorf("a reader may %v", p)
			}
		}
	}
	may := func(u User, kind Kind) bool { return r.Authorize(u, Permission{Action: Read, Kind: kind}, nil) == nil }
	if !may(reader, Table) || !may(reader, Cluster) || !may(operator, Table) {
		t.Error("reading is denied")
	}
	// An operator to whom Ranger denies SQL must not get a reader's session instead.
	if may(viewer, Table) || may(viewer, Cluster) || may(operator, Cluster) {
		t.Error("reading is allowed without the role")
	}
}

func TestAPolicyForAllAccessesMakesNoReader(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "policies.json"), `{"policies": [{"name": "keys", "resources": {"cluster": {"values": ["*"]}},
		"policyItems": [{"users": ["op"], "accesses": [{"type": "all"}]}]}]}`)
	r, op := newRig(t, dir, "roles: {operator: {users: [op]}}\nranger: {file: policies.json}"), User{Name: "op"}
	if err := r.Authorize(op, Permission{Action: Administer, Kind: Cluster}, nil); err != nil {
		t.Fatal(err)
	}
	if r.Authorize(op, Permission{Action: Read, Kind: Cluster}, nil) == nil {
		t.Error("the policy opens a reader's session")
	}
}

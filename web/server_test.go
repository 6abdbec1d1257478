package web

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestNewRefuses(t *testing.T) {
	good := Config{Cluster: newFake("a"), Clock: &testClock{}, Log: slog.New(slog.DiscardHandler)}
	for name, spoil := range map[string]func(*Config){
		"no cluster": func(c *Config) { c.Cluster = nil }, "no clock": func(c *Config) { c.Clock = nil }, "no log": func(c *Config) { c.Log = nil },
		"token with a line end": func(c *Config) { c.Token = "abc\n" }, "negative connections": func(c *Config) { c.MaxConnections = -1 },
	} {
		c := good
		spoil(&c)
		if _, err := New(c); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if _, err := New(good); err != nil {
		t.Error(err)
	}
}

// TestUnknown: what the multiplexer refuses has the form of our errors.
func TestUnknown(t *testing.T) {
	s := serve(t, newFake("a"))
	for _, c := range []struct {
		method, path string
		status       int
		want         string
	}{
		{"GET", "/nothing", 404, "is not a route of this API"},
		{"GET", "/weir/v2/jobs", 404, "is not a route of this API"},
		{"DELETE", "/jobs/x", 405, "takes GET, HEAD, PATCH, not DELETE"},
		{"POST", "/weir/v1/members", 405, "takes GET, HEAD, not POST"},
	} {
		code, body, header := s.do(t, c.method, c.path, "")
		if code != c.status || !strings.Contains(body, c.want) || !strings.HasPrefix(body, `{"errors":[`) {
			t.Errorf("%s %s: got %d %s", c.method, c.path, code, body)
		}
		if code == 405 && header.Get("Allow") == "" {
			t.Errorf("%s %s: no Allow", c.method, c.path)
		}
	}
}

func TestToken(t *testing.T) {
	s := serve(t, newFake("a"), func(c *Config) { c.Token = "s3cret" })
	for _, c := range []struct {
		path, header string
		status       int
	}{
		{"/jobs", "", 401}, {"/jobs", "Bearer wrong", 401}, {"/jobs", "Basic s3cret", 401}, {"/jobs", "s3cret", 401},
		{"/jobs", "Bearer s3cret", 200}, {"/jobs", "bearer s3cret", 200}, {"/nothing", "", 401}, {"/nothing", "Bearer s3cret", 404},
		{"/weir/v1/health", "", 200}, {"/weir/v1/ready", "", 200}, {"/weir/v1/openapi.yaml", "", 401},
	} {
		code, body, header := s.do(t, "GET", c.path, "", "Authorization", c.header)
		if code != c.status {
			t.Errorf("%s with %q: got %d %s, want %d", c.path, c.header, code, body, c.status)
		}
		if code == 401 && header.Get("WWW-Authenticate") == "" {
			t.Errorf("%s: no WWW-Authenticate", c.path)
		}
	}
}

func TestOtherSite(t *testing.T) {
	s := serve(t, newFake("a"))
	code, body, _ := s.do(t, "POST", "/weir/v1/jobs", `{"program":"auction"}`, "Origin", "http://evil.example", "Sec-Fetch-Site", "cross-site")
	if code != 403 || !strings.Contains(body, "another site") || len(s.fake.heard()) != 0 {
		t.Errorf("got %d %s, told %q", code, body, s.fake.heard())
	}
	if code, body, _ := s.do(t, "POST", "/weir/v1/jobs", `{"program":"auction"}`, "Sec-Fetch-Site", "same-origin"); code != 201 {
		t.Errorf("same origin: got %d %s", code, body)
	}
}

func TestTooMuch(t *testing.T) {
	s := serve(t, newFake("a"))
	for name, c := range map[string]struct {
		path   string
		body   io.Reader
		status int
	}{
		"body":         {"/weir/v1/jobs", strings.NewReader(strings.Repeat(" ", maxBody+1)), 413},
		"chunked body": {"/weir/v1/jobs", io.MultiReader(strings.NewReader(strings.Repeat(" ", maxBody)), strings.NewReader("more")), 413},
		"query":        {"/weir/v1/jobs?x=" + strings.Repeat("a", MaxQuery), nil, 400},
		"header":       {"/weir/v1/jobs?x=" + strings.Repeat("a", 2*maxHeader), nil, 431},
	} {
		req, err := http.NewRequestWithContext(t.Context(), "POST", s.url+c.path, c.body)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.DefaultTransport.RoundTrip(req)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if resp.Body.Close(); resp.StatusCode != c.status {
			t.Errorf("%s: got %d, want %d", name, resp.StatusCode, c.status)
		}
	}
	if told := s.fake.heard(); len(told) != 0 {
		t.Errorf("told %q", told)
	}
}

// TestLargeBodies: so many at once, and no small one waits for them (I4).
func TestLargeBodies(t *testing.T) {
	s := serve(t, newFake("a"))
	for range maxLarge {
		s.large <- struct{}{}
	}
	large := `{"program":"` + strings.Repeat("x", smallBody) + `"}`
	if code, body, _ := s.do(t, "POST", "/weir/v1/jobs", large); code != 503 || !strings.Contains(body, "ask again") {
		t.Errorf("got %d %s", code, body)
	}
	if code, body, _ := s.do(t, "POST", "/weir/v1/jobs", `{"program":"auction"}`); code != 201 {
		t.Errorf("a small one: got %d %s", code, body)
	}
	<-s.large
	if code, body, _ := s.do(t, "POST", "/weir/v1/jobs", large); code != 400 || !strings.Contains(body, "the limit is 512") {
		t.Errorf("got %d %s", code, body)
	}
	if len(s.large) != maxLarge-1 {
		t.Errorf("%d tokens are out", len(s.large))
	}
}

// TestPanic: one answer, one line in the log, no stack in the answer (I3), and the server goes on.
func TestPanic(t *testing.T) {
	s := serve(t, newFake("a"))
	s.fake.panics = true
	code, body, _ := s.do(t, "GET", "/weir/v1/programs", "")
	if code != 500 || body != "{\"errors\":[\"internal error: the node's log says more\"]}\n" {
		t.Errorf("got %d %s", code, body)
	}
	if text := s.log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "a fault in the test") || !strings.Contains(text, "fake_test.go") {
		t.Errorf("logged %s", text)
	}
	if code, body, _ := s.do(t, "GET", "/jobs", ""); code != 200 {
		t.Errorf("after it: %d %s", code, body)
	}
}

// TestStatuses: each kind of error has its status, and only what is our fault is logged.
func TestStatuses(t *testing.T) {
	for _, c := range []struct {
		err    error
		status int
		logged bool
	}{
		{NotFoundf("x"), 404, false}, {Invalidf("x"), 400, false}, {Conflictf("x"), 409, false}, {Unavailablef("x"), 503, false},
		{&NotLeader{}, 503, false}, {context.DeadlineExceeded, 504, false}, {errors.New("x"), 500, true},
		{errors.Join(errors.New("where"), Conflictf("x")), 409, false},
	} {
		f := newFake("a")
		f.fails = c.err
		s := serve(t, f)
		code, body, header := s.do(t, "GET", "/overview", "")
		if code != c.status || !strings.HasPrefix(body, `{"errors":["`) {
			t.Errorf("%v: got %d %s, want %d", c.err, code, body, c.status)
		}
		if got := s.log.String() != ""; got != c.logged {
			t.Errorf("%v: logged %q", c.err, s.log.String())
		}
		if (code == 503) != (header.Get("Retry-After") != "") {
			t.Errorf("%v: Retry-After is %q", c.err, header.Get("Retry-After"))
		}
	}
}

// TestGarbage: bytes that are no request close their connection with a line in the log, and harm nothing else.
func TestGarbage(t *testing.T) {
	s := serve(t, newFake("a"))
	c, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte("\x16\x03\x01\x00garbage\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(c); err != nil { // until the server closes it
		t.Log(err)
	}
	s.do(t, "GET", "/jobs", "")
	wait.Until(t, "a line is logged", func() bool { return s.log.String() != "" }) // it is written after the close
	if text := s.log.String(); !strings.Contains(text, "sent no HTTP request") || strings.Count(text, "\n") != 1 {
		t.Errorf("logged %q", text)
	}
}

// certificate makes one for 127.0.0.1 that is its own authority.
func certificate(t *testing.T, name string) (*tls.Certificate, *x509.Certificate) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, leaf
}

// TestTLS: the certificate may change while the server runs, and nodes reach each other with PeerTLS.
func TestTLS(t *testing.T) {
	old, oldLeaf := certificate(t, "old")
	renewed, newLeaf := certificate(t, "new")
	var now atomic.Pointer[tls.Certificate]
	now.Store(old)
	trusted := x509.NewCertPool()
	trusted.AddCert(oldLeaf)
	trusted.AddCert(newLeaf)
	secure := func(c *Config) {
		c.TLS = &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return now.Load(), nil }}
		c.PeerTLS = &tls.Config{RootCAs: trusted}
	}
	lead := serve(t, newFake("a"), secure)
	f := newFake("b")
	f.leading = &NotLeader{Leader: lead.url}
	other := serve(t, f, secure)
	for _, want := range []struct {
		leaf *x509.Certificate
		cert *tls.Certificate
	}{{oldLeaf, old}, {newLeaf, renewed}} {
		now.Store(want.cert)
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}
		req, _ := http.NewRequestWithContext(t.Context(), "GET", other.url+"/jobs", nil)
		resp, err := transport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		transport.CloseIdleConnections()
		if resp.StatusCode != 200 || !resp.TLS.PeerCertificates[0].Equal(want.leaf) {
			t.Errorf("got %d from %s", resp.StatusCode, resp.TLS.PeerCertificates[0].Subject)
		}
	}
	plain, err := http.NewRequestWithContext(t.Context(), "GET", strings.Replace(other.url, "https", "http", 1)+"/jobs", nil)
	if err != nil {
		t.Fatal(err)
	}
	if resp, err := http.DefaultTransport.RoundTrip(plain); err == nil {
		if resp.Body.Close(); resp.StatusCode != 400 {
			t.Errorf("plain HTTP was answered %d", resp.StatusCode)
		}
	}
}

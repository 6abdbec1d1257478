package node

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/nodetest"
)

// authority signs certificates.
type authority struct {
	t    *testing.T
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T, name string) *authority {
	t.Helper()
	a := &authority{t: t, dir: t.TempDir(), key: newKey(t)}
	c := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0), KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, a.key.Public(), a.key)
	if err != nil {
		t.Fatal(err)
	}
	if a.cert, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	nodetest.Put(t, a.path("ca.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	return a
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func (a *authority) path(name string) string { return filepath.Join(a.dir, name) }

var serials atomic.Int64

// sign writes name.pem and name.key, for members and commands, valid for so long; it returns the serial number.
func (a *authority) sign(name string, validFor time.Duration) int64 {
	a.t.Helper()
	return a.signFor(name, validFor, "weir")
}

func (a *authority) signFor(name string, validFor time.Duration, hosts ...string) int64 {
	a.t.Helper()
	serial := 100 + serials.Add(1)
	c := &x509.Certificate{
		SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name}, DNSNames: hosts,
		NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().Add(validFor), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	k := newKey(a.t)
	der, err := x509.CreateCertificate(rand.Reader, c, a.cert, k.Public(), a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		a.t.Fatal(err)
	}
	nodetest.Put(a.t, a.path(name+".pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	nodetest.Put(a.t, a.path(name+".key"), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
	return serial
}

// files are the settings of a node with the certificate called name, which trusts ca.
func (a *authority) files(name string, ca *authority) []string {
	return []string{"weir.tls.cert.file=" + a.path(name+".pem"), "weir.tls.key.file=" + a.path(name+".key"), "weir.tls.ca.file=" + ca.path("ca.pem")}
}

// command runs a command against n with the certificate called name; "" is none.
func (a *authority) command(n *testNode, name string, args ...string) (code int, out, errOut string) {
	a.t.Helper()
	args = append(args, "--data-dir", n.dir, "--ca", a.path("ca.pem"))
	if name != "" {
		args = append(args, "--cert", a.path(name+".pem"), "--key", a.path(name+".key"))
	}
	return node(a.t, nil, args...)
}

// shows is the serial number that n shows to a new connection at each of its ports, which must be the same.
func (a *authority) shows(n *testNode) (serial int64) {
	a.t.Helper()
	own, err := tls.LoadX509KeyPair(a.path("person.pem"), a.path("person.key"))
	if err != nil {
		a.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.cert)
	for what, at := range map[string]string{"control": n.p.Engine.ControlAddress(), "data": n.p.Engine.Data.Addr().String(),
		"raft": n.raft().RaftAddress(), "HTTP": n.Access.Address} {
		raw, err := dial(a.t, at)
		if err != nil {
			a.t.Fatal(err)
		}
		conn := tls.Client(raw, &tls.Config{RootCAs: roots, ServerName: "weir", Certificates: []tls.Certificate{own}})
		err = conn.Handshake()
		if err != nil {
			a.t.Fatalf("%s: %v", what, err)
		}
		got := conn.ConnectionState().PeerCertificates[0].SerialNumber.Int64()
		conn.Close()
		if serial == 0 {
			serial = got
		}
		if got != serial {
			a.t.Errorf("%s shows certificate %d, another port %d", what, got, serial)
		}
	}
	return serial
}

// TestTLSCluster: three nodes with mutual TLS and a gossip key run a job over all of them; certificates that are replaced are
// used by new connections; who has no certificate, or one of another authority, is refused with a reason and harms nothing.
func TestTLSCluster(t *testing.T) { bubble.Test(t, testTLSCluster) }

func testTLSCluster(t *testing.T) {
	ours, theirs := newAuthority(t, "our authority"), newAuthority(t, "their authority")
	const long = 30 * 24 * time.Hour
	ours.sign("person", long)
	theirs.sign("stranger", long)
	jobs := []Job{crossedJob()}
	common := []string{sharedStore(t), "weir.gossip.keys.file=" + keysFile(t, 1)}
	member := func(name string, more ...string) *testNode {
		ours.sign(name, long)
		return startNode(t, jobs, append(append(ours.files(name, ours), common...), more...)...)
	}
	a := member("a").leads(1)
	join := "weir.join=" + a.gossip()
	b := member("b", join)
	c := member("c", join)
	a.leads(3).lives(3)

	tlsCommands(t, a, ours, theirs)
	for name, define := range map[string][]string{"plain": nil, "foreign": theirs.files("stranger", theirs)} {
		s := startNode(t, jobs, append(append(define, common...), join, shortHandshake)...)
		words := map[string][]string{
			"plain": {"a process cannot be reached", "peer=" + s.p.Engine.ControlAddress(), "Does it use TLS?"},
			"foreign": {"a process cannot be reached", "peer=" + s.p.Engine.ControlAddress(),
				`the server's certificate, of "stranger": no authority in ` + ours.path("ca.pem") +
					` has signed it; it says that "their authority" has`},
		}
		a.says(words[name]...)
		// What the stranger calls itself it is refused too.
		s.p.Engine.Post.Send(a.p.Engine.ControlAddress(), "nobody", nil)
		words = map[string][]string{
			"plain": {"a control connection is closed", "the other end does not use TLS, but this node does: " +
				"give all nodes of a cluster the same TLS settings"},
			"foreign": {"a control connection is closed", "the other end refuses this node's certificate; its log says why"},
		}
		a.says(words[name]...)
		a.leads(3).lives(3)
		// two reasons each, not one a second
		if got := strings.Count(a.log.String(), "the jobmanagers of the cluster could not be changed"); got > 6 {
			t.Errorf("that jobmanagers cannot be added is said %d times", got)
		}
		s.p.Close()
	}
	was := ours.shows(a)
	for name, n := range map[string]*testNode{"a": a, "b": b, "c": c} {
		serial := ours.sign(name, long)
		n.clock.advance(2 * time.Second) // files are looked at once in a second
		if got := ours.shows(n); got != serial || got == was {
			t.Errorf("%s shows certificate %d, want %d", name, got, serial)
		}
		n.says("TLS files have changed and are in use")
	}
	// A file that is no certificate changes nothing but the log.
	nodetest.Put(t, ours.path("a.pem"), "-----BEGIN CERTIFICATE-----\n")
	a.clock.advance(2 * time.Second)
	serial := ours.shows(a)
	a.says("TLS files have changed and cannot be used, the previous ones stay in use", ours.path("a.pem")+" has no certificate in PEM")
	if serial == was {
		t.Errorf("it shows certificate %d again", was)
	}
	a.lives(3)
}

// tlsCommands: a person needs the cluster's authority and a certificate of it.
func tlsCommands(t *testing.T, n *testNode, ours, theirs *authority) {
	if code, out, errOut := ours.command(n, "person", "members"); code != 0 || strings.Count(out, "alive") != 3 {
		t.Errorf("status %d\n%s%s", code, out, errOut)
	}
	if code, _, errOut := ours.command(n, "", "members"); code != cli.ExitUnreachable || !strings.Contains(errOut,
		"requires a client certificate: pass --cert and --key") {
		t.Errorf("without a certificate: status %d\n%s", code, errOut)
	}
	if code, _, errOut := theirs.command(n, "stranger", "members"); code != cli.ExitUnreachable || !strings.Contains(errOut,
		"cannot be trusted: pass the cluster's CA certificates with --ca FILE") {
		t.Errorf("with another authority: status %d\n%s", code, errOut)
	}
	code, _, errOut := node(t, nil, "members", "--data-dir", n.dir)
	if code != cli.ExitUnreachable || !strings.Contains(errOut, "answers only over TLS: pass --secret-file FILE") {
		t.Errorf("without TLS: status %d\n%s", code, errOut)
	}
}

// TestExpiredCertificate: a node does not start with one. One that expires while the node runs is refused by others, with
// words at both ends, until it is replaced; then the node is back without a restart.
func TestExpiredCertificate(t *testing.T) { bubble.Test(t, testExpiredCertificate) }

func testExpiredCertificate(t *testing.T) {
	ours := newAuthority(t, "our authority")
	jobs := []Job{crossedJob()}
	ours.sign("old", -time.Hour)
	refusedToStart(t, append(ours.files("old", ours), "weir.node.data-dir="+t.TempDir()), "TLS certificate "+ours.path("old.pem")+": it has expired on", "replace it")

	shared := sharedStore(t)
	ours.sign("a", 3000*time.Hour)
	clock := &testClock{}
	clock.advance(2 * time.Hour)
	a := startNodeBy(t, clock, jobs, append(ours.files("a", ours), shared)...).leads(1)
	ours.sign("b", time.Hour)
	b := startNode(t, jobs, append(ours.files("b", ours), shared, "weir.join="+a.gossip(), "weir.node.roles=taskmanager")...)
	b.says("this node's certificate expires soon: replace it", "file="+ours.path("b.pem"), "in=1h0m0s")
	a.says("a process cannot be reached", "peer="+b.p.Engine.ControlAddress(), `the server's certificate, of "b": it has expired on`,
		"replace it")
	b.says("a control connection is closed", "the other end refuses this node's certificate; its log says why")
	a.leads(1).lives(1)

	ours.sign("b", 1000*time.Hour)
	b.clock.advance(2 * time.Second)
	a.leads(2).lives(2)

	// Now b's own clock goes past its certificate, and it says itself what is wrong.
	b.clock.advance(1100 * time.Hour)
	b.p.Engine.Post.Send(a.p.Engine.Data.Addr().String(), "nobody", nil)
	b.says("a process cannot be reached", "this node's own certificate "+ours.path("b.pem")+" has expired on")
}

package consensus

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
)

// certificate is one for 127.0.0.1, and its own authority.
func certificate(t *testing.T) (tls.Certificate, *x509.CertPool) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "weir"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(leaf)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, pool
}

func secured(cfg Config, cert tls.Certificate, pool *x509.CertPool) Config {
	cfg.ServerTLS = &tls.Config{Certificates: []tls.Certificate{cert}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}
	cfg.ClientTLS = &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: pool}
	return cfg
}

func TestMutualTLS(t *testing.T) { bubble.Test(t, testMutualTLS) }

func testMutualTLS(t *testing.T) {
	cert, pool := certificate(t)
	a := start(t, secured(config(t, "a", 1), cert, pool))
	a.await(t, "leadership", anyLeader)
	b := start(t, secured(config(t, "b", 0), cert, pool))
	acquaint(a, b)
	a.waitServers(t, "a", "b")
	a.propose(t, "secret")
	b.sm.waitFor(t, "secret")

	foreign, foreignPool := certificate(t)
	x := start(t, secured(config(t, "x", 0), foreign, foreignPool))
	if _, err := x.net.Dial(a.trans.LocalAddr(), patience); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("dial with another authority: %v", err)
	}
	plain := start(t, config(t, "y", 0))
	if _, err := plain.net.Dial(a.trans.LocalAddr(), patience); err == nil {
		t.Error("a connection without TLS was taken")
	}
	a.waitLog(t, "refuses a connection")
	half := secured(config(t, "z", 0), cert, pool)
	half.ClientTLS = nil
	half.Machine, half.Log = a.sm, a.cfg.Log
	if _, err := Start(half); err == nil {
		t.Error("half a TLS configuration was taken")
	}
}

package dataplane

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
)

// authority signs certificates for tests.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	a := &authority{key: newKey(t)}
	a.cert = &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, a.cert, a.cert, &a.key.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}
	if a.cert, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	return a
}

// certificate is one for 127.0.0.1 that ends at the given time.
func (a *authority) certificate(t *testing.T, end time.Time) tls.Certificate {
	t.Helper()
	key := newKey(t)
	c := &x509.Certificate{
		SerialNumber: big.NewInt(2), NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: end, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, c, a.cert, &key.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func (a *authority) pool() *x509.CertPool {
	p := x509.NewCertPool()
	p.AddCert(a.cert)
	return p
}

// secure sets mutual TLS by a with cert.
func secure(o *Options, a *authority, cert *atomic.Pointer[tls.Certificate]) {
	certs := func() []tls.Certificate {
		if c := cert.Load(); c != nil {
			return []tls.Certificate{*c}
		}
		return nil
	}
	o.ServerTLS = func() (*tls.Config, error) {
		return &tls.Config{Certificates: certs(), ClientCAs: a.pool(), ClientAuth: tls.RequireAndVerifyClientCert}, nil
	}
	o.ClientTLS = func() (*tls.Config, error) {
		return &tls.Config{Certificates: certs(), RootCAs: a.pool()}, nil
	}
}

func TestMutualTLS(t *testing.T) {
	a, other := newAuthority(t), newAuthority(t)
	var from, to atomic.Pointer[tls.Certificate]
	set := func(p *atomic.Pointer[tls.Certificate], c tls.Certificate) { p.Store(&c) }
	good := time.Now().Add(time.Hour)
	set(&from, a.certificate(t, good))
	set(&to, a.certificate(t, good))
	p := newPlane(t, func(f, s *Options) { secure(f, a, &from); secure(s, a, &to) })
	_, c := p.register(t, reduceOne, lanesOf(t, 2, 8))
	ch, pr := p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)
	for i, e := range []flow.Element{events(1000, 1), events(20_000, 2), flow.EndOfInput{}} {
		send(t, ch, uint64(i)+1, e)
		sameElement(t, await(t, "frame", c.frames).Element, e)
	}

	// The files are replaced: new connections use the new ones, the old connection stays.
	fresh := func() (*Pool, *producer, *Channel) {
		opt := options("fresh", p.log)
		secure(&opt, a, &from)
		pool, err := NewPool(opt)
		if err != nil {
			t.Fatal(err)
		}
		pr := newProducer()
		ch, err := pool.Open(p.peer, Open{reduceOne, 1}, codecOf[event](t), pr)
		if err != nil {
			t.Fatal(err)
		}
		return pool, pr, ch
	}
	for name, x := range map[string]struct {
		from, to  tls.Certificate
		here, log string
	}{
		"expired server": {a.certificate(t, good), a.certificate(t, time.Now().Add(-time.Hour)), "certificate has expired", "bad certificate"},
		"expired client": {a.certificate(t, time.Now().Add(-time.Hour)), a.certificate(t, good), "remote error: tls: expired certificate", "certificate has expired"},
		"unknown server": {a.certificate(t, good), other.certificate(t, good), "certificate signed by unknown authority", "bad certificate"},
		"unknown client": {other.certificate(t, good), a.certificate(t, good), "remote error: tls: unknown certificate authority", "certificate signed by unknown authority"},
		"no client":      {tls.Certificate{}, a.certificate(t, good), "remote error: tls: certificate required", "didn't provide a certificate"},
	} {
		from.Store(nil)
		if len(x.from.Certificate) > 0 {
			set(&from, x.from)
		}
		set(&to, x.to)
		pool, pr, _ := fresh()
		mustContain(t, name, await(t, "failure", pr.failed).Error(), x.here)
		pool.Close()
		p.awaitLog(t, name, x.log)
	}
	set(&from, a.certificate(t, good))
	set(&to, a.certificate(t, good))
	pool, freshPr, _ := fresh()
	defer pool.Close()
	await(t, "credit", freshPr.grants)
	send(t, ch, 4, flow.EndOfInput{})
	await(t, "frame", c.frames)
	nothing(t, "failure", pr.failed)
}

// TLS on at one end only is said, at both.
func TestTLSAtOneEndOnly(t *testing.T) {
	a := newAuthority(t)
	var cert atomic.Pointer[tls.Certificate]
	c := a.certificate(t, time.Now().Add(time.Hour))
	cert.Store(&c)
	p := newPlane(t, func(from, to *Options) { secure(from, a, &cert) })
	_, pr := p.open(t, reduceOne, 0)
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), "TLS: the other end closed")
	p.awaitLog(t, "plain server", "it looks like TLS: is TLS on at one end only?")

	q := newPlane(t, func(from, to *Options) { secure(to, a, &cert) })
	_, pr = q.open(t, reduceOne, 0)
	await(t, "failure", pr.failed)
	q.awaitLog(t, "plain client", "first record does not look like a TLS handshake")
}

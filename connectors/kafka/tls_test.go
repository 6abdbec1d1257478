package kafka_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/kafka"
)

// authority signs certificates.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pem  []byte
}

func newAuthority(t testing.TB) *authority {
	a := &authority{}
	a.cert, a.key, a.pem = a.issue(t, "an authority")
	return a
}

// issue makes a certificate and its key, and both as PEM. The first one is signed by itself.
func (a *authority) issue(t testing.TB, name string) (*x509.Certificate, *ecdsa.PrivateKey, []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: a.cert == nil, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return signed, key, append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})...)
}

// A broker that knows its clients by their certificates is reached with the settings of Kafka's own clients, and refuses others.
func TestClientCertificate(t *testing.T) {
	ca := newAuthority(t)
	cert, key, _ := ca.issue(t, "broker")
	trusted := x509.NewCertPool()
	trusted.AddCert(ca.cert)
	b, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1), kfake.TLS(&tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: trusted,
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	store := filepath.Join(t.TempDir(), "client.pem")
	_, _, client := ca.issue(t, "client")
	if err := os.WriteFile(store, client, 0o600); err != nil {
		t.Fatal(err)
	}
	properties := map[string]string{
		"bootstrap.servers": b.ListenAddrs()[0], "security.protocol": "SSL", "ssl.truststore.certificates": string(ca.pem),
		"ssl.keystore.type": "PEM", "ssl.keystore.location": store,
	}
	cluster, err := kafka.ClusterOf(properties)
	if err != nil {
		t.Fatal(err)
	}
	write(t, cluster, "in", "a", "b")
	if got := readCommitted(t, cluster, "in"); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("%q came back", got)
	}

	delete(properties, "ssl.keystore.location")
	if cluster, err = kafka.ClusterOf(properties); err != nil {
		t.Fatal(err)
	}
	refused := func(what, want string) {
		t.Helper()
		cluster.GiveUp = time.Minute // a refusal is an answer, and comes at once
		_, err := connectortest.ReadAll(kafka.Source(kafka.SourceConfig[string]{Cluster: cluster, Topics: []string{"in"}, Format: format.Text(), To: kafka.Latest()}))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", what, err, want)
		}
	}
	refused("without a certificate", "certificate")
	cluster.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}}
	refused("a broker that is not trusted", "certificate signed by unknown authority")
}

// Stores that Java's keytool has written: testdata/stores.sh. Their certificate is for another host.
func TestJavaStores(t *testing.T) {
	for _, kind := range []string{"jks", "p12"} {
		properties := map[string]string{
			"security.protocol": "SSL", "ssl.truststore.location": "testdata/trust." + kind, "ssl.truststore.password": "changeit",
			"ssl.keystore.location": "testdata/key." + kind, "ssl.keystore.password": "changeit", "ssl.key.password": "another",
		}
		cluster := func() kafka.Cluster {
			c, err := kafka.ClusterOf(properties)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		own := cluster().TLS
		b, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.AllowAutoTopicCreation(),
			kfake.TLS(&tls.Config{Certificates: own.Certificates, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: own.RootCAs}))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(b.Close)
		properties["bootstrap.servers"] = b.ListenAddrs()[0]
		_, err = tls.Dial("tcp", b.ListenAddrs()[0], own)
		says(t, err, "127.0.0.1")
		properties["ssl.endpoint.identification.algorithm"] = ""
		write(t, cluster(), "in", "a")
		delete(properties, "ssl.truststore.location")
		_, err = tls.Dial("tcp", b.ListenAddrs()[0], cluster().TLS)
		says(t, err, "x509")
	}
}

// A schema registry that wants a client certificate is reached with the same settings. When TLS fails, no message counts as a bad
// record. The registry behind the TLS server is a fake.
func TestRegistryTLS(t *testing.T) {
	fake := func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"id": 1, "schema": %q}`, `{"type": "record", "name": "order", "fields": [{"name": "Item", "type": "string"}]}`)
	}
	ca := newAuthority(t)
	cert, key, _ := ca.issue(t, "registry")
	_, _, client := ca.issue(t, "client")
	server := httptest.NewUnstartedServer(http.HandlerFunc(fake))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	server.TLS.ClientCAs.AddCert(ca.cert)
	server.StartTLS()
	defer server.Close()
	store := filepath.Join(t.TempDir(), "client.pem")
	if err := os.WriteFile(store, client, 0o600); err != nil {
		t.Fatal(err)
	}
	type order struct{ Item string }
	with := func(trusted *authority, keystore string) format.Format[order] {
		c, err := kafka.HTTPClientOf(map[string]string{"ssl.truststore.certificates": string(trusted.pem), "ssl.keystore.location": keystore})
		if err != nil {
			t.Fatal(err)
		}
		return avro.Registered[order](avro.Registry{URL: []string{server.URL}, Client: c}, "orders-value")
	}
	encode, err := with(ca, store).Encoder()
	if err != nil {
		t.Fatal(err)
	}
	message, err := encode(nil, &order{"tea"})
	if err != nil {
		t.Fatal(err)
	}
	read := func(f format.Format[order]) (got order, err error) {
		decode, err := f.Decoder()
		if err == nil {
			_, err = decode(message, &got)
		}
		return got, err
	}
	if got, err := read(with(ca, store)); err != nil || got.Item != "tea" {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := read(with(ca, "")); !format.IsUnavailable(err) {
		t.Errorf("without a certificate: %v", err)
	}
	if _, err := read(with(newAuthority(t), store)); !format.IsUnavailable(err) || !strings.Contains(err.Error(), "unknown authority") {
		t.Errorf("with another authority: %v", err)
	}
}

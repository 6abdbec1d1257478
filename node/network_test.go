package node

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"testing"

	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/web/client"
)

// These clients reach the nodes of a test, whether those are in a bubble or on real sockets.

// newClient is a client of the API that is closed with the test.
func newClient(t *testing.T, addresses ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Addresses: addresses, Network: bubble.Network(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// httpClient keeps no connection. config may be nil.
func httpClient(t *testing.T, config *tls.Config) *http.Client {
	return &http.Client{Timeout: patience, Transport: &http.Transport{
		DialContext: dialer(t), TLSClientConfig: config, DisableKeepAlives: true,
	}}
}

// dialer has the signature that net/http and pgx expect.
func dialer(t *testing.T) func(ctx context.Context, protocol, address string) (net.Conn, error) {
	return network.ForHTTP(bubble.Network(t), patience)
}

func dial(t *testing.T, address string) (net.Conn, error) {
	return bubble.Network(t).Dial(t.Context(), address)
}

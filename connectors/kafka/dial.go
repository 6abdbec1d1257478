package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"

	"github.com/weirstream/weir/internal/rawconn"
)

// dial connects to a broker. The timeout includes the handshake of TLS.
func (c *Cluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.tuning.dialTimeout, defaultDialTimeout))
	defer cancel()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn = rawconn.Wrap(conn)
	if c.TLS == nil {
		return conn, nil
	}
	config := c.TLS.Clone()
	config.ServerName = cmp.Or(config.ServerName, host)
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the error of the handshake is the cause
		return nil, err
	}
	return secured, nil
}

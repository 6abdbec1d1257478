package postgres

import (
	"context"
	"net"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/internal/backoff"
)

// A read of fewer than gatherBelow bytes shows that the server is slower than its reader. gatherBuffer is the most that one read takes.
const gatherBelow, gatherBuffer = 16 << 10, 256 << 10

// gatheringConn reads a replication connection in few, large pieces, although the server sends each row by itself. See GatherTime.
type gatheringConn struct {
	net.Conn
	buffer, unread []byte
	caughtUp       bool
}

// gathering wraps the replication connections of dial, below TLS.
func (f *follower) gathering(dial pgconn.DialFunc) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		f.paced = f.Pace(conn)
		if f.paced != nil {
			return f.paced, nil
		}
		if f.Selections[0].Options == nil {
			return conn, nil
		}
		return &gatheringConn{Conn: conn, buffer: make([]byte, gatherBuffer)}, nil
	}
}

func (c *gatheringConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		if c.caughtUp {
			backoff.Sleep(context.Background(), capture.GatherTime)
		}
		n, err := c.Conn.Read(c.buffer)
		c.unread, c.caughtUp = c.buffer[:n], n > 0 && n < gatherBelow
		if n == 0 { // otherwise the next read has the error again
			return 0, err
		}
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

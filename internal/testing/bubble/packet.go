package bubble

import (
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

// maxPackets wait for a reader; further ones are lost.
const maxPackets = 1024

type packet struct {
	from    net.Addr
	payload []byte
}

// packetConn implements net.PacketConn.
type packetConn struct {
	host    *Host
	address *net.UDPAddr
	changed *signal
	unread  []packet
	readBy  time.Time
	closed  bool
}

func (c *packetConn) LocalAddr() net.Addr { return c.address }

func (c *packetConn) fail(op string, err error) error {
	return &net.OpError{Op: op, Net: "udp", Source: c.address, Err: err}
}

func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, nil, c.fail("read", net.ErrClosed)
		case expired(c.readBy):
			return 0, nil, c.fail("read", os.ErrDeadlineExceeded)
		case len(c.unread) > 0:
			p := c.unread[0]
			c.unread = c.unread[1:]
			return copy(b, p.payload), p.from, nil
		}
		c.host.wait(c.changed, c.readBy)
	}
}

func (c *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	_, port, err := parse(to.String(), syscall.ENETUNREACH)
	if err != nil {
		return 0, c.fail("write", err)
	}
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	if c.closed {
		return 0, c.fail("write", net.ErrClosed)
	}
	if peer := c.host.packets[port]; peer != nil && c.host.reaches(peer.host) && len(peer.unread) < maxPackets {
		peer.unread = append(peer.unread, packet{&net.UDPAddr{IP: loopback, Port: c.address.Port}, slices.Clone(b)})
		peer.changed.Broadcast()
	}
	return len(b), nil
}

func (c *packetConn) Close() error {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	if c.closed {
		return c.fail("close", net.ErrClosed)
	}
	c.shut()
	return nil
}

func (c *packetConn) shut() {
	if !c.closed {
		c.closed = true
		delete(c.host.packets, c.address.Port)
		c.changed.Broadcast()
	}
}

func (c *packetConn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetWriteDeadline does nothing, because a write never waits.
func (c *packetConn) SetWriteDeadline(time.Time) error { return nil }

func (c *packetConn) SetReadDeadline(t time.Time) error {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	c.readBy = t
	c.changed.Broadcast()
	return nil
}

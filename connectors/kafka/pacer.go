package kafka

import (
	"context"
	"encoding/binary"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// pacer makes a reader that has caught up ask each broker for messages once in each of the job's waves.
//
// The client sends its next fetch request as soon as the previous response is taken, and a broker responds as soon as it has one
// message. Taking responses later would therefore cost two requests a wave, the first with stale messages. The client has no hook
// before a request, so the pacer keeps the request in the connection, and sends it at the next wave. A request that finds nothing
// stays with the broker as usual, so the first message after a quiet period arrives at once.
type pacer struct {
	waves connectors.Waves
	clock timeservice.Clock

	// mu guards what is below.
	mu      sync.Mutex
	until   flow.Time    // the first wave after the last response with messages
	urgent  bool         // no request may wait: there is a backlog, or the reader is closing
	waiting []*pacedConn // those that keep a request
	armed   bool         // a timer will send their requests
}

// newPacer returns nil if the job lets nothing wait.
func newPacer(ctx *connectors.ReaderContext) *pacer {
	waves := ctx.PaceInput()
	if waves.Next(0) == 0 {
		return nil
	}
	return &pacer{waves: waves, clock: ctx.Clock}
}

// OnFetchBatchRead implements kgo.HookFetchBatchRead. The client calls it before it can send the next request to that broker.
func (p *pacer) OnFetchBatchRead(kgo.BrokerMetadata, string, int32, kgo.FetchBatchMetrics) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.urgent {
		p.until = p.waves.Next(p.clock.Now())
	}
}

// setUrgent says whether requests must be sent at once. p may be nil.
func (p *pacer) setUrgent(urgent bool) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.urgent = urgent
	if urgent {
		p.sendWaiting()
	}
}

// keeps reports whether c must keep its fetch request. If so, it calls c.send later.
func (p *pacer) keeps(c *pacedConn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.urgent || p.clock.Now() >= p.until {
		return false
	}
	p.waiting = append(p.waiting, c)
	if !p.armed {
		p.armed = true
		p.waves.At(p.until, p.wave)
	}
	return true
}

func (p *pacer) wave() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.armed = false
	p.sendWaiting()
}

// sendWaiting does not block, even if a broker does not read. The caller holds mu.
func (p *pacer) sendWaiting() {
	for _, c := range p.waiting {
		// Ends by itself, at the latest when the client closes the connection.
		go c.send()
	}
	clear(p.waiting)
	p.waiting = p.waiting[:0]
}

// dialer wraps the connections of c. The pacer needs to see requests before they are encrypted.
func (p *pacer) dialer(c *Cluster) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := c.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &pacedConn{Conn: conn, pacer: p}, nil
	}
}

// pacedConn is a connection to a broker that may keep one fetch request. The client writes each request in one call.
type pacedConn struct {
	net.Conn
	pacer *pacer

	// mu guards kept, and orders the writes.
	mu   sync.Mutex
	kept []byte
}

// isFetch looks at the API key, which follows the four bytes of a request's length.
func isFetch(request []byte) bool {
	return len(request) >= 6 && kmsg.Key(binary.BigEndian.Uint16(request[4:])) == kmsg.Fetch
}

// Write implements net.Conn. A request that follows a kept one sends both at once.
func (c *pacedConn) Write(request []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.kept) == 0 && isFetch(request) && c.pacer.keeps(c) {
		c.kept = append(c.kept, request...)
		return len(request), nil
	}
	if err := c.writeKept(); err != nil {
		return 0, err
	}
	return c.Conn.Write(request)
}

// send writes the kept request, if there still is one.
func (c *pacedConn) send() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writeKept() != nil {
		_ = c.Close() // the client is waiting for the response, so its read fails and it connects again
	}
}

func (c *pacedConn) writeKept() error {
	if len(c.kept) == 0 {
		return nil
	}
	_, err := c.Conn.Write(c.kept)
	c.kept = c.kept[:0]
	return err
}

package capture

import (
	"cmp"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/rawconn"
	"github.com/weirstream/weir/timeservice"
)

// A wave is one of the periodic times at which all sources of a job pass their records on; see actors/waves.go. This
// file makes the reads of a replication connection wait for the next wave.
//
// A read waits only if there were reads in two successive periods (busy), and the last one has emptied the socket
// (drained). It then blocks in awaitWave until backlogBytes have arrived. The wave's timer interrupts that wait by
// setting a read deadline in the past (release). PacedConn therefore remembers the caller's own deadline, and restores
// it after each wait.

// backlogBytes is the amount of waiting data at which a socket is read at once, without waiting for a wave. It must fit
// into the smallest receive window.
const backlogBytes = 32 << 10

// PacedConn spends the job's latency budget on a replication connection. A server sends each row by itself, and each would wake the
// process. So while rows keep coming, they stay in the socket until the next wave. Those of the first period after a quiet one do not
// wait, so that a lone transaction passes whole.
type PacedConn struct {
	net.Conn
	socket  *net.TCPConn
	waves   connectors.Waves
	clock   timeservice.Clock
	started atomic.Bool

	// These belong to the goroutine that reads.
	wave    flow.Time // the first wave after the last read
	armed   flow.Time // the last wave for which a timer was set
	busy    bool      // the period of the last read and the preceding period both had a read
	drained bool      // the last read has emptied the socket

	// mu guards what is below, and orders the changes of the socket's deadline.
	mu       sync.Mutex
	deadline time.Time // the caller's, for reads
	awaited  flow.Time // the wave that a read is waiting for; 0 for none
	released flow.Time // the last wave whose timer has fired
}

// Pace wraps a connection, below TLS. It returns nil if the job has no waves, or the connection is not one of TCP.
func (r *Reader) Pace(conn net.Conn) *PacedConn {
	socket, ok := conn.(*net.TCPConn)
	if !ok || !r.paces() {
		return nil
	}
	return &PacedConn{Conn: rawconn.Wrap(conn), socket: socket, waves: r.waves, clock: r.Context.Clock}
}

// paces reports whether waves are further apart than GatherTime, for which changes gather even without waves.
func (r *Reader) paces() bool { return r.waves.Period > GatherTime }

// Start begins the pacing, which would otherwise delay each step of the login. c may be nil.
func (c *PacedConn) Start() {
	if c != nil {
		c.started.Store(true)
	}
}

// Read implements net.Conn.
func (c *PacedConn) Read(p []byte) (int, error) {
	if c.busy && c.drained {
		if err := c.awaitWave(); err != nil {
			return 0, err
		}
	}
	n, err := c.Conn.Read(p)
	if n == 0 || !c.started.Load() {
		return n, err
	}
	wave := c.waves.Next(c.clock.Now())
	if wave != c.wave {
		c.wave, c.busy = wave, wave == c.waves.Next(c.wave)
	}
	c.drained = n < len(p)
	return n, err
}

// awaitWave blocks until the next wave. It returns earlier if backlogBytes have arrived, the connection ends, or the caller's deadline
// passes.
func (c *PacedConn) awaitWave() error {
	wave := c.wave
	if c.clock.Now() >= wave {
		return nil
	}
	if c.armed != wave {
		c.armed = wave
		c.waves.At(wave, func() { c.release(wave) })
	}
	c.mu.Lock()
	waits := c.released < wave
	if waits {
		c.awaited = wave
	}
	c.mu.Unlock()
	if !waits {
		return nil
	}
	err := rawconn.AwaitBytes(c.socket, backlogBytes)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.awaited = 0
	if errors.Is(err, os.ErrDeadlineExceeded) { // if it was the caller's, the read reports it
		err = nil
	}
	return cmp.Or(err, c.socket.SetReadDeadline(c.deadline))
}

// release ends the wait for a wave, with a deadline that has passed.
func (c *PacedConn) release(wave flow.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.released = max(c.released, wave)
	if c.awaited == wave {
		_ = c.socket.SetReadDeadline(time.Unix(1, 0)) // it fails only on a closed socket, which ends the wait too
	}
}

// SetReadDeadline implements net.Conn. During a read, it may only set a deadline that has passed.
func (c *PacedConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
	return c.socket.SetReadDeadline(t)
}

// SetDeadline implements net.Conn.
func (c *PacedConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

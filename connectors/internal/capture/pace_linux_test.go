//go:build amd64 || arm64

package capture

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// paceRig has waves every 100 ms of a manual clock, whose timers the test fires.
type paceRig struct {
	t      *testing.T
	clock  *timeservice.Manual
	server net.Conn
	conn   *PacedConn
	timers chan func()
}

func (r *paceRig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func newPaceRig(t *testing.T) *paceRig {
	r := &paceRig{t: t, clock: timeservice.NewManual(1000), timers: make(chan func(), 1)}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	r.must(err)
	defer l.Close()
	conn, err := net.Dial("tcp", l.Addr().String())
	r.must(err)
	r.server, err = l.Accept()
	r.must(err)
	t.Cleanup(func() { _, _ = conn.Close(), r.server.Close() })
	waves := connectors.Waves{Period: 100 * time.Millisecond, At: func(_ flow.Time, f func()) { r.timers <- f }}
	r.conn = (&Reader{waves: waves, Context: connectors.ReaderContext{Clock: r.clock}}).Pace(conn)
	r.must(r.conn.SetDeadline(time.Now().Add(time.Minute)))
	return r
}

func (r *paceRig) send(bytes int) {
	_, err := r.server.Write(make([]byte, bytes))
	r.must(err)
}

func (r *paceRig) read() error {
	_, err := r.conn.Read(make([]byte, 100))
	return err
}

// passAt sends a byte at each time, which must be read without a timer.
func (r *paceRig) passAt(times ...flow.Time) {
	for _, at := range times {
		r.clock.Set(at)
		r.send(1)
		r.must(r.read())
	}
}

func TestLoginAndLoneTransactionsDoNotWait(t *testing.T) {
	r := newPaceRig(t)
	r.passAt(1000, 1100, 1101)
	r.conn.Start()
	r.passAt(1200, 1201, 1202, 1400, 1401, 1402)
	if len(r.timers) > 0 {
		t.Error("a read has waited")
	}
}

func TestWhatEndsTheWaitOfATrickle(t *testing.T) {
	for name, c := range map[string]struct {
		event func(r *paceRig, wave func())
		want  error
	}{
		"the wave":       {func(r *paceRig, wave func()) { r.send(1); wave() }, nil},
		"a later byte":   {func(r *paceRig, wave func()) { wave(); r.send(1) }, nil},
		"a backlog":      {func(r *paceRig, _ func()) { r.send(backlogBytes) }, nil},
		"the server":     {func(r *paceRig, _ func()) { r.must(r.server.Close()) }, io.EOF},
		"closing":        {func(r *paceRig, _ func()) { r.must(r.conn.Close()) }, net.ErrClosed},
		"not a few rows": {func(r *paceRig, _ func()) { r.send(50); r.expire() }, os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPaceRig(t)
			r.conn.Start()
			r.passAt(1000, 1100)
			result := make(chan error)
			go func() { result <- r.read() }()
			wave := <-r.timers
			wait.Until(t, "the socket gathers", func() bool { return r.lowWaterMark() > 1 })
			c.event(r, wave)
			if err := <-result; !errors.Is(err, c.want) {
				t.Errorf("the read has returned %v, want %v", err, c.want)
			}
		})
	}
}

func (r *paceRig) expire() { r.must(r.conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))) }

func (r *paceRig) lowWaterMark() (n int) {
	socket, err := r.conn.socket.SyscallConn()
	r.must(err)
	r.must(socket.Control(func(fd uintptr) { n, err = syscall.GetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVLOWAT) }))
	r.must(err)
	return n
}

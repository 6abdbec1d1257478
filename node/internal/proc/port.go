package proc

import (
	"context"
	"net"
)

// PortLoop is the service that answers at a port. The port stays open across restarts, so a client that connects meanwhile only waits.
// Each call of serve gets a listener of its own, which closes when ctx ends.
func PortLoop(name string, l net.Listener, serve func(ctx context.Context, l net.Listener)) Loop {
	p := &port{Listener: l}
	return Loop{Name: name, Close: p.release, Run: func(ctx context.Context) {
		open, shut := context.WithCancel(ctx)
		defer shut()
		serve(ctx, &portLease{port: p, closed: open.Done(), shut: shut})
	}}
}

// port is a listener that one goroutine at a time accepts from.
type port struct {
	net.Listener
	pending chan accepted // gets the result of the Accept in progress; nil if there is none
}

type accepted struct {
	conn net.Conn
	err  error
}

func (p *port) release() {
	_ = p.Close() // it may be closed already
	if p.pending == nil {
		return
	}
	if last := <-p.pending; last.err == nil {
		_ = last.conn.Close() // nothing was read
	}
}

// portLease is the listener for one call of serve. Closing the lease leaves the port open. An Accept on the port cannot be interrupted
// without closing the port, so it runs on a goroutine of its own, and the next lease receives its result.
type portLease struct {
	*port
	closed <-chan struct{}
	shut   func()
}

func (l *portLease) Accept() (net.Conn, error) {
	select {
	case <-l.closed:
		return nil, net.ErrClosed
	default:
	}
	if l.pending == nil {
		result := make(chan accepted, 1)
		l.pending = result
		go func() { // ends with the next connection, or with release
			conn, err := l.Listener.Accept()
			result <- accepted{conn, err}
		}()
	}
	select {
	case next := <-l.pending:
		l.pending = nil
		return next.conn, next.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *portLease) Close() error {
	l.shut()
	return nil
}

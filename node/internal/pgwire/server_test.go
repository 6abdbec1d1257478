package pgwire

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
)

// pipes is a listener that accepts the connections which are sent to it.
type pipes struct {
	net.Listener
	conns chan net.Conn
	done  <-chan struct{}
}

func (pipes) Close() error { return nil }

func (p pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.done:
		return nil, net.ErrClosed
	}
}

func TestARefusedConnectionIsToldTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		l := pipes{conns: make(chan net.Conn), done: ctx.Done()}
		go Serve(ctx, l, plainGate{}, 100, slog.New(slog.DiscardHandler))
		var last net.Conn
		for range 100 + maxSurplus + 1 {
			ours, theirs := net.Pipe()
			l.conns <- ours
			last = theirs
		}
		if answer, err := io.ReadAll(last); err != nil || !strings.Contains(string(answer), "the limit of a node is 100") {
			t.Errorf("the answer is %q, %v", answer, err)
		}
	})
}

// plainGate is for clients that do not log in.
type plainGate struct{ Gate }

func (plainGate) TLS() *tls.Config { return nil }

func TestAClientThatDoesNotReadIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		if _, err := (timedWriter{ours}).Write([]byte("row")); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the write has ended with %v", err)
		}
		if _, err := theirs.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the client's read has ended with %v", err)
		}
	})
}

// holdingEngine notes the context of its snapshot.
type holdingEngine struct {
	Engine
	held context.Context
}

func (e *holdingEngine) RepeatReads(ctx context.Context) func() {
	e.held = ctx
	return func() {}
}

func TestASnapshotEndsAtItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, engine := &conn{}, &holdingEngine{}
		c.config.Engine, c.status, c.settings = engine, inTransaction, map[string]string{isolation: repeatableRead}
		defer c.endSnapshot()
		if err := c.beginQuery(); err != nil {
			t.Fatal(err)
		}
		<-engine.held.Done()
		if err := c.beginQuery(); err == nil || sqlState(err) != "72000" || !strings.Contains(err.Error(), "10m") {
			t.Errorf("a query after the limit: %v", err)
		}
	})
}

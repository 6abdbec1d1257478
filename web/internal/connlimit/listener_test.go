package connlimit

import (
	"errors"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/weirstream/weir/timeservice"
)

// endlessListener has a connection for each Accept.
type endlessListener struct{}

func (endlessListener) Accept() (net.Conn, error) { c, _ := net.Pipe(); return c, nil }
func (endlessListener) Close() error              { return nil }
func (endlessListener) Addr() net.Addr            { return &net.TCPAddr{} }

// fewListener has a connection for each value that is sent to left.
type fewListener struct {
	endlessListener
	left chan struct{}
}

func (l fewListener) Accept() (net.Conn, error) {
	<-l.left
	return l.endlessListener.Accept()
}

// At the limit, a new connection evicts the one that has been idle for longest.
func TestIdleConnections(t *testing.T) {
	log := NewLog(slog.New(slog.DiscardHandler), timeservice.NewManual(0))
	few := fewListener{left: make(chan struct{}, 4)}
	l := New(2, log).Listener(few)
	accept := func() *conn {
		few.left <- struct{}{}
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		return c.(*conn)
	}
	first, second := accept(), accept()
	ConnState(first, http.StateActive) // first serves a request, and is idle again
	ConnState(first, http.StateIdle)
	third := accept()
	if !second.closed || first.closed || third.closed {
		t.Errorf("closed are %v %v %v; want the second only", first.closed, second.closed, third.closed)
	}
	ConnState(first, http.StateActive)
	accept()
	if first.closed || !third.closed {
		t.Error("a connection with a request was closed, or one without was not")
	}
}

// If all connections have requests, a new one waits until one of them or the listener is closed.
func TestConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(2, nil).Listener(endlessListener{})
		var open []net.Conn
		ended := make(chan error, 1)
		go func() { // ends with Close
			for {
				c, err := l.Accept()
				if err != nil {
					ended <- err
					return
				}
				ConnState(c, http.StateActive)
				open = append(open, c)
			}
		}()
		synctest.Wait()
		if len(open) != 2 {
			t.Fatalf("%d are open, the limit is 2", len(open))
		}
		first := open[0]
		first.Close()
		first.Close() // a second Close releases no second token
		synctest.Wait()
		if len(open) != 3 {
			t.Errorf("%d were accepted after one was closed", len(open)-2)
		}
		l.Close()
		if err := <-ended; !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept ended with %v", err)
		}
	})
}

func TestLimitOutlivesListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit := New(1, nil)
		first, second := limit.Listener(endlessListener{}), limit.Listener(endlessListener{})
		c, _ := first.Accept()
		ConnState(c, http.StateActive)
		first.Close()
		go func() {
			if _, err := second.Accept(); err == nil {
				t.Error("the connection of the first listener does not count")
			}
		}()
		synctest.Wait()
		second.Close()
	})
}

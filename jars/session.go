package jars

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/subprocess"
	"github.com/weirstream/weir/operators"
)

// closeTime is how long the operators of a session that is stopped may take to return and to close. Then their JVM is
// killed, because they must not write beside those of the next attempt.
const closeTime = 10 * time.Second

var errStopped = errors.New("the session with the JVM was stopped")

// session is a connection to one thread of a JVM. One goroutine at a time may call connect or call. It implements
// operators.ChildProcess.
type session struct {
	ctx     context.Context // ends with Stop
	cancel  context.CancelFunc
	replies chan reply
	wake    chan struct{} // has a value after replyWake
	failed  chan error
	ended   chan struct{} // closed when nothing more is read; err is set then
	err     error
	stop    sync.Once

	// mu is held while connect sets the fields below.
	mu     sync.Mutex
	jvm    *jvm
	shared bool // jvm is from acquireJVM
	conn   *net.UnixConn
}

func newSession(ctx context.Context) *session {
	s := &session{replies: make(chan reply), wake: make(chan struct{}, 1), failed: make(chan error, 1), ended: make(chan struct{})}
	s.ctx, s.cancel = context.WithCancel(ctx)
	return s
}

// connect uses the JVM of the job, or one of its own for a client. It is called once.
func (s *session) connect(l *launch) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return errStopped
	}
	if s.shared = l.graph.Digest != ""; s.shared {
		s.jvm = acquireJVM(l)
	} else {
		s.jvm = newJVM()
	}
	if s.conn, err = s.jvm.connect(s.ctx, l); err == nil {
		go s.read() // ends with the connection
	}
	return err
}

// read ends when the JVM has closed the connection, which it does after closing the operators.
func (s *session) read() {
	defer close(s.ended)
	in, refused := bufio.NewReader(s.conn), false
	for {
		r, err := readReply(in)
		switch {
		case err != nil && (refused || s.ctx.Err() != nil):
			s.err = errStopped
			return
		case err != nil:
			s.err = s.jvm.ended()
			s.failed <- &operators.Failed{Err: s.err}
			return
		case r.op == replyWake:
			select {
			case s.wake <- struct{}{}:
			default:
			}
		default:
			refused = r.op == replyFailed
			select {
			case s.replies <- r:
			case <-s.ctx.Done():
			}
		}
	}
}

// call sends a request and returns the body of replyDone. partial takes the replies before that; it may be nil if there are none.
func (s *session) call(request frame, partial func(op byte, b *body)) (*body, error) {
	if err := s.send(request); err != nil {
		return nil, err
	}
	for {
		r, err := s.next(nil)
		if err != nil {
			return nil, err
		}
		if done, err := r.dispatch(partial); done != nil || err != nil {
			return done, err
		}
	}
}

// next waits for a reply. stop may be nil.
func (s *session) next(stop <-chan struct{}) (reply, error) {
	select {
	case r := <-s.replies:
		return r, nil
	case <-s.ended:
		return reply{}, s.err
	case <-s.ctx.Done():
	case <-stop:
	}
	return reply{}, errStopped
}

// dispatch returns the body of replyDone, and nil for a reply that it has given to partial.
func (r reply) dispatch(partial func(op byte, b *body)) (*body, error) {
	b := &body{rest: r.body}
	switch {
	case r.op == replyDone:
		return b, nil
	case r.op == replyFailed:
		return nil, failureOf(b)
	case partial == nil:
		return nil, errDamaged
	}
	partial(r.op, b)
	return nil, b.err
}

func (s *session) send(request frame) error {
	if len(request)-headerBytes > maxFrame {
		return connectors.Permanent(fmt.Errorf("a request to the JVM exceeds %d bytes", maxFrame))
	}
	be.PutUint32(request, uint32(len(request)-headerBytes))
	_, _ = s.conn.Write(request) // read finds the reason of a failure
	return nil
}

// outage is an exception of the network or a timeout. By default a job restarts after those for as long as they last.
type outage struct{ error }

func (outage) Timeout() bool { return true }

func failureOf(b *body) error {
	f := readMessage[failure](b)
	err := errors.New(f.Message)
	switch {
	case f.Permanent:
		return connectors.Permanent(err)
	case f.Outage:
		return outage{err}
	}
	return err
}

// Failed implements operators.ChildProcess.
func (s *session) Failed() <-chan error { return s.failed }

// Stop implements operators.ChildProcess.
func (s *session) Stop() {
	s.stop.Do(func() {
		s.cancel()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.jvm == nil {
			return
		}
		if !s.shared { // main() may run for ever
			s.jvm.stop()
		}
		if s.conn != nil {
			_ = s.conn.CloseWrite() // the JVM may be gone
			select {
			case <-s.ended:
			case <-time.After(closeTime):
				subprocess.KillGroup(s.jvm.cmd.Process)
				<-s.jvm.exited
			}
			_ = s.conn.Close() // nothing is left to send
		}
		if s.shared {
			s.jvm.release()
		}
	})
}

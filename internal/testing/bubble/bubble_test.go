package bubble

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func expect(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// The same checks run on real sockets, which shows that the imitation is right.
func TestSocketsInABubble(t *testing.T) { Test(t, testSockets) }
func TestRealSockets(t *testing.T)      { testSockets(t) }

func testSockets(t *testing.T) {
	a, b := Network(t), Network(t)
	l := must(a.Listen("127.0.0.1:0"))
	defer l.Close()
	_, err := b.Listen(l.Addr().String())
	expect(t, "a taken port", err, syscall.EADDRINUSE)
	near := must(b.Dial(t.Context(), l.Addr().String()))
	far := must(l.Accept())
	defer far.Close()

	expect(t, "deadline", far.SetReadDeadline(time.Now().Add(time.Millisecond)), nil)
	_, err = far.Read(make([]byte, 1))
	expect(t, "silence", err, os.ErrDeadlineExceeded)
	expect(t, "deadline", far.SetReadDeadline(time.Time{}), nil)

	x, y := bytes.Repeat([]byte("x"), 3*window), bytes.Repeat([]byte("y"), 3*window)
	go func() {
		var writers sync.WaitGroup
		writers.Go(func() { must(near.Write(x)) })
		writers.Go(func() { must(near.Write(y)) })
		writers.Wait()
		near.Close()
	}()
	got := must(io.ReadAll(far))
	if !bytes.Equal(got, append(x, y...)) && !bytes.Equal(got, append(y, x...)) {
		t.Errorf("two writes have arrived as %d mixed bytes", len(got))
	}
	_, err = near.Write(x)
	expect(t, "a write after Close", err, net.ErrClosed)

	p, q := must(a.ListenPacket("127.0.0.1:0")), must(b.ListenPacket("127.0.0.1:0"))
	defer p.Close()
	defer q.Close()
	must(p.WriteTo([]byte("ping"), q.LocalAddr()))
	if n, from, err := q.ReadFrom(got); err != nil || string(got[:n]) != "ping" || from.String() != p.LocalAddr().String() {
		t.Errorf("packet %q from %v, %v", got[:n], from, err)
	}
}

func TestFaults(t *testing.T) { Test(t, testFaults) }

func testFaults(t *testing.T) {
	a, b, c := Network(t).(*Host), Network(t).(*Host), Network(t).(*Host)
	l := must(a.Listen("127.0.0.1:0"))
	dial := func(h *Host) error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		_, err := h.Dial(ctx, l.Addr().String())
		return err
	}
	near := must(b.Dial(t.Context(), l.Addr().String()))
	far := must(l.Accept())
	p, q := must(a.ListenPacket(":0")), must(b.ListenPacket(":0"))

	a.Cut(b, true)
	expect(t, "across the cut", dial(b), context.DeadlineExceeded)
	expect(t, "beside the cut", dial(c), nil)
	must(q.WriteTo([]byte("lost"), p.LocalAddr()))
	expect(t, "deadline", near.SetDeadline(time.Now().Add(time.Hour)), nil)
	_, err := near.Write(make([]byte, window+1))
	expect(t, "a full buffer", err, os.ErrDeadlineExceeded)
	near.Close()
	began := time.Now()
	time.AfterFunc(time.Hour, func() { b.Cut(a, false) })
	if got := must(io.ReadAll(far)); len(got) != window || time.Since(began) != time.Hour {
		t.Errorf("%d bytes after %v, want them all at the repair", len(got), time.Since(began))
	}
	expect(t, "deadline", p.SetDeadline(time.Now().Add(time.Hour)), nil)
	_, _, err = p.ReadFrom(nil)
	expect(t, "a packet across the cut", err, os.ErrDeadlineExceeded)

	open := must(c.Dial(t.Context(), l.Addr().String()))
	a.Crash()
	_, err = open.Read(make([]byte, 1))
	expect(t, "the peer of an ended process", err, io.EOF)
	expect(t, "an ended process", dial(c), syscall.ECONNREFUSED)
	a.Isolate(true)
	expect(t, "a dead machine", dial(c), context.DeadlineExceeded)
}

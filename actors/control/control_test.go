package control

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func options(cluster, member string) Options {
	return Options{Cluster: func() string { return cluster }, Member: member, Protocol: "p1", Log: slog.New(slog.DiscardHandler)}
}

// listen starts a server that puts what it gets into the channel.
func listen(t *testing.T, o Options) (*Server, chan string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	got := make(chan string, 10_000)
	s := NewServer(ln, o, func(id string, m []byte) error {
		if id == "bad" {
			return fmt.Errorf("no message")
		}
		got <- id + ":" + string(m)
		return nil
	})
	t.Cleanup(func() { s.Close() })
	return s, got
}

func take(t *testing.T, got chan string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	select {
	case m := <-got:
		return m
	case <-ctx.Done():
		t.Fatal("nothing came")
	}
	return ""
}

func TestMessagesComeInOrder(t *testing.T) {
	s, got := listen(t, options("c", "b"))
	p := NewClient(options("c", "a"))
	defer p.Close()
	for i := range 1000 {
		p.Send(s.Addr().String(), "actor", fmt.Append(nil, i))
	}
	for i := range 1000 {
		if m := take(t, got); m != fmt.Sprintf("actor:%d", i) {
			t.Fatalf("%s came as number %d", m, i)
		}
	}
}

// TestAPeerThatComesLater: what was sent before it was there is lost, what is sent again arrives.
func TestAPeerThatComesLater(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := ln.Addr().String()
	ln.Close()
	o := options("c", "a")
	refused := make(chan string, 1000)
	o.Refused = func(at string) { refused <- at }
	p := NewClient(o)
	defer p.Close()
	p.Send(address, "x", nil)
	if at := take(t, refused); at != address {
		t.Errorf("%s has refused, and %s was called", at, address)
	}
	if ln, err = net.Listen("tcp", address); err != nil {
		t.Skip("the port was taken meanwhile")
	}
	got := make(chan string, 1000)
	s := NewServer(ln, options("c", "b"), func(id string, _ []byte) error { got <- id; return nil })
	defer s.Close()
	wait.Until(t, "a message arrives", func() bool {
		p.Send(address, "x", nil)
		return len(got) > 0
	})
}

// TestAPeerThatEnds: that is known though nothing more is sent to it.
func TestAPeerThatEnds(t *testing.T) {
	s, got := listen(t, options("c", "b"))
	o := options("c", "a")
	refused := make(chan string, 1000)
	o.Refused = func(at string) { refused <- at }
	p := NewClient(o)
	defer p.Close()
	p.Send(s.Addr().String(), "x", []byte("y"))
	take(t, got)
	s.Close()
	if at := take(t, refused); at != s.Addr().String() {
		t.Errorf("%s has ended, and %s was called", s.Addr(), at)
	}
}

// TestRefusals: other clusters and other releases are told why, and nothing of theirs is delivered.
func TestRefusals(t *testing.T) {
	s, got := listen(t, options("c1", "b"))
	for _, c := range []struct {
		o    Options
		says string
	}{
		{options("c2", "a"), "of cluster c2"},
		{func() Options { o := options("c1", "a"); o.Protocol = "p2"; return o }(), "speaks protocol p2"},
	} {
		p := NewClient(c.o)
		conn, err := p.dial(s.Addr().String())
		if err == nil {
			conn.Close()
		}
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%v, want %q", err, c.says)
		}
		p.Close()
	}
	p := NewClient(options("", "a")) // does not know yet
	defer p.Close()
	p.Send(s.Addr().String(), "x", []byte("y"))
	if m := take(t, got); m != "x:y" {
		t.Error(m)
	}
}

// TestGarbageHarmsNobody: a connection with garbage, or that says nothing more, is closed with a line in the log, and others
// go on (I3, I4).
func TestGarbageHarmsNobody(t *testing.T) {
	o := options("c", "b")
	lines := make(chan string, 100)
	o.Log = slog.New(slog.NewTextHandler(lineWriter(lines), nil))
	o.HelloTimeout, o.LetterTimeout = 3*time.Second, 3*time.Second // good clients must be in time on a busy machine
	s, got := listen(t, o)
	p := NewClient(options("c", "a"))
	defer p.Close()
	p.Send(s.Addr().String(), "x", []byte("1"))
	take(t, got)
	var b bytes.Buffer
	if err := options("c", "d").hello().write(&b); err != nil {
		t.Fatal(err)
	}
	greeting := b.String()
	for name, c := range map[string]struct{ bytes, says string }{
		"HTTP":             {"GET / HTTP/1.1\r\n\r\n", "it does not begin as a control connection does"},
		"TLS":              {"\x16\x03\x01\x05\xb7\x01\x00\x05", "the other end speaks TLS, and this node does not"},
		"huge name":        {greeting[:len(magic)] + "\xff\xff\xff\x7f", "a text of 268435455 bytes is longer than 512"},
		"endless number":   {greeting + "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff", "overflow"},
		"huge letter":      {greeting + "\x01x\xff\xff\xff\xff\x7f", "is longer than 8388608"},
		"no message at it": {greeting + "\x03bad\x00", "no message"},
	} {
		t.Run(name, func(t *testing.T) {
			conn := strangerAt(t, s)
			if _, err := conn.Write([]byte(c.bytes)); err != nil {
				t.Fatal(err)
			}
			untilClosed(t, conn)
			awaitLine(t, lines, c.says)
		})
	}
	t.Run("silent", func(t *testing.T) {
		var conns []net.Conn // they wait at the same time
		for i, text := range []string{"weir", greeting[:len(greeting)-1], greeting + "\x01x\x80\x80\x80\x02ab"} {
			conns = append(conns, strangerAt(t, s))
			if _, err := conns[i].Write([]byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		var all strings.Builder
		for _, conn := range conns {
			untilClosed(t, conn)
			all.WriteString(awaitLine(t, lines, "within 3s"))
		}
		if said := all.String(); strings.Count(said, "no hello came") != 2 || !strings.Contains(said, "a message did not come to its end") {
			t.Error(said)
		}
	})
	t.Run("cut", func(t *testing.T) {
		for _, text := range []string{"weir", greeting[:len(greeting)-1], greeting + "\x01x\x05ab"} {
			conn := strangerAt(t, s)
			if _, err := conn.Write([]byte(text)); err != nil {
				t.Fatal(err)
			}
			if err := conn.CloseWrite(); err != nil {
				t.Fatal(err)
			}
			untilClosed(t, conn)
			awaitLine(t, lines, "unexpected EOF")
		}
	})
	p.Send(s.Addr().String(), "x", []byte("2"))
	if m := take(t, got); m != "x:2" {
		t.Error(m)
	}
}

// lineWriter hands on the lines of a log.
type lineWriter chan string

func (w lineWriter) Write(b []byte) (int, error) {
	w <- string(b)
	return len(b), nil
}

func awaitLine(t *testing.T, lines chan string, words string) string {
	t.Helper()
	line := take(t, lines)
	if !strings.Contains(line, words) || !strings.Contains(line, "a control connection is closed") || !strings.Contains(line, "peer=127.0.0.1") {
		t.Errorf("%s, want %q", line, words)
	}
	return line
}

// strangerAt connects to s.
func strangerAt(t *testing.T, s *Server) *net.TCPConn {
	t.Helper()
	conn, err := net.Dial("tcp", s.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.(*net.TCPConn)
}

// untilClosed waits until the other end has closed the connection.
func untilClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	if err := conn.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	for r := bufio.NewReader(conn); ; {
		if _, err := r.ReadByte(); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal("the connection is still open")
		} else if err != nil {
			return
		}
	}
}

func FuzzReadLetter(f *testing.F) {
	f.Add(letter{"a", []byte("b")}.append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := readLetter(bufio.NewReader(bytes.NewReader(b)))
		if err == nil {
			back, err := readLetter(bufio.NewReader(bytes.NewReader(l.append(nil))))
			if err != nil || back.id != l.id || !bytes.Equal(back.message, l.message) {
				t.Fatalf("%+v is read back as %+v, %v", l, back, err)
			}
		}
	})
}

func FuzzReadHello(f *testing.F) {
	var b bytes.Buffer
	_ = hello{"c", "m", "p", ""}.write(&b)
	f.Add(b.Bytes())
	f.Fuzz(func(t *testing.T, b []byte) {
		h, err := readHello(bufio.NewReader(bytes.NewReader(b)))
		if err != nil {
			return
		}
		var out bytes.Buffer
		if err := h.write(&out); err != nil {
			t.Fatal(err)
		}
		if back, err := readHello(bufio.NewReader(&out)); err != nil || back != h {
			t.Fatalf("%+v is read back as %+v, %v", h, back, err)
		}
	})
}

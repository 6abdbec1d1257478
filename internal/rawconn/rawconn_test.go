package rawconn

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"testing"
	"time"
)

func dialedPair(t *testing.T) (client net.Conn, server *net.TCPConn) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	if server, err = l.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	return Wrap(client), server
}

func TestConnectionCarriesMoreThanItsBuffers(t *testing.T) {
	client, server := dialedPair(t)
	sent, ended := make([]byte, 16<<20), make(chan error, 2)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent) // it never fails
	go func() {
		_, err := io.CopyN(server, server, int64(len(sent)))
		ended <- errors.Join(err, server.Close())
	}()
	go func() {
		var all error
		for part := range slices.Chunk(sent, 200_001) {
			_, err := io.Copy(client, bytes.NewReader(part))
			all = errors.Join(all, err)
		}
		ended <- all
	}()
	got, err := io.ReadAll(client)
	if err := errors.Join(err, <-ended, <-ended); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes have come back, or they differ: %v", len(got), len(sent), err)
	}
}

func TestBuffersStayInOrder(t *testing.T) {
	client, server := dialedPair(t)
	for _, all := range []net.Buffers{{{'a'}}, {{'b'}, {'c'}}, {{'d'}}} {
		want := int64(len(all))
		if n, err := WriteBuffers(client, &all); n != want || err != nil {
			t.Fatalf("%d of %d bytes were written: %v", n, want, err)
		}
	}
	if got, err := io.ReadAll(io.LimitReader(server, 4)); string(got) != "abcd" || err != nil {
		t.Errorf("%q has arrived: %v", got, err)
	}
}

// Kafka's client decides by these errors whether it tries again.
func TestConnectionHasTheErrorsOfPackageNet(t *testing.T) {
	client, server := dialedPair(t)
	want := func(after string, cause error, ok func(error) bool) {
		_, read := client.Read(make([]byte, 1))
		_, write := client.Write(make([]byte, 1))
		if cause != nil || !ok(read) || !ok(write) {
			t.Errorf("after %s (%v), a read returns %v, and a write %v", after, cause, read, write)
		}
	}
	want("the deadline", client.SetDeadline(time.Unix(1, 0)), func(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) })
	reset := errors.Join(client.SetDeadline(time.Time{}), server.SetLinger(0), server.Close())
	want("a reset", reset, func(err error) bool {
		return errors.As(err, new(*os.SyscallError)) && errors.As(err, new(*net.OpError))
	})
	want("Close", client.Close(), func(err error) bool { return errors.Is(err, net.ErrClosed) })
}

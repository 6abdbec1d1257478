package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
)

// TestListenError: what is wrong with a port, and what to do.
func TestListenError(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	listen := func(at string) error {
		ln, err := net.Listen("tcp", at)
		if err == nil {
			ln.Close()
			t.Fatalf("%s was free", at)
		}
		return err
	}
	at := taken.Addr().String()
	for _, c := range []struct {
		err   error
		at    string
		words string
	}{
		{listen(at), at, "gossip cannot listen on " + at + ": the port is taken: another node, or another program, listens there"},
		{&net.OpError{Op: "listen", Err: syscall.EADDRNOTAVAIL}, "192.0.2.7:1", "192.0.2.7 is not an address of this machine"},
		{&net.OpError{Op: "listen", Err: syscall.EACCES}, "127.0.0.1:80", "ports below 1024 need privileges"},
		{errors.New("too warm"), "127.0.0.1:80", "gossip cannot listen on 127.0.0.1:80: too warm"},
	} {
		got := &ListenError{What: "gossip", Address: c.at, Err: c.err}
		if !strings.Contains(got.Error(), c.words) || !errors.Is(got, c.err) {
			t.Errorf("%v, want %q", got, c.words)
		}
	}
}

func TestHandshakeError(t *testing.T) {
	if HandshakeError(nil) != nil {
		t.Error("nothing is wrong")
	}
	plain := errors.New("what TLS has nothing to do with")
	if HandshakeError(plain) != plain {
		t.Error(HandshakeError(plain))
	}
	// A client and a server, one of which speaks TLS.
	a, b := net.Pipe()
	go func() { // ends with the pipe
		_, _ = b.Write([]byte("weirctl1 and more"))
		b.Close()
	}()
	server := tls.Server(a, &tls.Config{Certificates: []tls.Certificate{{}}})
	err := HandshakeError(server.Handshake())
	a.Close()
	if err == nil || !strings.Contains(err.Error(), "does not use TLS, but this node does") {
		t.Error(err)
	}
	for text, words := range map[string]string{
		"remote error: tls: bad certificate":      "refuses this node's certificate; its log says why",
		"remote error: tls: certificate required": "requires a certificate",
	} {
		if err := HandshakeError(errors.New(text)); !strings.Contains(err.Error(), words) || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if err := HandshakeError(fmt.Errorf("hello: %w", io.ErrUnexpectedEOF)); err.Error() != "hello: unexpected EOF" {
		t.Error(err)
	}
	if err := HandshakeError(io.EOF); !strings.Contains(err.Error(), "Does it use TLS?") || !errors.Is(err, io.EOF) {
		t.Error(err)
	}
	if !LooksLikeTLS([]byte("\x16\x03\x01\x05\xb7")) || LooksLikeTLS([]byte("W")) || LooksLikeTLS([]byte("weirctl1")) {
		t.Error("the first bytes of TLS are not known")
	}
}

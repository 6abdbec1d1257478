package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"strings"
	"syscall"
)

// ListenError is a port that cannot be opened.
type ListenError struct {
	// What is listened for: "gossip", say.
	What string
	// Address is the host:port that was asked for.
	Address string
	Err     error
}

// PortTaken is in the text of a ListenError for a port that is in use. Nodes look for it in the errors of worker
// processes, which may be of another release.
const PortTaken = "the port is taken"

// Unwrap is for package errors.
func (e *ListenError) Unwrap() error { return e.Err }

// Error says what is wrong, where, and what to do.
func (e *ListenError) Error() string {
	what := fmt.Sprintf("%s cannot listen on %s: ", e.What, e.Address)
	host, _, _ := net.SplitHostPort(e.Address) // it only improves the message
	switch {
	case errors.Is(e.Err, syscall.EADDRINUSE):
		return what + PortTaken + ": another node, or another program, listens there; stop that one, or choose another port"
	case errors.Is(e.Err, syscall.EADDRNOTAVAIL):
		return what + host + " is not an address of this machine: use one of its own"
	case errors.Is(e.Err, fs.ErrPermission), errors.Is(e.Err, syscall.EACCES):
		return what + "permission denied: ports below 1024 need privileges; choose a higher one"
	}
	return what + e.Err.Error()
}

// The first bytes of TLS: a handshake record, of any version.
const (
	tlsHandshake = 0x16
	tlsMajor     = 3
)

// NoTLSHere is said of a connection whose other end speaks TLS, to a node that does not.
const NoTLSHere = "the other end speaks TLS, and this node does not: give all nodes of a cluster the same TLS settings"

// LooksLikeTLS reports whether a connection that begins with b is of somebody who speaks TLS.
func LooksLikeTLS(b []byte) bool { return len(b) > 1 && b[0] == tlsHandshake && b[1] == tlsMajor }

// HandshakeError says what an error of a connection that has just been made means, when TLS has to do with it; other errors
// are returned as they are. With TLS 1.3 a server's refusal of a certificate comes after the client's handshake: pass the
// first error behind it too.
func HandshakeError(err error) error {
	var opened tls.RecordHeaderError
	text := ""
	if err != nil {
		text = err.Error()
	}
	switch {
	case err == nil:
		return nil
	case errors.As(err, &opened), strings.Contains(text, "first record does not look like a TLS handshake"):
		return fmt.Errorf("the other end does not use TLS, but this node does: give all nodes of a cluster the same TLS settings (%w)", err)
	case strings.Contains(text, "remote error: tls: certificate required"):
		return fmt.Errorf("the other end requires a certificate, and this node has none: configure one (%w)", err)
	case strings.Contains(text, "remote error: tls:"):
		return fmt.Errorf("the other end refuses this node's certificate; its log says why (%w)", err)
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return fmt.Errorf("the other end closed the connection without an answer; its log says why. Does it use TLS? (%w)", err)
	}
	return err
}

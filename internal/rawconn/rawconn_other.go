//go:build !linux || race

package rawconn

import (
	"io"
	"net"
)

// Wrap changes nothing here. Only Linux has stable system calls, and the race detector needs those of package syscall to see
// that a write precedes its read.
func Wrap(conn net.Conn) net.Conn { return conn }

// WriteBuffers is all.WriteTo(dst).
func WriteBuffers(dst io.Writer, all *net.Buffers) (int64, error) { return all.WriteTo(dst) }

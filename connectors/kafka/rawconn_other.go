//go:build !linux || race

package kafka

import "net"

// withRawCalls changes nothing here. Only Linux has stable system calls, and the race detector needs those of package syscall to see
// that a write precedes its read.
func withRawCalls(conn net.Conn) net.Conn { return conn }

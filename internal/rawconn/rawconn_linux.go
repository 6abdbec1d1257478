//go:build !race

package rawconn

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// maxRawBytes is the most that a raw system call copies. It cannot be preempted, so it must be short.
const maxRawBytes = 256 << 10

// rawConn reads and writes a socket without telling Go's scheduler of the system calls, which never block.
//
// The first ordinary system call of an idle process wakes the runtime's monitor thread, which then wakes every 20 µs in case the call
// blocks. A job that keeps up with its input would pay for that several times in each wave. Waiting and deadlines remain with the
// runtime's network poller.
type rawConn struct {
	net.Conn
	socket syscall.RawConn
}

// Wrap returns a connection whose small reads and writes use raw system calls. It returns conn itself if that is not a TCP connection.
func Wrap(conn net.Conn) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	socket, err := tcp.SyscallConn()
	if err != nil { // the first use of conn reports it
		return conn
	}
	return &rawConn{conn, socket}
}

// WriteBuffers writes all buffers to dst. Unlike all.WriteTo, it can write several buffers in one system call even if dst comes from Wrap.
func WriteBuffers(dst io.Writer, all *net.Buffers) (int64, error) {
	if c, ok := dst.(*rawConn); ok && len(*all) > 1 {
		dst = c.Conn
	}
	return all.WriteTo(dst)
}

// rawCall reads or writes p, which must not be empty.
func rawCall(call, fd uintptr, p []byte) (int, syscall.Errno) {
	for {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
		if errno == 0 {
			return int(n), 0
		}
		if errno != syscall.EINTR {
			return 0, errno
		}
	}
}

// Read implements net.Conn.
func (c *rawConn) Read(p []byte) (n int, err error) {
	if len(p) == 0 || len(p) > maxRawBytes {
		return c.Conn.Read(p)
	}
	var errno syscall.Errno
	err = c.socket.Read(func(fd uintptr) bool {
		n, errno = rawCall(syscall.SYS_READ, fd, p)
		return errno != syscall.EAGAIN
	})
	if err == nil && errno == 0 && n == 0 {
		return 0, io.EOF
	}
	return n, c.failure("read", err, errno)
}

// Write implements net.Conn.
func (c *rawConn) Write(p []byte) (n int, err error) {
	if len(p) == 0 || len(p) > maxRawBytes {
		return c.Conn.Write(p)
	}
	var errno syscall.Errno
	err = c.socket.Write(func(fd uintptr) bool {
		for {
			var written int
			written, errno = rawCall(syscall.SYS_WRITE, fd, p[n:])
			n += written
			if errno != 0 || n == len(p) {
				return errno != syscall.EAGAIN
			}
		}
	})
	return n, c.failure("write", err, errno)
}

// failure returns the error of the poller or of the system call in the form of package net, by which a client decides on a retry.
func (c *rawConn) failure(op string, poller error, errno syscall.Errno) error {
	if poller != nil || errno == 0 {
		return poller
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError(op, errno)}
}

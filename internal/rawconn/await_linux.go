//go:build amd64 || arm64

package rawconn

import (
	"cmp"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// Awaits says whether AwaitBytes waits on this system.
const Awaits = true

// AwaitBytes waits until n bytes can be read, the connection has ended, or its read deadline has come. Fewer bytes do not wake the
// process, as they would even if it only slept. It may return early, and may miss bytes that were there before the call.
func AwaitBytes(conn *net.TCPConn, n int32) error {
	socket, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	raised := false
	waited := socket.Read(func(fd uintptr) bool {
		if raised {
			return true
		}
		raised = setLowWaterMark(fd, n) == nil
		return !raised
	})
	if !raised {
		return waited
	}
	closed := socket.Control(func(fd uintptr) { err = setLowWaterMark(fd, 1) })
	return cmp.Or(closed, err, waited)
}

// setLowWaterMark makes a raw system call, for the same reason as the reads of a wrapped connection.
func setLowWaterMark(fd uintptr, bytes int32) error {
	_, _, errno := syscall.RawSyscall6(syscall.SYS_SETSOCKOPT, fd, syscall.SOL_SOCKET, syscall.SO_RCVLOWAT,
		uintptr(unsafe.Pointer(&bytes)), unsafe.Sizeof(bytes), 0)
	if errno != 0 {
		return os.NewSyscallError("setsockopt", errno)
	}
	return nil
}

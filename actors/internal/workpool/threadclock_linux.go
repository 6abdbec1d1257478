package workpool

import (
	"syscall"
	"unsafe"
)

// systemThreads returns nil in a sandbox that refuses the clocks of threads.
func systemThreads() threadClock {
	var c linuxThreads
	if c.nanos(c.current()) == 0 {
		return nil
	}
	return c
}

type linuxThreads struct{}

func (linuxThreads) current() int { return syscall.Gettid() }

// nanos makes a raw system call, during which Go cannot move the goroutine to another thread.
func (linuxThreads) nanos(thread int) int64 {
	const perThread, scheduler = 4, 2 // the low bits of the ID that pthread_getcpuclockid returns
	var t syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, uintptr(^thread<<3|perThread|scheduler), uintptr(unsafe.Pointer(&t)), 0)
	if errno != 0 {
		return 0
	}
	return t.Nano()
}

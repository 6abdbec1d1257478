package disk

import "syscall"

// skipAccessTimes spares each read the check of the file's access time, which is a twentieth of a read from the cache.
func (f osFile) skipAccessTimes() {
	_, _, _ = syscall.Syscall(syscall.SYS_FCNTL, f.fd, syscall.F_SETFL, syscall.O_NOATIME) // only the file's owner may
}

func (f osFile) Prefetch(offset, length int64) {
	_, _, _ = syscall.Syscall(syscall.SYS_READAHEAD, f.fd, uintptr(offset), uintptr(length)) // it is a hint
}

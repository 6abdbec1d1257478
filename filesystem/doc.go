// Package filesystem is the small file system interface under file sources, file sinks and checkpoint stores. It offers
// ranged reads, listings, atomic writes, create-if-absent, and staged writes that another process can publish after a
// crash. Disk is the local file system. Other implementations, such as package s3, register a URL scheme.
//
// Reading order: fs.go (the interface), scheme.go (the registry), setting.go, disk.go, disktree.go, staged.go. I/O
// runs on the caller's goroutine. Invariants:
//
//	I1  A file is visible under its name completely or not at all.
//	I2  Whatever a call has reported as done survives a machine crash.
package filesystem

// Package traffic counts the requests and bytes between this process and object stores, which charge for both.
// All of it is in traffic.go. Any goroutine may use it.
package traffic

// Package rawconn makes small reads and writes of a TCP connection cheaper for a process that is mostly idle. It works only on Linux.
//
// Read rawconn_linux.go, and await_linux.go, which lets bytes gather in a socket.
//
//	I1  A wrapped connection has the deadlines and the errors of package net.
package rawconn

// Package connlimit bounds what unauthenticated clients can cost an HTTP server: its open connections, and the lines
// that they cause in its log.
//
// listener.go limits connections. At the limit, a new connection evicts the one that has been idle for longest, so a
// client that opens many cannot lock others out. The server must set ConnState and ConnContext as its hooks, and call
// MarkRequest for each request. log.go is a rate-limited log. All of it is safe for concurrent use. Invariants:
//
//	I1  A connection with a request in progress is never evicted. If all have one, Accept waits.
//	I2  The log has at most one line a second, and each line counts those that were dropped before it.
package connlimit

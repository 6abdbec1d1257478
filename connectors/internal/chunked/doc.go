// Package chunked has what the snapshots of all databases share: parallel readers whose chunks are emitted in order (read.go), and the
// limits on the load of the server (limits.go).
package chunked

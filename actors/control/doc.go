// Package control carries control messages between actors in different processes. Messages are small, delivered at most
// once, and ordered within one connection. Actors resend whatever must arrive.
//
// Reading order: client.go (sending), server.go (receiving), wire.go (the wire format).
//
// A Client has one goroutine per recently used peer, which ends when the peer has been idle for a while. A Server has
// one goroutine that accepts connections, and one per connection. Close stops them all. Invariants:
//
//	I1  Send never blocks: it drops a message if there is no buffer space or no connection.
//	I2  A connection carries messages in one direction, after both ends have agreed on the cluster and the format.
//	I3  Memory is allocated only for bytes that have arrived, within limits, never for a length that a peer claims.
//	I4  Malformed input closes its connection and is logged. It has no other effect.
package control

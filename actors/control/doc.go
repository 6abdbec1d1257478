// Package control carries control messages between the actors of different processes: small, at most once, and in order as
// long as a connection lives. What must arrive is sent again by the actors themselves.
//
// Read in this order: client.go (what a process sends), server.go (what it takes), wire.go (the bytes).
//
// Who runs it: a Client has a goroutine for each peer that it has sent to lately; a Server has one that accepts and one for
// each connection. They end with Close, or when a peer has not been written to for a while.
//
//	I1  Send never waits: a message for which there is no room, or no connection, is dropped.
//	I2  A connection carries messages one way, after both ends have agreed on the cluster and the messages' format.
//	I3  No memory is set aside by what a peer says: only by what has arrived, and within limits.
//	I4  Whatever comes that is no message closes that connection, with a line in the log, and nothing else.
package control

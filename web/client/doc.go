// Package client is a client for the HTTP API of a cluster, used by the command line and by programs. It can talk to
// any node, because nodes forward requests to the leader.
//
// Each method makes a [Request], which the [Client] sends to one of its addresses. A request that is safe to repeat is
// retried while the cluster changes its leader. For long operations, such as a savepoint, the client starts the work
// and then polls for its result.
//
// A Client is safe for concurrent use, and starts no goroutines.
//
// Reading order: client.go (Call, addresses, retries, errors), calls.go (one method per route), wait.go
// (long-running operations), events.go. Invariants:
//
//	I1  A mutating call is retried at another address only if the first node cannot have started it, or if it has
//	    an id that makes it idempotent.
//	I2  An error response from a server is returned as an *Error with the server's message.
package client

// Package consensus uses Raft to replicate one state machine across all jobmanager nodes, and to elect their leader.
//
// A [Node] wraps the Raft library. The leader proposes a command, the transport sends it to the other servers, and each
// appends it to its store on disk. When a majority has the command, each server applies it to the state machine. The
// Node announces each change of leadership. On the leader it also compares Raft's servers with the known jobmanagers,
// and adds or removes one server at a time.
//
// Reading order: config.go (configuration), node.go (Start, Propose, Close), leadership.go (leadership changes),
// election.go (when an election begins), resign.go (transferring leadership), servers.go (pure decisions: when to
// bootstrap, which servers to add and remove), reconcile.go (carrying them out), seats.go (listing and removing servers),
// store.go, entry.go and disk.go (the log on disk), verify.go and boltfile.go (finding damage in it), transport.go,
// stream.go and hello.go (connections between servers), machine.go and hclog.go (adapters), mirror.go (a copy of the
// state for a single server without a lasting disk), offline.go (reading and writing the directory of a stopped server).
//
// The Raft library has its own goroutines, one of which calls the state machine. Node adds four: one reports
// leadership changes, one starts elections, one manages the set of servers, and one accepts connections. Close stops
// them all. Invariants:
//
//	I1  A server's id is that of its data directory. It survives restarts and changes of address or member name.
//	I2  Only the leader changes the servers, one at a time. A server gets a vote only when it has caught up, and a
//	    stopped one keeps its vote unless a standby can take it. The number of voters is odd: one more would raise
//	    the quorum without tolerating more failures. So a server that joins a single server and dies does no harm.
//	I3  Only the server with the smallest known id bootstraps, and only if no known server is already bootstrapped.
//	    Otherwise one gossip ring could hold two clusters.
//	I4  A leader is announced, with the term of its election, after all earlier commits have been applied. Each term
//	    is announced once, by one node, so it serves as the fencing token.
//	I5  A connection is passed to Raft only after both ends have confirmed that they belong to the same cluster.
//	I6  A server answers only requests for its own id. A node with a new disk at an old address cannot vote or
//	    acknowledge entries in the name of its predecessor.
//	I7  A server that has bootstrapped alone does not add, as its first, a server that already has a log (twin.go).
//	I8  A server stops instead of replacing entries that it has applied (overwrite.go).
//	I9  A server does not start with a log or a snapshot that is damaged, or with the log of another node.
package consensus

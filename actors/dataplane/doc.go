// Package dataplane carries the record channels between subtasks in different processes. It uses framed TCP or TLS,
// with credit-based flow control.
//
// There are up to two connections for each ordered pair of processes, and channels are multiplexed over them. The
// producer's process dials. The messages are:
//
//	HELLO    both ways: the version, cluster id and member name; or REFUSE with a reason, which ends the connection
//	OPEN     opens a channel: its number, job, attempt, consumer subtask, lane, and its batch codec's fingerprint
//	CREDIT   to the producer: how many more frames it may send; the first one confirms that the channel is open
//	LIMIT    to the producer: the maximum rows per frame and frames in flight, for buffer debloating
//	DATA     one element of a channel, with its sequence number; an unaligned checkpoint may overdraw the credit
//	CLOSE    both ways: ends a channel; with a reason, the channel has failed
//	PING     both ways: a keep-alive; with a channel, it tells the consumer whether the producer works off a backlog
//
// A channel may be opened before its consumer exists. The OPEN then waits in the consumer's process, for up to
// Limits.OpenTimeout, until that attempt's subtask registers. Nothing can be sent meanwhile, because there is no
// credit. Data for a channel that this end has closed is dropped.
//
// Reading order: plane.go (options), wire.go (the messages), element.go (the content of DATA), reader.go and writer.go
// (I/O), conn.go (what both ends share), pool.go, locate.go and channel.go (the producer's end), server.go, router.go and inlet.go
// (the consumer's end), connections.go (statistics).
//
// Each connection has one goroutine that writes, and one that reads, decodes and delivers. The server has one that
// accepts. They end when the connection or server is closed. Send encodes on the producer's goroutine; Recycle may run
// on any goroutine. Invariants:
//
//	I1  The frames of a channel are delivered in sequence order without gaps, or not at all.
//	I2  Any connection error fails all its channels at both ends, once each. No channel is reopened.
//	I3  Memory is allocated only for bytes that have arrived, within Limits, never for a length that a peer claims.
//	I4  Callbacks to consumers and producers never block the reader: they post a message and return.
//	I5  A channel queues at most as many frames as its consumer has granted, plus overdrafts; each at most maxCredit.
//	I6  A recycled frame's memory returns to its own channel and no other.
package dataplane

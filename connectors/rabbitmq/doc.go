// Package rabbitmq provides a source for RabbitMQ queues and streams, and a sink that publishes to RabbitMQ, over AMQP
// 0-9-1. Start with [Source] and [Sink].
//
// A consumer keeps a subscription alive across connections, and passes its messages to a reader. The reader of a stream
// keeps an offset in checkpoints. A queue has no offsets, so its reader acknowledges messages after their checkpoint,
// and keeps their fingerprints to drop redeliveries. The sink waits at each barrier until the broker has confirmed its
// messages.
//
// Reading order: broker.go (connections and errors), message.go. For sources: source.go, consumer.go (one subscription
// and its reconnects), queue.go (acknowledgements), memory.go (duplicates), deliverylimit.go, stream.go (offsets). For
// sinks: sink.go.
//
// The job master calls the enumerator, and subtasks call readers and writers. Each split has one goroutine that
// consumes, one that measures the backlog and for a queue one that confirms acknowledgements, which its Close stops.
// The client library has goroutines for each connection. Invariants:
//
//	I1  A message of a queue is acknowledged only after a completed checkpoint includes its effect.
//	I2  A checkpoint has the fingerprints of all messages that were emitted and may still be redelivered.
//	I3  The position in a stream is the offset after the last message that was consumed completely.
//	I4  A checkpoint completes only after the broker has confirmed all messages that were published before it.
//	I5  The restarts of a job do not use up the delivery limit of a quorum queue.
package rabbitmq

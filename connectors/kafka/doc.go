// Package kafka provides a source and a sink for Apache Kafka and for systems that speak its protocol. Start with
// [Source] and [Sink]. Package embedded has a broker for development and tests.
//
// The source's enumerator makes a split of each partition. In each subtask a fetcher requests messages in the
// background, and the reader decodes them and keeps the offsets for checkpoints. The sink's writers encode records, and
// wait at each barrier until the brokers have acknowledged them. For exactly-once delivery, a committer then commits
// their transactions.
//
// # Raw messages
//
// A program that does its own decoding, as SQL does, can work with complete Kafka messages: key, value (nil for a
// tombstone), headers, timestamp and its type, topic, partition and offset.
//
//	kafka.Source(kafka.SourceConfig[Row]{
//		Cluster: c, Topics: topics,
//		Decode: func(m *kafka.Message, row *Row) error { … },
//	})
//	kafka.Sink(kafka.SinkConfig[Row]{
//		Cluster: c, Topic: topic,
//		Encode: func(row *Row, t flow.Time, m *kafka.Message) error { … },
//	})
//
// If Decode returns an error, the message is rejected; [ErrSkip] skips it silently. Use DecodeAll for messages that
// hold several rows, and for stateful decoders. To pass whole messages through a job, use Source[Message] with Decode:
// [Raw], and Sink[Message] with Encode: [RawMessage].
//
// # Exactly once
//
// A subtask writes the messages between two checkpoints in one transaction, with its own client and transactional id.
// At the barrier the transaction is prepared: it is flushed, and its id, producer and epoch are saved in the
// checkpoint. When the checkpoint completes, whichever process holds it commits the transaction. Meanwhile the subtask
// writes to the next transaction.
//
// # Reading the source
//
// Start with cluster.go (connecting), properties.go, tls.go, oauth.go, msk.go and tuning.go (the properties of Kafka's Java
// clients), and message.go, decode.go and encode.go (messages and records).
//
// For sources, read source.go (configuration), position.go and enumerator.go (partitions and their offsets), fetcher.go
// (fetching), pacer.go (when to fetch), reader.go (Poll), lag.go (consumer lag) and drift.go (watermark alignment). For
// sinks, read sink.go, writer.go (at least once), transactional.go (exactly once), author.go, committer.go, committer_siblings.go,
// timeout.go, transaction.go and listing.go (the requests to the brokers) and abandoned.go (transactions of a dead job). topicid.go
// detects recreated topics, autocommit.go commits offsets without checkpoints, batchsize.go keeps batches within a
// topic's limit, and wire.go has the checkpoint formats. sharing.go lets writers share a client, and fetchsharing.go and
// fetchgroup.go let readers share requests. dial.go has the connections, and contact.go notices that they fail.
//
// The job master calls the enumerator, subtasks call readers and writers, and a helper goroutine of the subtask calls
// the committer. A reader has one goroutine that waits for messages, which Close stops. The franz-go clients have their
// own goroutines, which end when the clients are closed. A fetch group has one, which ends with its last partition.
//
// Invariants:
//
//	I1  The position of a split is the offset after the last message that was consumed completely.
//	I2  A transactional id belongs to one writer: it contains the run, subtask and attempt. It is reused only after
//	    its last transaction was committed, and with a new epoch, so a late commit cannot affect a later transaction.
//	I3  Each transaction also commits an offset, which counts the uses of its id, to a consumer group named after
//	    the id. If a transaction cannot be committed, that offset shows whether it was committed earlier or is lost.
//	I4  A transaction is aborted only by its writer before it is prepared, by the brokers after its timeout, or
//	    because it belongs to a failed attempt and is not in the restored checkpoint. When a job is cancelled or
//	    fails, all its attempts count as failed, and its last checkpoint and newer savepoints decide what is kept.
package kafka

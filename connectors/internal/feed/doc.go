// Package feed holds the code that connectors of brokers and stores share: decoding messages into records, reading
// ahead, writing in batches, and pausing between retries.
//
// Reading order: decoder.go, retry.go, splits.go, pages.go, writer.go. A Decoder belongs to one subtask, and a Retry to one
// goroutine. Pages and Writer each have one goroutine, which their Close stops.
package feed

// Package feed holds the code that message broker connectors share: decoding messages into records, and pausing between
// retries.
//
// Reading order: decoder.go, retry.go. A Decoder belongs to one subtask, and a Retry to one goroutine.
package feed

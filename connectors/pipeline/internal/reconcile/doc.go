// Package reconcile makes the messages of a topic add up to a table that has been copied again.
//
// The rows of such a copy are not written. They are kept in keyed state, where the table's logged changes update them. Once the log has
// passed the copy, the topic is read back and added up, and the difference is written as corrections. Logged changes are written all the
// while, and unchanged. All progress is in the sink's checkpoints, so each correction is written as often as any other message.
package reconcile

// Package reconcile corrects a Kafka topic after a source table has been copied again, so that its messages add up to
// the table. To add messages up is to apply them in order: each inserts its new row, and retracts its old row.
//
// Writing the rows of the new copy as messages would repeat the rows that the topic has, and would not delete those
// that the table has lost. So they are kept in keyed state instead, where the changes from the source's log (the logged
// changes) update them. Once the log has passed the copy, the topic is read back and added up, and the difference is
// written as additional messages, the corrections. Logged changes are written as usual all the while. All progress is
// in the sink's checkpoints, so corrections have the same delivery guarantee as other messages.
//
// Reading order: reconciler.go (the terms, and the writer's calls), record.go (the stored state), entry.go (the
// arithmetic), round.go and reader.go (reading back and correcting), message.go (parsing), and then the special cases
// in advance.go, earlier.go, keychange.go and refused.go.
package reconcile

// Package adapter turns the sinks of package target into those that a pipeline runs, so that they have the life cycles of the built-in
// ones. tables.go presents target.Tables as a journal.Server, and log.go writes batches as target.Change records.
package adapter

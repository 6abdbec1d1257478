// Package journaltest is the contract test of the sinks of pipelines: those on a journal.Server, Iceberg, and logs.
//
// job.go drives a sink as a job would, and kills it. cases.go has the schema changes under each behavior, archives.go the targets that
// keep rows, manyrows.go large tables, and random.go follows seeded changes of a model. logs.go has the cases of logs.
package journaltest

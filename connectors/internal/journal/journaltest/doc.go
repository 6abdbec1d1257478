// Package journaltest tests a journal.Server against its real server. job.go drives the sink as a job would, and kills it. cases.go has
// the schema changes under each behavior, archives.go the targets that keep rows, manyrows.go large tables, and random.go
// follows seeded changes of a model.
package journaltest

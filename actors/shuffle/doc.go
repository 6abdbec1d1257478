// Package shuffle implements blocking exchanges: a producer writes all its output to a file in the checkpoint store, and
// consumers read their parts of it after the producer's stage has finished. The files outlive processes and nodes.
//
// Reading order: layout.go (names, and the seal of a stage), writer.go (the file format), reader.go. Invariants:
//
//	I1  A file is complete, or invisible. Each attempt of a subtask writes files of its own.
//	I2  A stage is sealed once, so all consumers read the same attempts, even if a producer is not deterministic.
//	I3  Each channel delivers its batches and watermarks in the order in which they were shipped.
//	I4  Every byte that is read is covered by a checksum.
package shuffle

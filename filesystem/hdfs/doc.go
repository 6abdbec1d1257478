// Package hdfs is Hadoop's distributed file system as a filesystem.FS. Importing it makes hdfs:// URLs work in file
// sources, file sinks, checkpoints and savepoints. The client is pure Go: it needs neither Java nor Hadoop's libraries.
//
// A [Cluster] is one namespace. It reads Hadoop's configuration, logs in, and repeats the calls whose replies were
// lost. A file is written under a hidden name, and renamed when it is complete. A failed write is not retried: the job
// restarts from its checkpoint, and writes another file.
//
// Reading order: config.go (Hadoop's configuration files), login.go (users, Kerberos, tokens), cluster.go (retries),
// connection.go (replacing a connection whose credentials are outdated), read.go, write.go, staged.go, register.go, private.go.
//
// I/O runs on the caller's goroutine. The client library has one goroutine per cluster that renews leases, and two per
// open file.
//
//	I1  A file is written under a hidden name, synced, closed, and then renamed.
//	I2  A call whose reply was lost is repeated, and recognises its own earlier effect.
//	I3  No file is appended to or truncated, so a writer of a dead attempt cannot change what a later attempt wrote.
//	I4  No call through filesystem.For or a checkpoint store reaches the staging directory of a YARN application. New has no such limit.
package hdfs

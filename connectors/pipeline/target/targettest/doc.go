// Package targettest is the contract test of a sink of pipelines. The built-in sinks pass the same cases. [VerifyTables] is for a mirror
// or an archive, and [VerifyLog] for a log. Both are in verify.go.
//
// The tests write to the database "lake" of the system that the keys name, which must be empty. They need no source and no cluster. The
// flag -journal.seeds sets the number of random histories.
package targettest

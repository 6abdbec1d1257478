// Command remote measures a SQL job whose state is in an S3 bucket: how soon it recovers on a node with an empty disk, and how fast
// it then runs, with room for all state or for a part of it.
//
//	make bench NAME=remote-state
//
// The job gives each key 4 KiB that do not compress, and then updates the keys in a scattered order, round after round. Its
// worker is killed once a checkpoint has all keys. Read main.go, job.go (the query and its check), measure.go and proxy.go.
//
//	I1  Each sampled result has the count and the value that its row must find, and no sample is missing.
//	I2  No process is left at the end.
package main

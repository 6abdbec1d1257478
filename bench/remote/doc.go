// Command remote measures a SQL job whose state is in an S3 bucket: how soon it recovers on a node with an empty disk, and how fast
// it then runs, with room for all state or for a part of it.
//
//	make bench NAME=remote-state
//	make bench NAME=remote-state-flink
//
// The job gives each key 4 KiB that do not compress, and then updates the keys in a scattered order, round after round. Its
// worker is killed once a checkpoint has all keys. Read main.go, job.go (the query and its check), measure.go, catchup.go and proxy.go.
// weir.go and flink.go start the engines.
//
//	I1  Each sampled result has the count and the value that its row must find, and no sample is missing.
//	    The latter is not checked for ForSt, which reorders rows.
//	I2  No process is left at the end.
package main

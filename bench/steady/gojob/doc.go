// Command gojob is the job of go.sql, written with package stream and run by package local.
//
//	gojob -broker HOST:PORT -prefix PREFIX -checkpoints DIRECTORY
//
// Read main.go.
//
//	I1  Its output passes the same check as that of the SQL job.
package main

// Command conformance runs pattern cases through package cep, and compares the results with the recorded answers.
//
//	go run ./cep/conformance FILE...
//
// A file has one JSON object per line; case.go declares the fields, and testdata/cases.jsonl has examples. Each case
// runs as a keyed event-time job twice: with a watermark after every event, and with the final watermark alone. The
// command prints each case that is wrong, ends with "N of M right", and exits with status 1 unless all are right.
//
// Reading order: main.go, case.go, pattern.go.
package main

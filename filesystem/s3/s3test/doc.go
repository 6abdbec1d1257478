// Package s3test gives tests a real S3 server on the loopback: testservers/cmd/s3server, whose binary WEIR_S3_SERVER names.
// `make test-all` builds it. Without it, tests that ask for the server are skipped.
//
// All is in server.go. The first test that asks starts the server, and it ends with the test process.
package s3test

// Package pyhost runs the SQL of a Python program. The program's package weir starts a child process that calls Serve
// on two pipes, so there is no port to secure, and the engine ends when the program does.
// The table environments of a job jar make the same requests, through jar.go.
//
// Each line on the first pipe is a JSON request, and gets one line on the second as its reply. protocol.go declares
// both. No request blocks for long: the program repeats one that waits, and stays open to signals meanwhile.
//
// Reading order: protocol.go, host.go, statement.go, result.go, values.go.
//
//	I1  Requests are served one at a time. A job runs on its own goroutine, and shares only its result.
//	I2  Each table environment has its own in-memory catalog, as in Flink, also when its jobs run on a cluster.
package pyhost

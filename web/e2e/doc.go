// Command e2e is a node with jobs that have something wrong with them, for the tests in this folder: make test-watch.
//
// Read main.go (the jobs), then cluster.js (processes and the browser). page.test.js drives the page, flink.test.js Flink's dashboard, and
// receivers.test.js asks Prometheus, InfluxDB, Graphite and Jaeger. speed.js is make bench-watch. Node.js runs them.
// Screenshots and logs go to out/watch.
//
//	I1  Each server listens on the loopback, and ends with its test.
package main

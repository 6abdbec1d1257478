// Package scanturn lets the large scans of a process take turns on all cores but one (turn.go). While all are busy, Go polls the network
// only every 10 ms, and each lookup would wait for that.
package scanturn

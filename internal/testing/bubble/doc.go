// Package bubble runs tests of clusters in virtual time, on a network in memory.
//
// Read bubble.go first: Test opens a testing/synctest bubble, and Network gives each node of the test a Host. host.go
// has ports and faults, conn.go TCP, and packet.go UDP.
//
// Time stands still while a goroutine spins, reads a real socket, or waits for a sync.Mutex. A test that hangs shows
// that goroutine without "(durable)" in its stack dump. So a lock that is held across a timeout is a longlock.Mutex.
// Pebble and Parquet cannot run in a bubble, because their libraries share channels across the process.
//
// Invariants:
//   - Every wait is on a sync.Cond, which blocks durably. So time advances when all nodes are idle, and only then: a busy
//     machine cannot make a timeout expire.
//   - The network has no latency, and loses packets only by a fault or a full buffer.
//   - All hosts share the loopback address and one range of ports, so nodes need no special settings.
package bubble

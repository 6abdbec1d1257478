//go:build !linux || !(amd64 || arm64)

package rawconn

import "net"

// Awaits says whether AwaitBytes waits on this system.
const Awaits = false

// AwaitBytes returns at once here.
func AwaitBytes(*net.TCPConn, int32) error { return nil }

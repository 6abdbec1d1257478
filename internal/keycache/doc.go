// Package keycache is the cache of lookups: a bounded map whose keys expire.
//
// All of it is in cache.go. A Cache belongs to one goroutine, and reads no clock.
package keycache

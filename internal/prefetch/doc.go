// Package prefetch asks the processor to load memory into its caches. Unlike a read, a prefetch does not wait for the
// memory, so the cache misses of many keys overlap with each other and with the work that follows.
//
// Read prefetch.go. The instructions are in lines_amd64.s and lines_arm64.s. On other processors nothing happens.
//
//	I1  A prefetch changes no result, and never faults, whatever the address is.
package prefetch

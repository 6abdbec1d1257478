// Package writebuf is the write buffer of the state backends: an append-only log of writes, with a hash index for look-ups
// and a fast sort for flushes. It is in buffer.go.
//
// One goroutine writes a Buffer and looks keys up. Once the writes have ended, another one may call Sorted meanwhile.
package writebuf

// Package redis reads and writes Redis 7 or later, or Valkey: [Source] reads streams, [Sink] writes strings, hashes and
// streams, and [Lookup] finds values by key. It connects to one server, to a cluster, or through Sentinel.
//
// Reading order: server.go (connections and errors), entry.go, source.go, stream.go (fetching, and noticing lost
// entries), sink.go, lookup.go.
//
// The job master calls the enumerator, and subtasks call readers and writers. Each split and each writer has one
// goroutine, which its Close stops. Invariants:
//
//	I1  The position in a stream is the ID of the last consumed entry. The source changes nothing on the server.
//	I2  A position also counts the entries that were ever added up to it. Comparing that with the stream's own count
//	    gives the lag, and reveals entries that were removed unread.
//	I3  A failed pipeline is sent again from its first failed write, so the last write of a key wins.
//	I4  A checkpoint completes only after the server has acknowledged all writes before it.
package redis

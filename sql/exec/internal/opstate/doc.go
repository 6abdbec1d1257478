// Package opstate has the keyed state, timers and time to live of SQL operators, on top of package state/keyed.
//
// A Table (table.go) maps packed keys to values, and reads all keys of a batch in one call. Its Codec has a name that includes
// the column types, so a restore refuses state of another query.
//
// Timers (timers.go) say when keys are due. They are an index of a table: a restore can rebuild them by reading all entries,
// and timersnapshot.go stores them only to avoid that. New timers wait in timerbuffer.go, where most fire before a checkpoint
// sees them. rounds.go visits a key once for a watermark, however many timers it has.
//
// TTL (ttl.go) expires idle keys in processing time. keyrows.go is a value with several rows of a key, each of which can
// expire. trace.go shows a key's state in a trace. pagekey.go keeps the pages of a large key in its key group. costlykey.go
// reports a key whose changes read many rows. netchanges.go merges the changes that an operator holds back until a barrier, and
// keynumbers.go is its hash table.
//
// Terms: a packed key or row has its columns encoded in one string (package rowdata). To visit a key is to call the operator
// with the key's value because a timer is due. The access time of a key is the processing time of its last row, and a stamp is
// the access time of a single row. The timer service (package timeservice) is the engine's queue of timers, which checkpoints
// can store. A section is a named part of a snapshot. To trim state is to evict cached entries to disk.
//
// Everything runs on the subtask's goroutine.
package opstate

// Package savepoint reads, creates and modifies savepoints without a cluster, like Flink's State Processor API.
//
// [Open] an existing savepoint, or start an empty one with [New]. [Read] its states, [Fill] new ones, drop or rename
// some, and write the result to a new directory with [Savepoint.Write]. A job can start from that directory as from any
// savepoint, with either state backend and at any parallelism.
//
// Operators are identified by UID. A state has the name under which its function declared it; "node inspect" lists the
// names of built-in states.
//
// A Savepoint is not safe for concurrent use, and all work happens on the caller's goroutine.
//
// Reading order: savepoint.go, read.go, fill.go, write.go. Invariants:
//
//	I1  The savepoint that was opened is never modified.
//	I2  The manifest is written last, so a directory that Write did not finish is not a savepoint.
//
// # The format
//
// A savepoint or checkpoint is a directory with manifest.json and a .state file for each subtask that has state. The
// manifest lists vertices with their UIDs and files, and the positions of sources. Its last field is the CRC-32C of the
// preceding bytes. docs/reference/formats.md lists the values of its field "format".
//
// Numbers are little-endian, with their size in bytes in parentheses. Varints are those of encoding/binary, and a
// string is a uvarint length and its bytes. A .state file has these parts:
//
//	magic     WEIRSNP4. Older files are uncompressed, and begin with WEIRSNP1 (no runs), WEIRSNP2 (runs in
//	          format 1) or WEIRSNP3 (runs).
//	sections  one after the other. A compressed one consists of blocks: length (4), CRC-32C (4), and Snappy data
//	          for up to 64 KiB.
//	index     uvarint count; for each section: operator, name and format as strings, kind (1), key group, offset
//	          and length as uvarints, CRC-32C (4). The length and the checksum describe the uncompressed section;
//	          WEIRSNP4 adds the compressed length, or 0.
//	footer    the index's offset (8), length (8) and CRC-32C (4); the magic
//
// The kinds of sections are:
//
//	1        keyed state
//	2, 3, 4  split, union and broadcast state
//	5        state that belongs to the subtask itself
//	6        hashes of the keys that are obsolete in older files; read, but no longer written
//	7        the list of older files; only in checkpoints
//	8        runs; only in checkpoints
//
// The format of a section names its entries and their types. K and V are fingerprints such as w1:struct{N int64}, whose
// bytes package codec describes. A fingerprint longer than 1,024 bytes is truncated in the index, and stored in full in
// the section "long types".
//
//	entries1(K,V), for folds and groups
//	    header: count (4); entry: key, value
//	K:value1(V), reducing1 and aggregating1, for process functions
//	    header: flags (1), count (4); entry: key, value
//	K:list1(V) and K:map1(K2,V), for process functions
//	    header: flags (1), count (4); entry: key, uvarint count, elements or pairs
//	slices1(size,slide,offset,entries1(K,V)), for aligned windows
//	    header: time fired (8), start (8), count (4); entry: key, accumulator
//	panes1(K,V), for sessions and triggers
//	    header: watermark (8)
//	    entry: key, window (2 varints), flags (1), uvarint firings, trigger (2 varints), accumulator if flags & 2
//	timers1(K) and timers1(K,window), for timers
//	    entry: varint time, key, window
//	records1(V), for joins and ranks
//	    entry: varint time, record
//	elements1(V) and broadcast1(K,V), for operator state
//	    header: count (4); entry: an element, or a key and a value
//	V, for stream.Async
//	    entry: length (4), time (8), record
//
// In the state of process functions, if flags & 1 is set, each value, element or pair is preceded by the time of its
// last update (8).
//
// # Runs
//
// Only incremental and native checkpoints have runs, the table files of a disk backend. Here all numbers are uvarints,
// and keys, heads and directories are strings.
//
//	section runs    the pages of all runs, and then their indexes
//	page            a row block of Pebble's tables, and its CRC-32C (4). A value begins with 1, a deletion is 0.
//	index           entries, deletions, pages; the lengths of each page and of its separator; first key, last key,
//	                separators, the Bloom filter of package state/disk; CRC-32C (4)
//	section tables  for each table: form, total key groups, the end and the start of its own, its states as in the
//	                file's index, layout, head, directory
//	directory       for each range of keys: its first key, and its runs, the newest first: file (0 is this one, then
//	                the older ones), offset and bytes of the pages, offset and bytes of the index
//
// state.TableForm lists the forms and their entries. After a rescale, one file may hold several tables of timers. The
// key groups of each table determine which of its entries are valid.
//
// A file with runs may also have sections of kind 5 that spare a restore from reading the entries. They are valid only
// together with those runs:
//
//	timers1       timers derived from a table
//	timercounts1  the number of timers in each key group; see package state
//	copies1       copies of records
//	indexes2      the timers of SQL operators; see package sql/exec/internal/opstate
//
// Format 1 (runs1, tables1) is read, but no longer written. In it, an index directly follows its pages, so the
// directory has no offset for it, and the Bloom filter is Pebble's. A restore copies such runs and builds new filters;
// the next checkpoint uploads them all once. The restore also counts the timers, rebuilds the indexes of SQL and of
// distinct values, and decodes co-groups over sliding windows.
//
// # Pebble's tables
//
// With the backend "pebble", the sections runs and tables have the format pebble1. The first holds Pebble's sstables,
// byte for byte. pebbledb.SSTables extracts them, and "pebble sstable" reads them. Their keys begin with a prefix of
// 4 bytes. A directory has these parts:
//
//	layout    count; for each range of keys: its first key and its prefix
//	sstables  for each, the oldest first: file, offset, size, CRC-32C (4), prefix, and the first key and the end of
//	          its valid range; an empty end means no limit
package savepoint

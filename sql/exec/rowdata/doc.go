// Package rowdata converts between column batches and packed rows, the binary format of keys and of rows in state.
//
// A packed row is a null bitmap followed by the values that are not null. A number takes 8 bytes, in little-endian order,
// and a string follows its length as a varint. Equal rows have equal bytes, so a packed key can be hashed and compared as a
// string. The row (7, NULL, 'ab') is:
//
//	02  07 00 00 00 00 00 00 00  02 61 62
//
// Checkpoints depend on this format, on sort keys, and on the varints of Decoder.
//
// Reading order: packed.go, builder.go (batches from rows), batchkeys.go (the distinct keys of a batch), sortkey.go (bytes
// that compare as ORDER BY does), encoding.go (values of state), time.go, and text.go (values in traces).
//
// No type here is safe for concurrent use.
package rowdata

// Package rowdata converts between column batches and packed rows, the binary format of keys and of rows in state.
//
// A column.Batch stores each column as one slice of its physical type: Ints, Floats or Texts. A Form lists these types for
// the columns of a row. An argument "rows []int32" selects rows of a batch by their indexes. The op of a row is Flink's RowKind.
//
// A packed row is a null bitmap followed by the values that are not null. A number takes 8 bytes, in little-endian order,
// and a string follows its length as a varint. Equal rows have equal bytes, so a packed key can be hashed and compared as a
// string. The row (7, NULL, 'ab') is:
//
//	02  07 00 00 00 00 00 00 00  02 61 62
//
// Checkpoints depend on this format, on sort keys, and on the varints of Decoder.
//
// Reading order: packed.go, builder.go (batches from rows), columns.go (copying and comparing the rows of batches),
// batchkeys.go (the distinct keys of a batch), sortkey.go (bytes that compare as ORDER BY does), encoding.go (values of
// state), time.go, and text.go (values in traces).
//
// No type here is safe for concurrent use.
package rowdata

// Reading order: packed.go, builder.go (batches from rows), columns.go (copying and comparing the rows of batches),
// batchkeys.go (the distinct keys of a batch), sortkey.go (bytes that compare as ORDER BY does), encoding.go (values of
// state), time.go, and text.go (values in traces).
package rowdata

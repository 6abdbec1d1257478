// Package formats turns the bytes of messages and lines into columns and back: json, csv, raw, and the changelogs of Debezium and
// its like, with the results and the options that they have in Flink SQL.
//
// A connector passes each message to a [Decoder], which appends its values to the columns of [Rows]. A changelog format
// also unwraps the message's envelope, so an update can become two rows. An [Encoder] turns a row of a batch into a
// message.
//
// Read rows.go (what rows are written to), then format.go, json.go, csv.go, changes.go and debezium.go.
//
// Common values take fast paths, which give the results of the general ones and leave all errors to them: quick.go and quickwrite.go
// for scalars, jsonquick.go, jsonshape.go and jsonnested.go for reading JSON, and jsonwritequick.go for writing it.
// jsonupdate.go and changeswrite.go read and write the unchanged columns of an update once.
// jsonnormal.go writes a nested value for a STRING column. deferred.go skips columns of the rows that a filter drops.
// dictionary.go interns the strings of a column that has few.
//
// A Decoder and an Encoder serve one goroutine each. I1: a decoder keeps none of the bytes that it was given.
package formats

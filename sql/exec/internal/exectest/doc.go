// Package exectest has the helpers that the tests of SQL operators share.
//
// change.go writes rows as text. adapter.go wraps an operator over batches so that operatortest can send it such rows,
// and compare its output. scripts.go generates input, run.go feeds it to an operator, and check.go checks the results.
// specs.go has joins, aggregates and conditions. indexes.go checks that the indexes of hot keys change no result, and
// keep the work linear.
//
// Package operatortest (imported as ot) runs one operator in a Harness. A script is a list of its events: records, watermarks
// and so on. ot.Record(input, value, time) is the event of a record. ot.Verify plays a script, also across snapshots and
// restores, and returns the output as lines of text. A Setup's Start is the processing time at which the harness begins.
package exectest

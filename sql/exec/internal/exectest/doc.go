// Package exectest has the helpers that the tests of SQL operators share.
//
// change.go writes rows as text. adapter.go wraps an operator over batches so that operatortest can send it such rows,
// and compare its output. scripts.go generates input, run.go feeds it to an operator, and check.go checks the results.
// specs.go has joins, aggregates and conditions. indexes.go checks that the indexes of hot keys change no result, and
// keep the work linear.
package exectest

// Package exectest has what the tests of SQL operators share.
//
// rowwise.go adapts an operator over batches to single rows written as text, so that operatortest.Verify can compare its
// output. The other files generate scripts of such rows, and check their results.
package exectest

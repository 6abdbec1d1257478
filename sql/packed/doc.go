// Package packed converts columns to the packed form of an ARRAY of rows, without boxing each value. Table
// functions return such arrays.
//
// Reading order: rows.go. The form is that of types.Pack, which the tests compare it with.
package packed

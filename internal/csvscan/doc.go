// Package csvscan is the CSV splitter of the Go formats and the SQL formats. It finds the fields of a record and the end of a record,
// and does not allocate. Guessing a file's dialect and recovering from a missing quote are left to connectors/framing.
//
// Read splitter.go.
//
// A Splitter is read-only, so goroutines may share it.
//
//	I1  A quote has a meaning only at the start of a field: 5" is plain text.
//	I2  Ends finds the fields that Field finds, or refuses the record.
package csvscan

// Package rowbinary encodes values in ClickHouse's format RowBinary, by the types of their columns. A value that a column cannot hold is
// an error, because the server does not check this format.
//
// Read values.go (the values that it takes), types.go (the names of types), numbers.go and times.go.
package rowbinary

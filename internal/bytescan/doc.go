// Package bytescan classifies bytes with vector instructions, for the readers and writers of text formats.
//
// Read json.go, then quote.go and text.go. The kernels are in kernels_amd64.s, for processors with AVX2 or AVX-512, and in portable.go
// for all others.
//
// A JSON serves one goroutine.
//
//	I1  A vector kernel gives the result of its portable twin. That of AppendQuoted may get further before it stops.
//	I2  No kernel writes outside the capacity of a slice, or reads from a page that has none of its input.
package bytescan

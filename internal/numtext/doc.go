// Package numtext converts between numbers and their decimal digits, faster than strconv and with the same results.
//
// Read integer.go, then double.go. plain_amd64.s writes the digits of a double on processors with AVX2.
//
// A function that appends writes whole words, so it may overwrite up to 24 bytes of capacity after its result.
package numtext

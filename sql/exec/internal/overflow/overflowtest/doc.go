// Package overflowtest checks that the pages of large keys change no result of an operator (check.go).
package overflowtest

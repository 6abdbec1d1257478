// Package overflowtest lowers the limits of package overflow for the tests of operators (early.go).
package overflowtest

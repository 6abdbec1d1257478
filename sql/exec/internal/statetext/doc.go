// Package statetext has the means by which each package of operators prints its stored state for package statedump: rows, times
// and the results of accumulators as JSON. See printer.go.
package statetext

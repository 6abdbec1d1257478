// Package statetext converts stored rows, times and accumulators to JSON. Each package of operators uses it to print
// its own state formats for package statedump. See printer.go.
package statetext

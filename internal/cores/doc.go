// Package cores tells how many cores the process may use, and can give Go's scheduler spare threads. It is in cores.go.
package cores

// Package cores tells how many cores the process may use, and can give Go's scheduler one thread more than that. It is in cores.go.
package cores

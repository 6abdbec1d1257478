// Package plainvalue parses the most common values of change data capture into a batch, without boxing them (set.go, parse.go).
package plainvalue

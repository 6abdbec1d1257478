// Package inspect reads checkpoints and savepoints without the program that wrote them. It lists their states, and
// prints the entries as JSON.
//
// Each section of a snapshot names its format, including the key and value types, so nothing else is needed to decode
// it. Entries of types with custom codecs are only counted.
//
// Reading order: inspect.go, entries.go, described.go, patterns.go, sinks.go. The formats are defined in package
// state/schema. The package is safe for concurrent use. Invariant:
//
//	I1  Unreadable data causes an error that names the file and the state, never a wrong value.
package inspect

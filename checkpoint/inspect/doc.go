// Package inspect reads checkpoints and savepoints without the program that wrote them: what states there are, and their entries as JSON.
//
// Each section of a snapshot names the format in which it was written, with the types of its keys and values. So nothing else is needed but for
// types with codecs of their own, whose entries are only counted.
//
// Read inspect.go, then entries.go and described.go. Package state/schema knows the formats. Any goroutine may use it.
//
//	I1  What cannot be read is an error that names the file and the state, never a wrong value.
package inspect

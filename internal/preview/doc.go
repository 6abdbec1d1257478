// Package preview formats values for display, and matches records against that text.
//
// Reading order: json.go (a value as text of bounded size), match.go (words and conditions in such text). It is safe
// for concurrent use. Invariant:
//
//	I1  The cost of formatting depends on the size limit, not on the size of the value.
package preview

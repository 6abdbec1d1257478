// Package preview shows values to people, and finds records by what it shows.
//
// Read json.go (a value as text of bounded size), then match.go (words and conditions in such a text). Any goroutine may call.
//
//	I1  The cost of a text depends on its limit, not on the size of the value.
package preview

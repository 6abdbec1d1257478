// Package quickregexp finds the same matches as package regexp, several times faster on short strings, and without allocating.
//
// It backtracks over a graph whose nodes are whole literals and whole runs of a character class, and it enters a branch only
// if the next byte can begin it. The work for a string is limited to a multiple of its length. Beyond that limit, and for
// patterns that repeat an empty match, package regexp does the search. So the time is always linear.
//
// Reading order: regexp.go, compile.go, match.go.
package quickregexp

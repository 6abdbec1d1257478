// Package joinindex finds the comparisons in a join's condition by which the rows of a large key can be sorted, so that a change
// visits a range of them. range.go has all of it.
package joinindex

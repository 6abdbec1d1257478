// Package order sorts as package slices does, with less code in the binary. It is in order.go.
//
// slices.SortFunc is compiled again for each type of element, which takes 20 KB. The control plane sorts short lists of some forty
// types, so it uses this package. Code on the path of records uses slices, which is about twice as fast.
package order

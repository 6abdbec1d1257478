// Package syntax has the binder's generic operations on syntax trees. They use reflection, so a new type of node in
// package ast needs no code here.
//
// walk.go visits the nodes of a tree, replace.go copies a tree with some expressions replaced, and digest.go renders a
// tree as a string by which expressions are compared.
//
// No function modifies a node of its argument: the binder may bind one tree several times.
package syntax

// Package verify compares an example's output with what a sequential loop computes from the same input. The examples'
// Verify functions call it after a job has ended. All of it is in verify.go. Invariant:
//
//	I1  Records are compared as a multiset: a duplicate is as wrong as a missing record.
package verify

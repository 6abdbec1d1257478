// Package wordcount counts words. It is the smallest stateful job.
//
// All of it is in wordcount.go. Build is called before the job starts, and split by the subtasks. Invariant:
//
//	I1  A word consists of letters and digits, and is converted to lower case. Everything else separates words.
package wordcount

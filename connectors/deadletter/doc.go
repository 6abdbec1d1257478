// Package deadletter keeps the input that a source rejects, whole, in any sink: files, a bucket or a topic.
//
// All is in deadletter.go. The source's subtask writes and commits the letters, and waits for that.
//
//	I1  A letter is committed before the checkpoint that is behind its input. So none is lost, and some may come twice after a failure.
package deadletter

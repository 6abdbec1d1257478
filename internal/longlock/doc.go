// Package longlock has a mutex for locks that are held while time passes, such as across a call to another node.
//
// A goroutine that waits for a sync.Mutex stops the clock of a testing/synctest bubble, so a holder that waits for a
// timeout would never return. This one blocks durably. All of it is in mutex.go.
package longlock

package database

import "testing"

// AllowShortSilence lets Server.GiveUp alone say how long a server may be silent, until a test ends. The test must not be a parallel one.
func AllowShortSilence(t *testing.T) {
	before := leastSilence
	leastSilence = 0
	t.Cleanup(func() { leastSilence = before })
}

// LowerSlotWarning sets the size at which slots are reported, until a test ends. No source of PostgreSQL may be open.
func LowerSlotWarning(t *testing.T, bytes uint64) {
	before := slotWarning
	slotWarning = bytes
	t.Cleanup(func() { slotWarning = before })
}

// LowerHeldRows sets the size of a transaction that a checkpoint waits for, until a test ends. The test must not be a parallel one.
func LowerHeldRows(t *testing.T, rows int) {
	before := mostHeldRows
	mostHeldRows = rows
	t.Cleanup(func() { mostHeldRows = before })
}

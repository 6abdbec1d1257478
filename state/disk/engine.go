package disk

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// The backends that keep state on disk, as state.backend.type names them.
const (
	Pebble = "pebble"
	Runs   = "runs"
)

// Resources is what a Store shares with an Engine.
type Resources struct {
	// Dir exists, and is deleted with the Store.
	Dir string
	// Memory returns the bytes for all state of the process. They may change.
	Memory func() int64
	// DiskLimit returns the bytes that the engine should have in Dir at most, or 0 for no limit. They may change. nil is no limit.
	DiskLimit func() int64
	// Budget is where the engine reserves the memory that it takes.
	Budget *state.Budget
	Clock  timeservice.Clock
	// Encrypted asks the engine to encrypt its files.
	Encrypted bool
	// EagerRestore asks it to download restored tables before they are used, if the disk has room.
	EagerRestore bool
}

// Engine is a backend that lives in another package, so that a binary can do without it.
type Engine interface {
	// NewDisk returns the empty disk of one subtask.
	NewDisk() state.Disk
	// Close is called when all disks are closed.
	Close()
}

var newPebble func(Resources) Engine

// RegisterPebble is called by package pebbledb when it is loaded.
func RegisterPebble(open func(Resources) Engine) { newPebble = open }

var errNoPebble = errors.New(`this binary was built without the state backend pebble: set state.backend.type to runs, ` +
	`or import _ "github.com/weirstream/weir/state/disk/pebbledb"`)

// CheckBackend returns an error unless this binary has a backend of that name.
func CheckBackend(backend string) error {
	switch {
	case backend != Pebble && backend != Runs:
		return fmt.Errorf("unknown state backend %q: use %s or %s", backend, Pebble, Runs)
	case backend == Pebble && newPebble == nil:
		return errNoPebble
	}
	return nil
}

// SubtaskOn is Subtask with a choice of the backend. All backends share the store's budget.
func (s *Store) SubtaskOn(backend string) (*state.Cold, error) {
	if err := CheckBackend(backend); err != nil {
		return nil, err
	}
	// Somebody may have deleted the directory. The subtasks that had files in it have failed, and this is their next attempt.
	if err := s.fs.MkdirAll(s.dir, 0o700); err != nil {
		return nil, &state.DiskError{Err: err}
	}
	if backend == Runs {
		return s.Subtask(), nil
	}
	s.openPebble.Do(func() {
		s.pebble = newPebble(Resources{s.dir, s.memory.Load, s.diskLimit.Load, s.budget, s.clock, s.encrypted, s.eager})
	})
	return state.NewCold(s.pebble.NewDisk(), s.budget), nil
}

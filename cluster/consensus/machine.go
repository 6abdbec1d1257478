package consensus

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/cluster"
)

// machine shows raft a StateMachine.
type machine struct {
	sm StateMachine
	// broken is told when this server cannot follow the log any more.
	broken func(error)
	stuck  bool // of raft's goroutine
}

// errStuck is the result of all commands behind the one that could not be carried out.
var errStuck = errors.New("this server has stopped following the log")

// Apply implements raft.FSM.
func (m *machine) Apply(l *raft.Log) any {
	if m.stuck {
		return errStuck
	}
	result := m.sm.Apply(l.Index, l.Data)
	if err, ok := result.(error); ok && errors.Is(err, cluster.ErrNewer) {
		m.stuck = true
		m.broken(fmt.Errorf("entry %d of the replicated log cannot be applied: %w; start the newer release on this node", l.Index, err))
	}
	return result
}

// Snapshot implements raft.FSM.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if m.stuck {
		return nil, errStuck
	}
	b, err := m.sm.Snapshot()
	if err == nil && len(b) > MaxSnapshot {
		err = fmt.Errorf("a snapshot of %d bytes, the limit is %d", len(b), MaxSnapshot)
	}
	return snapshot(b), err
}

// Restore implements raft.FSM.
func (m *machine) Restore(r io.ReadCloser) error {
	b, err := io.ReadAll(io.LimitReader(r, MaxSnapshot+1))
	if err = errors.Join(err, r.Close()); err != nil {
		return err
	}
	if len(b) > MaxSnapshot {
		return fmt.Errorf("a snapshot of more than %d bytes", MaxSnapshot)
	}
	if err := m.sm.Restore(b); err != nil {
		return err
	}
	m.stuck = false
	return nil
}

type snapshot []byte

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s snapshot) Release() {}

package savepoint

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// Write writes the savepoint with all changes to dir, which must be empty or absent. On error it leaves nothing there.
//
// An incremental checkpoint becomes a self-contained savepoint. An incremental checkpoint of an earlier release cannot
// be written; the error then advises taking a savepoint.
func (s *Savepoint) Write(dir string) error {
	if len(s.operators) == 0 {
		return errors.New("the savepoint has no operator: Fill a state first")
	}
	if s.from != nil && s.from.Manifest.InFlight() > 0 {
		return errors.New("an unaligned checkpoint has in-flight records, which a savepoint cannot keep: " +
			"take a savepoint of the job and open that")
	}
	if filesystem.IsURL(dir) {
		return fmt.Errorf("%s is a URL: write the savepoint to a local directory, and copy it", dir)
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	switch there, err := os.ReadDir(dir); {
	case len(there) > 0:
		return fmt.Errorf("%s is not empty: give a new directory", dir)
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return err
	}
	store, err := checkpoint.NewDir(dir)
	if err != nil {
		return err
	}
	if err := s.writeTo(store); err != nil {
		return errors.Join(fmt.Errorf("write savepoint %s: %w", dir, err), os.RemoveAll(dir))
	}
	return nil
}

func (s *Savepoint) writeTo(store checkpoint.Store) error {
	m := s.manifest()
	for i := range m.Vertices {
		v := &m.Vertices[i]
		if s.from != nil && i < len(s.from.Vertices) {
			err := s.from.Files(&s.from.Vertices[i], func(subtask int, old *state.SnapshotFile) error { return s.writeFile(store, v, subtask, old) })
			if err != nil {
				return err
			}
		}
		for subtask, t := range v.Subtasks {
			if t.File != "" {
				continue
			}
			if err := s.writeFile(store, v, subtask, nil); err != nil {
				return err
			}
		}
	}
	return checkpoint.FinishSavepoint(store, "", m) // I2
}

// manifest returns the old vertices with their current UIDs, plus a vertex for each added operator. It names no files
// yet.
func (s *Savepoint) manifest() *checkpoint.Manifest {
	m := checkpoint.Manifest{ID: 1}
	if s.from != nil {
		m = *s.from.Manifest
	}
	sources := m.Sources
	m.Job, m.Savepoint, m.Vertices, m.Sources = s.Job, true, slices.Clone(m.Vertices), nil
	next := flow.VertexID(0)
	for i := range m.Vertices {
		v := &m.Vertices[i]
		uids := v.UIDs
		v.UIDs, v.Subtasks, next = nil, slices.Clone(v.Subtasks), v.ID+1
		for _, uid := range uids {
			if o := s.formerly(uid); o != nil {
				v.UIDs = append(v.UIDs, o.uid)
			}
		}
		for k, t := range v.Subtasks {
			v.Subtasks[k] = checkpoint.SubtaskState{Index: t.Index, Attempt: t.Attempt, Records: t.Records, FailedRows: t.FailedRows}
		}
	}
	for _, source := range sources {
		if o := s.formerly(source.UID); o != nil {
			source.UID = o.uid
			m.Sources = append(m.Sources, source)
		}
	}
	for _, o := range s.operators {
		if o.was == "" {
			m.Vertices = append(m.Vertices, checkpoint.VertexState{
				ID: next, Name: o.uid, UIDs: []string{o.uid}, Parallelism: 1, MaxParallelism: o.groups, Watermark: flow.MinTime,
				Subtasks: []checkpoint.SubtaskState{{Attempt: 1}},
			})
			next++
		}
	}
	return &m
}

// formerly finds the operator that had this UID when s was opened. It is nil if that was dropped.
func (s *Savepoint) formerly(uid string) *operator {
	if i := slices.IndexFunc(s.operators, func(o *operator) bool { return o.was == uid }); i >= 0 {
		return s.operators[i]
	}
	return nil
}

// writeFile writes the state file of one subtask, if it has any state, and enters it in v. old is its former file, or nil.
func (s *Savepoint) writeFile(store checkpoint.Store, v *checkpoint.VertexState, subtask int, old *state.SnapshotFile) error {
	var snap state.Snapshot
	if old != nil {
		snap.Add(func(w *state.SnapshotWriter) error { return old.CopyTo(w, s.rename) })
	}
	for _, o := range s.operators {
		for _, st := range o.states {
			if st.filled == nil || !slices.Contains(v.UIDs, o.uid) {
				continue
			}
			snap.Add(func(w *state.SnapshotWriter) error {
				return st.filled.each(flow.Range(subtask, v.Parallelism, v.MaxParallelism), func(group int, section []byte) error {
					return w.Write(state.Section{Operator: o.uid, Name: st.name, Kind: state.Keyed, Format: st.filled.format, KeyGroup: group}, section)
				})
			})
		}
	}
	if snap.Empty() {
		return nil
	}
	t := &v.Subtasks[subtask]
	t.File = checkpoint.StateFile(flow.SubtaskID{Vertex: v.ID, Index: subtask}, t.Attempt)
	w, err := store.Create(t.File)
	if err != nil {
		return err
	}
	defer w.Abort()
	// The file is not compressed, so that programs built with earlier releases can restore it too.
	size, sum, err := snap.WriteFile(w)
	if err != nil {
		return err
	}
	t.Size, t.Sum, t.Private = size, checkpoint.Sum(sum), snap.Private()
	return w.Commit()
}

// rename gives an old section its current names. It returns false if the section was dropped or replaced.
func (s *Savepoint) rename(sec *state.Section) bool {
	if sec.Operator == "" {
		return true // of the file as a whole
	}
	o := s.formerly(sec.Operator)
	if o == nil {
		return false
	}
	sec.Operator = o.uid
	for _, st := range o.states {
		if st.stored != nil && st.stored.Name == sec.Name {
			sec.Name = st.name
			return true
		}
	}
	return sec.Kind == state.Task
}

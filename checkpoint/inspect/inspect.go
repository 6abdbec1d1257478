package inspect

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/schema"
)

// Checkpoint is a completed checkpoint or a savepoint.
type Checkpoint struct {
	*checkpoint.Manifest
	// Decode reads states that their operators describe; nil leaves them unread.
	Decode Decoder
	// Newest says that it was found as the newest checkpoint in the directory of a job.
	Newest bool
	store  checkpoint.Store
	at     string
}

// State is what one operator keeps under one name.
type State struct {
	Step     string `json:"step"` // of the job graph: chained operators share one
	Operator string `json:"operator"`
	Title    string `json:"title,omitempty"` // what people call the operator
	Name     string `json:"state"`
	// Format names types and layout.
	Format string `json:"format"`
	// Entries is how many there are: keys, or records and timers; less than 0 if only the program could tell.
	Entries int64 `json:"entries"`
	Bytes   int64 `json:"bytes"`
	// Estimated says that Entries and Bytes are projected from some of the key groups.
	Estimated bool `json:"estimated,omitempty"`

	vertex *checkpoint.VertexState
	kind   state.Kind
}

// Open finds the checkpoint in a directory of this machine: a savepoint, a checkpoint, or a job's directory, of which it is the newest.
func Open(path string) (*Checkpoint, error) {
	store, ref, err := checkpoint.OpenPath(path)
	if err != nil {
		return nil, err
	}
	return OpenIn(store, strings.TrimPrefix(strings.TrimPrefix(ref, "."), "/"), path)
}

// OpenIn is Open for directory at of a store; path is what people call it. The store is to have the job's directory, too, where incremental checkpoints
// have files.
func OpenIn(store checkpoint.Store, at, path string) (*Checkpoint, error) {
	m, err := checkpoint.LoadAt(store, at)
	if !errors.Is(err, checkpoint.ErrNotFound) {
		return &Checkpoint{Manifest: m, store: store, at: at}, err
	}
	ids, err := checkpoint.Latest(store, at)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("%s: %w: give the directory of a savepoint, a checkpoint or a job", path, checkpoint.ErrNoCheckpoint)
	}
	m, err = checkpoint.Load(store, at, ids[0])
	return &Checkpoint{Manifest: m, Newest: true, store: store, at: checkpoint.Directory(at, ids[0])}, err
}

// CheckNewest returns an error if the job has marked a later checkpoint as completed than the Newest that was found.
func (c *Checkpoint) CheckNewest() error {
	dir, _ := path.Split(c.at)
	marked, err := checkpoint.LastCompletion(c.store, strings.TrimSuffix(dir, "/"))
	if err == nil && marked.ID > c.ID {
		return fmt.Errorf("%v has completed, but its manifest is missing, and %v is the newest that can be read", marked.ID, c.ID)
	}
	return err
}

// Files calls visit with the snapshot of each subtask of v that has one.
func (c *Checkpoint) Files(v *checkpoint.VertexState, visit func(subtask int, f *state.SnapshotFile) error) error {
	for _, t := range v.Subtasks {
		if t.File == "" {
			continue
		}
		f, err := checkpoint.OpenState(c.store, checkpoint.Locate(c.at, t.File))
		if err != nil {
			return err
		}
		if err := errors.Join(visit(t.Index, f.SnapshotFile), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Names lists the states in the order of the job's steps, without Entries and Bytes. It reads only the indexes of the files.
func (c *Checkpoint) Names() (all []State, err error) {
	seen := map[[2]string]bool{}
	for i := 0; i < len(c.Vertices) && err == nil; i++ {
		v := &c.Vertices[i]
		err = c.Files(v, func(_ int, f *state.SnapshotFile) error {
			states, err := f.States()
			for _, s := range states {
				if id := [2]string{s.Operator, s.Name}; !seen[id] {
					seen[id] = true
					all = append(all, State{
						Step: v.Name, Operator: s.Operator, Title: v.Title(s.Operator), Name: s.Name, Format: s.Format, vertex: v, kind: s.Kind,
					})
				}
			}
			return err
		})
	}
	return all, err
}

// States is Names with the numbers of entries and bytes.
func (c *Checkpoint) States() ([]State, error) { return c.Estimate(math.MaxInt64) }

// Estimate is States that reads about so many bytes for a state that is stored as runs. It estimates the numbers of a larger one.
func (c *Checkpoint) Estimate(bytes int64) ([]State, error) {
	all, err := c.Names()
	for i := 0; i < len(all) && err == nil; i++ {
		if err = c.sample(&all[i], bytes); err == nil && !all[i].Estimated {
			err = c.measure(&all[i])
		}
	}
	for i := 0; i < len(c.Vertices) && err == nil; i++ {
		err = c.recountSkewed(&c.Vertices[i], all)
	}
	return all, err
}

// measure counts the entries and bytes of s. It reads the entries only where their number is not in front of them.
func (c *Checkpoint) measure(s *State) error {
	layout := schema.ParseLayout(s.Format)
	counted := s.kind != state.Broadcast // each subtask has a copy
	err := c.Files(s.vertex, func(_ int, f *state.SnapshotFile) error {
		if f.Builds(s.Operator, s.Name) {
			counted = false
			return f.Entries(s.Operator, s.Name, anyGroup, func(_ state.Section, body []byte, _ state.Hashes) error {
				s.Bytes += int64(len(body))
				return nil
			})
		}
		return f.Heads(s.Operator, s.Name, schema.HeadSize, func(size int64, head []byte) {
			n, ok := layout.Count(head)
			s.Bytes, s.Entries, counted = s.Bytes+size, s.Entries+n, counted && ok
		})
	})
	switch {
	case err != nil || counted:
		return err
	case !layout.Readable():
		s.Entries = -1
		return nil
	}
	s.Entries = 0
	return c.Entries(s, layout, nil, func(schema.Entry) error { s.Entries++; return nil })
}

// Find looks a state up. operator is a UID or a title, or a unique prefix of one. name may be empty if the operator has one state
// besides its timers. If there is no such state, the error is an ErrNoState.
func (c *Checkpoint) Find(operator, name string) (*State, error) {
	all, err := c.Names()
	if err != nil {
		return nil, err
	}
	s, err := find(all, operator, name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoState, err)
	}
	return s, nil
}

// ErrNoState is in the chain of errors about a name that finds no state, or several.
var ErrNoState = errors.New("state not found")

// find is the state that somebody means.
func find(all []State, operator, name string) (*State, error) {
	meant := matcher(all, operator)
	var found []*State
	var names []string
	for i := range all {
		s := &all[i]
		if !meant(*s) {
			continue
		}
		names = append(names, s.listed())
		if name == "" || Called(s.Name, name) {
			found = append(found, s)
		}
	}
	if name == "" && !slices.ContainsFunc(found, func(s *State) bool { return s.Operator != found[0].Operator }) {
		if main := slices.DeleteFunc(slices.Clone(found), (*State).auxiliary); len(main) == 1 {
			found = main
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(names) == 0:
		return nil, fmt.Errorf("no operator's name begins with %q: omit the name to list all stateful operators", operator)
	case len(found) == 0:
		return nil, fmt.Errorf("there is no state %q of operator %q: there are %s", name, operator, strings.Join(names, ", "))
	}
	return nil, fmt.Errorf("there are %s: give a longer prefix, or a UID and a state", strings.Join(names, ", "))
}

// matcher selects the states of the operators that a name means. UIDs come before titles, and whole names before prefixes.
func matcher(all []State, name string) func(State) bool {
	for _, matches := range []func(State) bool{
		func(s State) bool { return s.Operator == name },
		func(s State) bool { return strings.HasPrefix(s.Operator, name) },
		func(s State) bool { return s.Title == name },
	} {
		if slices.ContainsFunc(all, matches) {
			return matches
		}
	}
	return func(s State) bool { return strings.HasPrefix(s.Title, name) }
}

// listed names s in a list of candidates.
func (s *State) listed() string {
	if strings.HasPrefix(s.Operator, s.Title) {
		return s.Operator + " " + s.Name
	}
	return fmt.Sprintf("%s %s (%s)", s.Operator, s.Name, s.Title)
}

// auxiliary reports whether s is timers, or what the engine keeps about the other states of an operator. That includes
// the pages of a materialized table's change log and indexes.
func (s *State) auxiliary() bool {
	return strings.HasPrefix(s.Format, "timers") || strings.Contains(s.Format, ",pages1,") ||
		s.kind == state.Broadcast && !strings.Contains(s.Name, "/")
}

// Called reports whether name means the state that is stored under a name. The name that a function has declared is enough.
func Called(stored, name string) bool {
	_, declared, ok := strings.Cut(stored, "/")
	return stored == name || ok && declared == name
}

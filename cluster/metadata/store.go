package metadata

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// The first byte of a snapshot is snapshotFormat, or changingFormat while a change is open. Earlier releases refuse that, where
// they would otherwise drop the change.
const snapshotFormat, changingFormat = 1, 2

func (s *state) format() byte {
	if len(s.openChanges()) > 0 {
		return changingFormat
	}
	return snapshotFormat
}

var snapshots = codec.Msgpack[state]()

// Store is the replicated state on one node. Any goroutine may read it. It is behind the leader's: only there, and after
// leadership was announced, does it hold all that was committed.
type Store struct {
	// guards what is below
	mu      sync.Mutex
	state   state
	index   uint64
	changed chan struct{} // closed at the next change

	selections []*Selection
}

// NewStore makes an empty store.
func NewStore() *Store { return &Store{changed: make(chan struct{})} }

// Apply carries out an encoded command. It returns nil, or the error why it was refused.
func (s *Store) Apply(index uint64, command []byte) any {
	term, c, err := Decode(command)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.index = index
	if err == nil {
		err = s.state.do(term, c)
		s.reselect(c)
	}
	if err != nil {
		return err
	}
	s.tell()
	return nil
}

func (s *Store) tell() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// Snapshot gives the whole state: format, and MessagePack.
func (s *Store) Snapshot() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return snapshots.Append([]byte{s.state.format()}, &s.state)
}

// SnapshotFor is like Snapshot, for a new cluster that takes over this state. It does not continue open changes.
func (s *Store) SnapshotFor(clusterID string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.state
	st.ClusterID = clusterID
	st.abandonChanges()
	return snapshots.Append([]byte{st.format()}, &st)
}

// Restore replaces the whole state by a snapshot.
func (s *Store) Restore(b []byte) error {
	if len(b) == 0 {
		return fmt.Errorf("a snapshot of 0 bytes")
	}
	if b[0] != snapshotFormat && b[0] != changingFormat {
		return fmt.Errorf("a snapshot of format %d, this release reads up to %d: %w", b[0], changingFormat, cluster.ErrNewer)
	}
	var st state
	rest, err := snapshots.Read(b[1:], &st)
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("%d extra bytes after its end", len(rest))
	}
	if err == nil {
		err = st.check()
	}
	if err != nil {
		return fmt.Errorf("the snapshot is damaged: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = st
	s.reselect(nil)
	s.tell()
	return nil
}

// check holds what Apply relies on.
func (s *state) check() error {
	if slices.Contains(s.Changes, nil) {
		return fmt.Errorf("a change that is nil")
	}
	if len(s.Jobs) > MaxRunning+MaxEnded+len(s.changing()) || len(s.Settings) > MaxSettings {
		return fmt.Errorf("%d jobs and %d settings", len(s.Jobs), len(s.Settings))
	}
	seen := map[flow.JobID]bool{}
	for _, j := range s.Jobs {
		if j == nil {
			return fmt.Errorf("a job that is nil")
		}
		if err := j.check(); err != nil {
			return err
		}
		if seen[j.ID] {
			return fmt.Errorf("two jobs %s", j.ID)
		}
		seen[j.ID] = true
		if !slices.IsSortedFunc(j.Checkpoints, func(a, b Checkpoint) int { return cmp.Compare(a.ID, b.ID) }) {
			return fmt.Errorf("job %s: its checkpoints are out of order", j.ID)
		}
	}
	if len(s.Objects) > MaxObjects {
		return fmt.Errorf("%d objects of the catalog", len(s.Objects))
	}
	for _, sorted := range [][]Setting{s.Settings, s.Objects} {
		for i := 1; i < len(sorted); i++ {
			if sorted[i-1].Key >= sorted[i].Key {
				return fmt.Errorf("the settings or the catalog are out of order")
			}
		}
	}
	return nil
}

// Job is one job. The copy is the caller's.
func (s *Store) Job(id flow.JobID) (Job, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if j := s.state.job(id); j != nil {
		return j.clone(), true
	}
	return Job{}, false
}

// Jobs are all jobs, in the order they were added. The copies are the caller's.
func (s *Store) Jobs() []Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]Job, len(s.state.Jobs))
	for i, j := range s.state.Jobs {
		out[i] = j.clone()
	}
	return out
}

// JobsIf is Jobs for those that match. match must neither change nor keep its argument.
func (s *Store) JobsIf(match func(*Job) bool) []Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.jobsIf(match)
}

// ClusterID is the cluster's; empty as long as it has none.
func (s *Store) ClusterID() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.ClusterID
}

// Setting is the value of a setting of the cluster; empty when it is not set.
func (s *Store) Setting(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.state.Settings {
		if x.Key == key {
			return x.Value
		}
	}
	return ""
}

// Settings are all settings, by key.
func (s *Store) Settings() []Setting {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.state.Settings)
}

// Objects are those of the SQL catalog, by key.
func (s *Store) Objects() []Setting {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.state.Objects)
}

// Object is the text of one object of the SQL catalog; "" for none.
func (s *Store) Object(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.object(key)
}

// ObjectsUnder returns the object with a key, and those whose keys begin with it and a NUL; all for "".
func (s *Store) ObjectsUnder(key string) []Setting {
	if key == "" {
		return s.Objects()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	byKey := func(x Setting, key string) int { return cmp.Compare(x.Key, key) }
	from, _ := slices.BinarySearchFunc(s.state.Objects, key, byKey)
	to, _ := slices.BinarySearchFunc(s.state.Objects, key+"\x01", byKey)
	return slices.Clone(s.state.Objects[from:to])
}

// CheckRoom fails if c would make the catalog grow beyond maxCatalog, after which a snapshot might not fit its limit.
// The leader calls it before it proposes c, so concurrent changes may exceed the limit a little. Apply does not check,
// because it must accept the commands that earlier releases have committed.
func (s *Store) CheckRoom(c *PutObject) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := len(c.Key) + len(c.Text)
	for _, o := range s.state.Objects {
		if o.Key != c.Key {
			size += len(o.Key) + len(o.Value)
		} else if len(c.Text) <= len(o.Value) {
			return nil
		}
	}
	if size > maxCatalog && c.Text != "" {
		return fmt.Errorf("object %.80q: the catalog would have %d bytes, and the limit is %d: drop tables or views that are not needed",
			c.Key, size, maxCatalog)
	}
	return nil
}

// Term is the newest term that has written, and the node that led it, if it has said so.
func (s *Store) Term() (flow.Term, string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.Term, s.state.Leader
}

// Index is that of the last command that was applied.
func (s *Store) Index() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.index
}

// Changed is closed at the next change. Take it before reading what might change.
func (s *Store) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

// WaitEnded waits until a job has ended.
func (s *Store) WaitEnded(ctx context.Context, id flow.JobID) (Job, error) {
	for {
		changed := s.Changed()
		j, ok := s.Job(id)
		if !ok {
			return j, fmt.Errorf("job %.80s: %w", id, ErrNoJob)
		}
		if j.Ended != 0 {
			return j, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return j, context.Cause(ctx)
		}
	}
}

// Proposer replicates commands; consensus.Node is one.
type Proposer interface {
	Propose(ctx context.Context, command []byte) (any, error)
}

// Do proposes a command as the leader that was elected in term, and returns what became of it: nil when it was carried out.
func Do(ctx context.Context, p Proposer, term flow.Term, c Command) error {
	b, err := Encode(term, c)
	if err != nil {
		return err
	}
	result, err := p.Propose(ctx, b)
	if err != nil {
		return err
	}
	err, _ = result.(error)
	return err
}

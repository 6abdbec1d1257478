package metadata

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
)

var (
	// ErrFenced is wrapped by refusals of commands of an older term.
	ErrFenced = errors.New("a newer leader has taken over")
	// ErrExists is wrapped when a job's id is taken by another one.
	ErrExists = errors.New("it already exists")
	// ErrNoJob is wrapped when there is no such job.
	ErrNoJob = errors.New("there is no such job")
	// ErrChanged is wrapped when an object of the catalog is not what the command expects.
	ErrChanged = errors.New("it was changed concurrently")
	// ErrEnded is wrapped when a job has ended and what was asked for came too late.
	ErrEnded = errors.New("the job has ended")
)

// state is all that is replicated. It is exactly what a snapshot holds.
type state struct {
	// Term is the newest that a command had, Leader the node that led it.
	Term      flow.Term `msgpack:"Term"`
	Leader    string    `msgpack:"Leader"`
	ClusterID string    `msgpack:"ClusterID"`
	Settings  []Setting `msgpack:"Settings"`          // ascending by key
	Jobs      []*Job    `msgpack:"Jobs"`              // in the order they were added
	Objects   []Setting `msgpack:"Objects,omitempty"` // of the SQL catalog, ascending by key; their values are texts
	Changes   []*Change `msgpack:"Changes,omitempty"` // in the order in which they began
}

// object is the text of one; "" for none.
func (s *state) object(key string) string {
	i, found := slices.BinarySearchFunc(s.Objects, key, func(x Setting, key string) int { return cmp.Compare(x.Key, key) })
	if !found {
		return ""
	}
	return s.Objects[i].Value
}

func (s *state) job(id flow.JobID) *Job {
	for _, j := range s.Jobs {
		if j.ID == id {
			return j
		}
	}
	return nil
}

// unended is a job that may still change.
func (s *state) unended(id flow.JobID) (*Job, error) {
	j := s.job(id)
	if j == nil {
		return nil, fmt.Errorf("job %.80s: %w", id, ErrNoJob)
	}
	if j.Ended != 0 {
		return nil, fmt.Errorf("job %s: %w", id, ErrEnded)
	}
	return j, nil
}

func (s *state) do(term flow.Term, c Command) error {
	if term < s.Term {
		return fmt.Errorf("a command of term %d in term %d of node %s: %w", term, s.Term, s.Leader, ErrFenced)
	}
	if err := c.apply(s); err != nil {
		return err
	}
	if term > s.Term { // whoever leads it has not said so yet
		s.Term, s.Leader = term, ""
	}
	if l, ok := c.(*Lead); ok {
		s.Leader = l.NodeID
	}
	return nil
}

func (c *Lead) apply(s *state) error { return cluster.CheckID(c.NodeID) }

func (c *SetClusterID) apply(s *state) error {
	if err := cluster.CheckID(c.ID); err != nil {
		return err
	}
	if s.ClusterID != "" && s.ClusterID != c.ID {
		return fmt.Errorf("this cluster is %s and cannot become %s", s.ClusterID, c.ID)
	}
	s.ClusterID = c.ID
	return nil
}

func (c *PutSetting) apply(s *state) error {
	if c.Key == "" || len(c.Key) > maxName || len(c.Value) > maxPath {
		return fmt.Errorf("setting %.80q of %d bytes: a key has 1 to %d bytes, a value up to %d", c.Key, len(c.Value), maxName, maxPath)
	}
	i, found := slices.BinarySearchFunc(s.Settings, c.Key, func(x Setting, key string) int { return cmp.Compare(x.Key, key) })
	switch {
	case c.Value == "" && found:
		s.Settings = slices.Delete(s.Settings, i, i+1)
	case c.Value == "":
	case found:
		s.Settings[i].Value = c.Value
	case len(s.Settings) >= MaxSettings:
		return fmt.Errorf("setting %s: the limit of %d settings is reached", c.Key, MaxSettings)
	default:
		s.Settings = slices.Insert(s.Settings, i, Setting{c.Key, c.Value})
	}
	return nil
}

// apply accepts a large text only in place of another. Release 0.5 refuses all large texts, and must reach the same state from the same
// log. Only PutChange, which that release does not know, writes the first one.
func (c *PutObject) apply(s *state) error {
	if len(s.object(c.Key)) > maxObject {
		return c.applyUpTo(s, maxLargeObject)
	}
	return c.applyUpTo(s, maxObject)
}

// applyUpTo refuses a text of more than limit bytes.
func (c *PutObject) applyUpTo(s *state, limit int) error {
	if c.Key == "" || len(c.Key) > maxPath {
		return fmt.Errorf("object %.80q: a key has 1 to %d bytes", c.Key, maxPath)
	} else if len(c.Text) > limit {
		name := strings.ReplaceAll(strings.Replace(c.Key, "\x00", " ", 1), "\x00", ".")
		return fmt.Errorf("the definition of %.256s has %d bytes, and the limit is %d: divide it into several", name, len(c.Text), limit)
	}
	i, found := slices.BinarySearchFunc(s.Objects, c.Key, func(x Setting, key string) int { return cmp.Compare(x.Key, key) })
	old := ""
	if found {
		old = s.Objects[i].Value
	}
	switch {
	case old == c.Text: // as it is wanted: the command has come before (I3)
	case old != c.Old || s.isClaimed(c.Key):
		return fmt.Errorf("object %.80q: %w", c.Key, ErrChanged)
	case c.Text == "":
		s.Objects = slices.Delete(s.Objects, i, i+1)
	case found:
		s.Objects[i].Value = c.Text
	case len(s.Objects) >= MaxObjects:
		return fmt.Errorf("object %.80q: the limit of %d tables, views and databases is reached", c.Key, MaxObjects)
	default:
		s.Objects = slices.Insert(s.Objects, i, Setting{c.Key, c.Text})
	}
	return nil
}

func (c *AddJob) apply(s *state) error {
	if err := c.Job.check(); err != nil {
		return err
	}
	if j := s.job(c.Job.ID); j != nil {
		if j.Run == c.Job.Run {
			return nil
		}
		return fmt.Errorf("job %s: %w", c.Job.ID, ErrExists)
	}
	if c.Job.Ended != 0 {
		return fmt.Errorf("job %s: %w before it began", c.Job.ID, ErrEnded)
	}
	running, size := 0, c.Job.argBytes()
	for _, j := range s.Jobs {
		if j.Ended == 0 {
			running++
			size += j.argBytes()
		}
	}
	if size > maxAllArgs {
		return fmt.Errorf("job %s: the scripts and arguments of all running jobs would take %d bytes, and the limit is %d: cancel a "+
			"large one first", c.Job.ID, size, maxAllArgs)
	}
	if running >= MaxRunning {
		return fmt.Errorf("job %s: the limit of %d running jobs is reached: cancel one first", c.Job.ID, MaxRunning)
	}
	j := c.Job.clone()
	j.Reason = cut(j.Reason, maxReason)
	s.Jobs = append(s.Jobs, &j)
	return nil
}

func (c *StartJob) apply(s *state) error {
	j, err := s.unended(c.ID)
	if err == nil {
		j.Started = true
	}
	return err
}

func (c *SetState) apply(s *state) error {
	if len(c.State) > maxName || c.Ended < 0 {
		return fmt.Errorf("job %.80s: state %.80q, ended at %d", c.ID, c.State, c.Ended)
	}
	if j := s.job(c.ID); j != nil && j.Ended != 0 && j.State == c.State {
		return nil
	}
	j, err := s.unended(c.ID)
	if err != nil {
		return err
	}
	j.State, j.Reason, j.Ended = c.State, cut(c.Reason, maxReason), c.Ended
	if c.Ended != 0 {
		s.forgetOld()
	}
	return nil
}

// forgetOld removes the job that ended first while there are too many, or they are too large. Those of open changes stay.
func (s *state) forgetOld() {
	ended, size, changing := 0, 0, s.changing()
	var oldest *Job
	for _, j := range s.Jobs {
		if j.Ended != 0 && !slices.Contains(changing, j.ID) {
			ended++
			size += j.argBytes()
			if oldest == nil || j.Ended < oldest.Ended {
				oldest = j
			}
		}
	}
	if ended > MaxEnded || size > maxAllArgs {
		s.Jobs = slices.DeleteFunc(s.Jobs, func(j *Job) bool { return j == oldest })
		s.forgetOld()
	}
}

func (c *Raise) apply(s *state) error {
	j := s.job(c.ID)
	if j == nil {
		return fmt.Errorf("job %.80s: %w", c.ID, ErrNoJob)
	}
	j.Attempt = max(j.Attempt, c.Attempt)
	j.Restarts = max(j.Restarts, c.Restarts)
	j.Failed = max(j.Failed, c.Failed)
	return nil
}

func (c *Rescale) apply(s *state) error {
	j := s.job(c.ID)
	switch {
	case j == nil:
		return fmt.Errorf("job %.80s: %w", c.ID, ErrNoJob)
	case j.Ended != 0:
		return fmt.Errorf("job %s: %w", c.ID, ErrEnded)
	case c.Parallelism < 1 || len(c.Options) > maxOptions:
		return fmt.Errorf("job %s: parallelism %d with options of %d bytes: the parallelism must be positive, "+
			"and the options at most %d bytes", c.ID, c.Parallelism, len(c.Options), maxOptions)
	}
	j.Parallelism, j.Options = c.Parallelism, c.Options
	return nil
}

func (c *AddCheckpoint) apply(s *state) error {
	if len(c.Checkpoint.Path) > maxPath || c.Checkpoint.ID <= 0 {
		return fmt.Errorf("job %.80s: checkpoint %d with a path of %d bytes, the limit is %d", c.ID, c.Checkpoint.ID, len(c.Checkpoint.Path), maxPath)
	}
	j := s.job(c.ID)
	if j == nil {
		return fmt.Errorf("job %.80s: %w", c.ID, ErrNoJob)
	}
	i, found := slices.BinarySearchFunc(j.Checkpoints, c.Checkpoint.ID, func(x Checkpoint, id flow.CheckpointID) int { return cmp.Compare(x.ID, id) })
	switch {
	case found:
		return nil
	case j.Ended != 0:
		return fmt.Errorf("job %s: checkpoint %d: %w", c.ID, c.Checkpoint.ID, ErrEnded)
	case i < len(j.Checkpoints) || c.Checkpoint.ID <= j.newest():
		return nil // it was completed, and replaced by newer ones
	}
	j.Completed++
	j.Checkpoints = append(j.Checkpoints, c.Checkpoint)
	keep := min(max(c.Keep, 1), MaxCheckpoints)
	if drop := len(j.Checkpoints) - keep; drop > 0 {
		j.Checkpoints = slices.Delete(j.Checkpoints, 0, drop)
	}
	return nil
}

func (j *Job) newest() flow.CheckpointID {
	if n := len(j.Checkpoints); n > 0 {
		return j.Checkpoints[n-1].ID
	}
	return 0
}

func (c *AddSavepoint) apply(s *state) error {
	p := c.Savepoint
	if p.Path == "" || len(p.Path) > maxPath {
		return fmt.Errorf("job %.80s: a savepoint with a path of %d bytes: the path must have 1 to %d bytes", c.ID, len(p.Path), maxPath)
	}
	j := s.job(c.ID)
	if j != nil && slices.ContainsFunc(j.Savepoints, func(x Checkpoint) bool { return x.Path == p.Path }) {
		return nil
	}
	j, err := s.unended(c.ID)
	if err != nil {
		return err
	}
	j.Savepoints = append(j.Savepoints, p)
	if len(j.Savepoints) > MaxSavepoints {
		j.Savepoints = slices.Delete(j.Savepoints, 0, 1)
	}
	return nil
}

func (c *RemoveJob) apply(s *state) error {
	j := s.job(c.ID)
	if j == nil {
		return nil
	}
	if j.Ended == 0 {
		return fmt.Errorf("job %s is running: cancel it first", c.ID)
	}
	s.Jobs = slices.DeleteFunc(s.Jobs, func(x *Job) bool { return x == j })
	return nil
}

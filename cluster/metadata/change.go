package metadata

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file stores changes. A change replaces a job by its next version, as for an upgrade or a statement on
// materialized tables. The leader carries it out, and records its progress here, so that a later leader can continue
// it.
//
// Each step of a change is one PutChange command. It replaces the Change record, and may atomically add a job and write
// objects of the catalog. Steps are numbered, so a repeated or outdated step fails with ErrChanged. For example, a
// successful upgrade passes the phases stopping, verifying, finishing and done.
//
// A change is open until Ended is set. A claim is a name that an open change reserves, such as the catalog key of a
// table. No two open changes share a job or a claim.

// Limits of changes.
const (
	MaxEndedChanges = 200      // ended changes that are kept; the one that began first is dropped first
	maxReplaced     = 2        // entries in Change.Old
	maxAllPlans     = 24 << 20 // bytes of the plans of all open changes
)

// Change is the replacement of a job by its next version. docs/internals/changes.md has the design. While it is open, no other
// command changes the objects that it claims, and the records of its jobs are kept.
type Change struct {
	ID string `msgpack:"ID"`
	// Step is the number of the last PutChange that has written this record. The first is 1.
	Step  int         `msgpack:"Step"`
	Kind  ChangeKind  `msgpack:"Kind"`
	Phase ChangePhase `msgpack:"Phase"`
	// Bounded says that the new version computes a table from input that ends, and is final when it has finished.
	Bounded bool `msgpack:"Bounded"`
	// Mode says how the old version of an upgrade ends. NoRollback says that its new version is final as soon as it is recorded.
	Mode       UpgradeMode `msgpack:"Mode"`
	NoRollback bool        `msgpack:"NoRollback"`
	// NoCheckpoint says that the old version of a last-state upgrade is not asked for one more checkpoint.
	NoCheckpoint bool `msgpack:"NoCheckpoint"`
	// Subject names the job or the table. User is the user who has requested the change, and Request a digest of that
	// request.
	Subject string `msgpack:"Subject"`
	User    string `msgpack:"User"`
	Request string `msgpack:"Request"`
	// Origin is the first version of the job, and Version the number of the one that the change starts.
	Origin  flow.JobID `msgpack:"Origin"`
	Version int        `msgpack:"Version"`

	// Old are the jobs that end. Next resumes from the first of them, and is "" if no job takes their place.
	Old  []Replaced `msgpack:"Old"`
	Next flow.JobID `msgpack:"Next"`
	// Again is a second ID for the new version. If Next completes a checkpoint while it is being cancelled, its sinks may
	// have committed. The change then cannot be rolled back, and starts the new version again under this ID.
	Again flow.JobID `msgpack:"Again"`
	// Started lists the jobs that the change has added, in order.
	Started []flow.JobID `msgpack:"Started"`
	// Timeout is how long the new version of an upgrade may take until its first checkpoint.
	Timeout flow.Time `msgpack:"Timeout"`
	// Directory is where its old version writes the savepoint; "" for the configured one.
	Directory string `msgpack:"Directory"`
	// Slots is the number of task slots that are reserved for the change's jobs.
	Slots int `msgpack:"Slots"`
	// From is the savepoint or checkpoint between the versions, once that is known.
	From string `msgpack:"From"`

	// Reason says why the change is undone; "" if it is not.
	Reason   string    `msgpack:"Reason"`
	Warnings []string  `msgpack:"Warnings"`
	Began    flow.Time `msgpack:"Began"`
	Ended    flow.Time `msgpack:"Ended"` // 0 while it is open

	// The remaining fields are cleared when the change ends. Claims are the catalog keys and other names that it reserves.
	Claims []string `msgpack:"Claims"`
	// Initial is a savepoint from which the new version of an upgrade may start; "" for none.
	Initial string `msgpack:"Initial"`
	// Programs are the digests of the uploads that its versions need.
	Programs []string `msgpack:"Programs"`
	// Unused pairs the jobs whose checkpoints are to be deleted with the tables that they have kept.
	Unused []Setting `msgpack:"Unused"`
	// Plan is the new version, in a form that only the leader reads. Only the first step sets it.
	Plan string `msgpack:"Plan"`
}

// Replaced is a job that a change ends.
type Replaced struct {
	Job flow.JobID `msgpack:"Job"`
	// Restart is its id after a rollback; "" if it had ended before the change.
	Restart flow.JobID `msgpack:"Restart"`
}

// ChangeKind says how the old version ends, and when the new one is final.
type ChangeKind string

// The kinds of changes.
const (
	ChangeUpgrade ChangeKind = "upgrade" // ends as its Mode says; final at the new version's first checkpoint
	ChangeTables  ChangeKind = "tables"  // cancels; final when the catalog names the new version
	ChangeResume  ChangeKind = "resume"  // the old version has ended already; final at once
)

// UpgradeMode says which state an upgrade gives to the new version.
type UpgradeMode string

// The modes of upgrades.
const (
	FromSavepoint UpgradeMode = ""           // the old version stops with a savepoint
	LastState     UpgradeMode = "last-state" // it is cancelled, and the new version resumes from its last checkpoint
	Stateless     UpgradeMode = "stateless"  // it is cancelled, and the new version starts without state
)

// ChangePhase is how far a change is.
type ChangePhase string

// The phases of an open change, and then the outcomes.
const (
	PhaseStopping    ChangePhase = "stopping"     // the old version is ending
	PhaseVerifying   ChangePhase = "verifying"    // the new version has no checkpoint yet, or is Bounded and still runs
	PhaseRollingBack ChangePhase = "rolling-back" // the new version is ending, or the old one is about to start
	PhaseFinishing   ChangePhase = "finishing"    // the version that stays is taking its slots

	PhaseDone       ChangePhase = "done"
	PhaseRolledBack ChangePhase = "rolled-back" // all is as before
	PhaseFailed     ChangePhase = "failed"      // no version runs
)

// Jobs returns the IDs of the old and the new jobs, including those that a rollback or a second start would use.
func (c *Change) Jobs() []flow.JobID {
	ids := []flow.JobID{c.Next, c.Again}
	for _, o := range c.Old {
		ids = append(ids, o.Job, o.Restart)
	}
	return slices.DeleteFunc(ids, func(id flow.JobID) bool { return id == "" })
}

// Cancels reports whether the old jobs are cancelled, which also works if they are stuck. Otherwise they stop with a savepoint.
func (c *Change) Cancels() bool { return c.Kind == ChangeTables || c.Mode != FromSavepoint }

// Overlaps reports whether two changes have a job or a claim in common.
func (c *Change) Overlaps(other *Change) bool {
	return intersect(c.Jobs(), other.Jobs()) || intersect(c.Claims, other.Claims)
}

func intersect[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(x T) bool { return slices.Contains(b, x) })
}

func (c *Change) clone() Change {
	x := *c
	x.Old, x.Warnings, x.Unused = slices.Clone(c.Old), slices.Clone(c.Warnings), slices.Clone(c.Unused)
	x.Claims, x.Programs, x.Started = slices.Clone(c.Claims), slices.Clone(c.Programs), slices.Clone(c.Started)
	return x
}

// Digest returns the SHA-256 of a catalog object's text, in hex. It returns "" for an empty text, which means no
// object.
func Digest(text string) string {
	if text == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

func (s *state) change(id string) *Change {
	for _, c := range s.Changes {
		if c.ID == id {
			return c
		}
	}
	return nil
}

func (s *state) openChanges() (open []*Change) {
	for _, c := range s.Changes {
		if c.Ended == 0 {
			open = append(open, c)
		}
	}
	return open
}

// changing returns the ids of the jobs of all open changes.
func (s *state) changing() (ids []flow.JobID) {
	for _, c := range s.openChanges() {
		ids = append(ids, c.Jobs()...)
	}
	return ids
}

func (s *state) isClaimed(key string) bool {
	return slices.ContainsFunc(s.openChanges(), func(c *Change) bool { return slices.Contains(c.Claims, key) })
}

// admit checks the first step of a change. It fails if the change overlaps an open one, exceeds a limit, or was planned
// from catalog objects that have changed since (PutChange.Expect).
func (s *state) admit(c *PutChange) error {
	open, size := s.openChanges(), len(c.Change.Plan)
	for _, other := range open {
		if other.Overlaps(&c.Change) {
			return fmt.Errorf("change %s of %s is in progress: %w", other.ID, other.Subject, ErrChanged)
		}
		size += len(other.Plan)
	}
	if len(open) >= MaxRunning || size > maxAllPlans {
		return fmt.Errorf("%d changes with %d bytes would be in progress, and the limits are %d and %d: wait for one to end", len(open)+1,
			size, MaxRunning, maxAllPlans)
	}
	for _, o := range c.Expect {
		if Digest(s.object(o.Key)) != o.Value {
			return fmt.Errorf("object %.80q: %w", o.Key, ErrChanged)
		}
	}
	return nil
}

func (c *PutChange) apply(s *state) error {
	next, stored := c.Change.clone(), s.change(c.Change.ID)
	switch {
	case next.ID == "" || len(next.ID) > maxName || len(next.Old) > maxReplaced:
		return fmt.Errorf("change %.80q of %d jobs: an id has 1 to %d bytes, and the limit of jobs is %d", next.ID, len(next.Old), maxName,
			maxReplaced)
	case stored == nil && next.Step == 1:
		if err := s.admit(c); err != nil {
			return err
		}
	case stored == nil || stored.Ended != 0 || stored.Step+1 != next.Step:
		return fmt.Errorf("step %d of change %s: %w", next.Step, next.ID, ErrChanged)
	default:
		next.Plan = stored.Plan
	}
	objects, err := s.objectsAfter(c.Write)
	if err == nil && c.Add != nil {
		next.Started = append(next.Started, c.Add.ID)
		err = (&AddJob{*c.Add}).apply(s)
	}
	if err != nil {
		return err
	}
	s.Objects, next.Reason, next.Subject = objects, cut(next.Reason, maxReason), cut(next.Subject, maxName)
	if stored == nil {
		stored = new(Change)
		s.Changes = append(s.Changes, stored)
	}
	*stored = next
	if next.Ended != 0 {
		s.closeChange(stored)
	}
	return nil
}

// objectsAfter returns the catalog as it would be after some writes. It does not modify s.
func (s *state) objectsAfter(writes []Setting) ([]Setting, error) {
	draft := state{Objects: slices.Clone(s.Objects)}
	for _, o := range writes {
		put := PutObject{Key: o.Key, Old: draft.object(o.Key), Text: o.Value}
		if err := put.applyUpTo(&draft, maxLargeObject); err != nil {
			return nil, err
		}
	}
	return draft.Objects, nil
}

// closeChange releases the claims, programs and plan of a change that has ended. If more than MaxEndedChanges have
// ended, it drops the oldest of the others.
func (s *state) closeChange(c *Change) {
	c.Claims, c.Programs, c.Unused, c.Plan, c.Initial = nil, nil, nil, "", ""
	s.forgetOld()
	if len(s.Changes)-len(s.openChanges()) > MaxEndedChanges {
		i := slices.IndexFunc(s.Changes, func(other *Change) bool { return other.Ended != 0 && other != c })
		s.Changes = slices.Delete(s.Changes, i, i+1)
	}
}

// Outdated returns the Reason for a change that was open when the metadata was copied. The original cluster may have continued the change
// since, so continuing it from the copy could repeat output.
func (c *Change) Outdated() string {
	return fmt.Sprintf("the metadata is from a copy that was taken during this change, which may have gone on since: if no version runs, "+
		"resume the job from the newest checkpoint that node checkpoints lists for it, which may be of one of the jobs %v", c.Jobs())
}

// abandonChanges ends the open changes in a shallow copy of a state, and leaves the original as it is.
func (s *state) abandonChanges() {
	s.Jobs, s.Changes = slices.Clone(s.Jobs), slices.Clone(s.Changes)
	for i, c := range s.Changes {
		s.Changes[i] = new(c.clone())
	}
	for _, c := range s.openChanges() {
		c.Step, c.Phase, c.Reason, c.From, c.Ended = c.Step+1, PhaseFailed, c.Outdated(), "", max(c.Began, 1)
		s.closeChange(c)
	}
}

// Change returns a copy of the change with this ID, and reports whether there is one.
func (s *Store) Change(id string) (Change, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.state.change(id)
	if c == nil {
		return Change{}, false
	}
	return c.clone(), true
}

// Changes returns copies of all changes, in the order in which they began.
func (s *Store) Changes() []Change {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cloneChanges(s.state.Changes)
}

// OpenChanges is Changes without those that have ended.
func (s *Store) OpenChanges() []Change {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cloneChanges(s.state.openChanges())
}

// ChangeOf finds the open change that a job is a part of.
func (s *Store) ChangeOf(job flow.JobID) (Change, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.state.openChanges() {
		if slices.Contains(c.Jobs(), job) {
			return c.clone(), true
		}
	}
	return Change{}, false
}

// IsComputed reports whether an open change is computing the table with this key from bounded input.
func (s *Store) IsComputed(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.state.openChanges(), func(c *Change) bool { return c.Bounded && slices.Contains(c.Claims, key) })
}

func cloneChanges(all []*Change) (copies []Change) {
	for _, c := range all {
		copies = append(copies, c.clone())
	}
	return copies
}

// CheckWrites fails if the catalog could not take some writes. See CheckRoom.
func (s *Store) CheckWrites(writes []Setting) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	after, err := s.state.objectsAfter(writes)
	size := sizeOf(after)
	if size > maxCatalog && size > sizeOf(s.state.Objects) {
		return fmt.Errorf("the catalog would have %d bytes, and the limit is %d: drop tables or views that are not needed", size, maxCatalog)
	}
	return err
}

func sizeOf(objects []Setting) (size int) {
	for _, o := range objects {
		size += len(o.Key) + len(o.Value)
	}
	return size
}

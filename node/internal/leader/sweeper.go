package leader

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

// An executable that nobody wants to keep goes with the last job that needs it. The leader sees to that: when such a
// job ends, and now and then for what was left behind by uploads that broke off and by leaders that ended. It only ever
// releases claims (see programs.Claim) that it knows to be over, so what another cluster or an unknown job needs stays.

const (
	// sweepEvery is how often the store is looked through.
	sweepEvery = 10 * time.Minute
	// OrphanTime is how long an upload may rest, or an executable may wait for its job.
	OrphanTime = time.Hour
	// freeAgain is after how long an executable is looked at again that this node still uses.
	freeAgain = 2 * host.IdleProgram
	// lookAtJobs is the shortest time between two passes over the records of the jobs.
	lookAtJobs = time.Second
)

// Sweeper looks after this cluster's files in the store, other than the checkpoints of running jobs: programs, the
// marks of members, the names and ends of jobs, and checkpoints whose deletion had to wait.
type Sweeper struct {
	*proc.Scope
	meta   *Metadata
	owners *Owners
	host   *host.Host
	store  checkpoint.Store
}

// NewSweeper returns a Sweeper. Until its Service runs, it releases only the programs of jobs that end.
func NewSweeper(owners *Owners, h *host.Host) *Sweeper {
	return &Sweeper{Scope: owners.Scope, meta: owners.meta, owners: owners, host: h, store: owners.storage.Store}
}

// Sightings are what one incarnation of the service remembers. Losing them only delays deletions.
type Sightings struct {
	orphans  map[string]flow.Time // since when nobody has wanted an executable
	ended    map[flow.JobID]bool  // the jobs that were seen to have ended since the last sweep
	labelled map[flow.JobID]bool
	marked   map[flow.JobID]bool // whose end is marked in the store, or need not be
}

// NewSightings returns empty Sightings.
func NewSightings() *Sightings {
	return &Sightings{orphans: map[string]flow.Time{}, ended: map[flow.JobID]bool{}}
}

// Service follows the records of the jobs, and sweeps the store every sweepEvery.
func (s *Sweeper) Service() actors.Service {
	return actors.Service{Name: "store-sweeper", Every: lookAtJobs, Start: func(func(func())) func() {
		seen, index, swept := NewSightings(), uint64(0), time.Now()
		return func() {
			if time.Since(swept) >= sweepEvery {
				s.Sweep(seen, s.Clock.Now())
				index, swept = 0, time.Now()
			}
			if now := s.meta.Records.Index(); now != index {
				index = now
				s.noteJobs(seen)
			}
		}
	}}
}

func (s *Sweeper) noteJobs(seen *Sightings) {
	jobs := s.meta.Records.Jobs()
	for _, j := range jobs {
		if j.Ended != 0 && !IsLost(j) {
			seen.ended[j.ID] = true
		}
	}
	if s.meta.Term() != 0 {
		seen.labelled = s.labelJobs(jobs, seen.labelled)
		seen.marked = s.markEnds(jobs, seen.marked)
	}
}

// markEnds marks the ends that the journal may have missed. It returns the new marked.
func (s *Sweeper) markEnds(jobs []metadata.Job, marked map[flow.JobID]bool) map[flow.JobID]bool {
	next := map[flow.JobID]bool{}
	var failed error
	for _, j := range jobs {
		if j.Ended == 0 || IsLost(j) {
			continue
		}
		if !marked[j.ID] && failed == nil && s.Ctx.Err() == nil {
			failed = s.owners.markEnded(j) // the next pass tries again
			next[j.ID] = failed == nil
		} else {
			next[j.ID] = marked[j.ID]
		}
	}
	return next
}

// Sweep releases what this cluster has not wanted for OrphanTime.
func (s *Sweeper) Sweep(seen *Sightings, now flow.Time) {
	defer clear(seen.ended)
	if s.meta.Term() == 0 {
		clear(seen.orphans)
		return
	}
	s.sweepMarks(now)
	s.owners.RemoveDiscarded(s.Ctx)
	found, _ := s.host.Library.All() // after an error there is nothing to do
	maps.DeleteFunc(seen.orphans, func(digest string, _ flow.Time) bool { _, there := found[digest]; return !there })
	needed, err := s.needed(neededBy)
	if err != nil {
		s.Log.Warn("cannot tell which programs are still in use, so none is deleted", "error", err)
		return
	}
	for _, digest := range slices.Sorted(maps.Keys(found)) {
		e, err := s.host.Library.Get(digest)
		if err != nil && !errors.Is(err, programs.ErrNotFound) {
			continue // it may be one to keep
		}
		_, used := needed[digest]
		if _, orphan := seen.orphans[digest]; !orphan || e.Keep || used || s.host.Copies.InUse(digest) {
			seen.orphans[digest] = now
		}
		s.release(digest, now-seen.orphans[digest] < flow.Duration(OrphanTime), seen.ended)
	}
}

// sweepMarks removes the marks of members that died long ago. A mark with an unknown name may be another cluster's.
func (s *Sweeper) sweepMarks(now flow.Time) {
	for _, n := range s.meta.peers.Lost() {
		if now-n.Since >= flow.Duration(OrphanTime) {
			_ = s.store.Delete(path.Join(MembersDir, n.Name)) // the next sweep tries again
		}
	}
}

// needed returns the executables that backups and the jobs that match need, on nodes of any platform, each with the reason.
func (s *Sweeper) needed(match func(*metadata.Job) bool) (map[string]Use, error) {
	uses, err := s.owners.programs(match)
	if err != nil {
		return nil, err
	}
	all, asked := map[string]Use{}, map[string]bool{}
	for _, u := range uses {
		program := path.Base(u.Place)
		if u.Place != programs.Dir(program) || asked[program] {
			continue
		}
		asked[program] = true
		digests, err := s.host.Executables(program)
		if err != nil {
			return nil, err
		}
		for _, digest := range digests {
			all[digest] = cmp.Or(all[digest], u)
		}
	}
	return all, nil
}

// DeleteProgram removes an executable. The error is a Use if a running job or a backup needs it.
func (s *Sweeper) DeleteProgram(digest string) error {
	owners := func() (Uses, error) {
		needed, err := s.needed(unended)
		if u, used := needed[digest]; used {
			return Uses{{programs.Dir(digest), u.Why}}, nil
		}
		return nil, err
	}
	return s.owners.unlessNeeded(programs.Dir(digest), owners, func() error {
		if err := s.CheckForeignClaims(digest); err != nil {
			return err
		}
		return s.host.Library.Delete(digest)
	})
}

// FreeProgram removes an executable after the end of a job, if nobody else needs it.
func (s *Sweeper) FreeProgram(digest string) {
	if !s.host.Removing.TryLock() { // waiting for one slow submission would hold up all others
		time.AfterFunc(freeAgain, func() { s.FreeProgram(digest) })
		return
	}
	defer s.host.Removing.Unlock()
	s.freeLocked(digest)
}

func (s *Sweeper) freeLocked(digest string) {
	e, err := s.host.Library.Get(digest)
	if err != nil || s.Ctx.Err() != nil || s.meta.Term() == 0 {
		return
	}
	needed, err := s.needed(neededBy)
	if err != nil { // the next sweep tries again, and reports it
		return
	}
	_, used := needed[digest]
	wanted := e.Keep || used
	if !wanted && s.host.Copies.InUse(digest) { // by the processes of the job that has ended, or one that is being submitted
		time.AfterFunc(freeAgain, func() { s.FreeProgram(digest) })
		return
	}
	s.release(digest, wanted, nil)
	for _, other := range e.Others {
		s.freeLocked(other)
	}
}

// release gives up the claims of jobs that are over, and unless the executable is wanted, that of this cluster.
// ended has jobs that the metadata may have dropped since they ended.
func (s *Sweeper) release(digest string, wanted bool, ended map[flow.JobID]bool) {
	own := programs.UploadedBy(s.ClusterID())
	over := func(c programs.Claim) bool {
		id, ofJob := c.Job()
		if !ofJob {
			return c == own && !wanted
		}
		j, known := s.meta.Records.Job(flow.JobID(id))
		return known && !IsLost(j) && !neededBy(&j) || !known && ended[flow.JobID(id)]
	}
	claims, err := s.host.Library.Claims(digest)
	if err == nil && slices.ContainsFunc(claims, over) {
		if wanted { // so that the claim of a job is not the last
			err = s.host.Library.Claim(digest, own)
		}
		if err == nil {
			err = s.host.Library.Release(digest, over)
		}
	}
	if err != nil {
		s.Log.Warn("cannot delete an unused program from the store", "digest", digest, "error", err)
	}
}

// ClaimPrograms notes in the store which executables and files a new job needs.
func (s *Sweeper) ClaimPrograms(j metadata.Job) error {
	digests := OptionsOf(j).Files
	if j.Program != "" {
		e, err := s.host.Library.Get(j.Program)
		if err != nil {
			return fmt.Errorf("%w: %w", host.ErrFetch, err)
		}
		digests = append(append(digests, j.Program), e.Others...)
	}
	for _, digest := range digests {
		if err := s.host.Library.Claim(digest, programs.UsedBy(string(j.ID))); err != nil {
			return fmt.Errorf("%w: the checkpoint store cannot be written: %w", host.ErrFetch, err)
		}
	}
	return nil
}

// CheckForeignClaims refuses the deletion of an executable that a job outside this cluster's metadata has claimed.
func (s *Sweeper) CheckForeignClaims(digest string) error {
	claims, err := s.host.Library.Claims(digest)
	for _, c := range claims {
		id, ofJob := c.Job()
		if j, known := s.meta.Records.Job(flow.JobID(id)); ofJob && (!known || IsLost(j)) {
			return web.Conflictf("job %s has claimed this program, and may run on another cluster with the same checkpoint store: "+
				"if it does not, delete %s from the store first", id, c.File(digest))
		}
	}
	return err
}

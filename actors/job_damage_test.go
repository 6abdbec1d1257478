package actors

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

var badAnswers = map[string]checkpoint.Fault{
	"flipped":   {Alter: func(b []byte) []byte { b[len(b)-20] ^= 4; return b }},
	"truncated": {Alter: func(b []byte) []byte { return b[:len(b)/2] }},
	"missing":   {Err: checkpoint.ErrNotFound},
}

// spoil gives so many openings of the first file that is opened with this prefix and suffix a fault. It returns that file's name.
func (c *crashed) spoil(prefix, suffix string, fault checkpoint.Fault, times int) *string {
	name := new(string)
	c.faults = func(op checkpoint.Op) checkpoint.Fault {
		if *name == "" && op.Kind == checkpoint.OpOpen && strings.HasPrefix(op.Name, prefix) && strings.HasSuffix(op.Name, suffix) {
			*name = op.Name
		}
		if op.Kind != checkpoint.OpOpen || op.Name != *name || times == 0 {
			return checkpoint.Fault{}
		}
		times--
		return fault
	}
	return name
}

const always = -1

func TestBadReadsKeepTheOutputExact(t *testing.T) {
	for how, fault := range badAnswers {
		for _, file := range []string{"manifest.json", ".state"} {
			for _, fromBackup := range []bool{false, true} {
				c := newCrashed(t, 2)
				name, record := c.spoil("job/chk-3/", file, fault, checkpoint.DamageReads-1), c.newest()
				if fromBackup {
					record = c.records[2]
				}
				c.restart(6, record)
				c.finish()
				if f := c.env.Jobs.Status(testJob).Fallback; *name == "" || f.Cause != "" {
					t.Errorf("%s %s: the file is %q, and the fallback %q", how, file, *name, f.Cause)
				}
			}
		}
	}
}

func TestFallbackIsRecordedBeforeTheJobRuns(t *testing.T) {
	for _, file := range []string{"manifest.json", ".state"} {
		c := newCrashed(t, 2)
		name, cause := c.spoil("job/chk-3/", file, badAnswers["truncated"], always), ""
		c.ledger.save = func(s Status) error {
			if cause = s.Fallback.Cause; cause == "" && s.State == scheduler.Running {
				t.Errorf("%s: the job runs, and no fallback is recorded", file)
			}
			return nil
		}
		c.restart(6, c.newest())
		c.advance(time.Minute, func() bool { return len(c.records) > 5 })
		if !strings.Contains(cause, *name) || !strings.Contains(cause, "going back to chk-2: output that chk-3 had committed may be") {
			t.Errorf("%s: the cause is %q", file, cause)
		}
		if slices.Contains(c.stored(), 3) {
			t.Errorf("%s: the damaged checkpoint stays: %v", file, c.stored())
		}
	}
}

// The previous leader died before it had deleted its oldest checkpoint. The next one deletes it, and must not go back to it later.
func TestNoFallbackToADeletedCheckpoint(t *testing.T) {
	c := newCrashed(t, 3)
	record := c.newest()
	record.Spec.Checkpointing.Retained, record.Spec.Checkpointing.Interval = 1, flow.Duration(time.Hour)
	c.restart(6, record)
	c.advance(time.Minute, func() bool { return len(c.stored()) == 1 })
	name := c.spoil("job/chk-3/", ".state", badAnswers["truncated"], always)
	c.env.System.Root.Send(Ref{here, c.alive("again/" + taskManagerPrefix + "0/slot/job.0/")[0]}.pid(), Inject{Reason: "a restart"})
	c.advance(time.Minute, nil)
	c.mustBe(scheduler.Failed, *name, "there is no older checkpoint")
}

func TestAJobThatHasEndedIsNotResumedFromABackup(t *testing.T) {
	for submitted, state := range map[flow.Time]scheduler.State{7: scheduler.Cancelled, 8: scheduler.Finished} {
		c := newCrashed(t, 2)
		if err := checkpoint.MarkEnded(c.env.Store, "job", 7, scheduler.Cancelled.String()); err != nil {
			t.Fatal(err)
		}
		record, committed := c.records[1], len(c.sink.Committed())
		record.Spec.Submitted = submitted // 8 is a later job with the same id
		c.restart(6, record)
		c.advance(10*time.Minute, func() bool { return c.env.Jobs.Status(testJob).State.Terminal() })
		c.mustBe(state, "")
		if state == scheduler.Cancelled && (len(c.sink.Committed()) != committed || len(c.stored()) != 2) {
			t.Errorf("%d more records are committed, and the store has %v", len(c.sink.Committed())-committed, c.stored())
		}
	}
}

func TestRefusedDeletionsAreReported(t *testing.T) {
	c := newCrashed(t, 1)
	c.faults = func(op checkpoint.Op) (f checkpoint.Fault) {
		if op.Kind == checkpoint.OpDelete {
			f.Err = errors.New("AccessDenied")
		}
		return f
	}
	c.restart(6, c.newest())
	undeleted := func() Undeleted { return c.env.Jobs.Checkpoints(testJob).Undeleted }
	c.advance(time.Minute, func() bool { return len(undeleted().IDs) > 0 })
	if u := undeleted(); !slices.Contains(u.IDs, 3) || !strings.Contains(u.Cause, "AccessDenied") {
		t.Errorf("undeleted: %+v", u)
	}
	if n := strings.Count(c.logged.String(), "cannot be deleted"); n != 1 {
		t.Errorf("%d warnings:\n%s", n, c.logged.String())
	}
}

// guardingLedger is a Journal of a cluster in which another job needs one directory.
type guardingLedger struct {
	*ledger
	needed string
}

func (g guardingLedger) DeleteUnused(place string, remove func() error) error {
	if place == g.needed {
		return checkpoint.ErrInUse
	}
	return remove()
}

func TestRetentionKeepsWhatAnotherJobNeeds(t *testing.T) {
	c := newCrashed(t, 1)
	c.env.Journal = guardingLedger{c.ledger, "job/chk-3"}
	c.restart(6, c.newest())
	c.finish()
	if u := c.env.Jobs.Checkpoints(testJob).Undeleted; !slices.Equal(c.stored(), []flow.CheckpointID{3}) || len(u.IDs) > 0 {
		t.Errorf("the store has %v; undeleted: %+v", c.stored(), u)
	}
}

// The record of a backup names chk-2, and only the mark in the store tells of chk-3.
func TestARestoredJobWaitsForACheckpointThatWasDeleted(t *testing.T) {
	for submitted, waits := range map[flow.Time]bool{7: true, 6: false} { // 6 is an earlier job with the same id
		c := newCrashed(t, 2)
		if err := checkpoint.MarkCompleted(c.env.Store, "job", checkpoint.Completion{Submitted: submitted, ID: 3}); err != nil {
			t.Fatal(err)
		}
		back, record, committed := c.hide("job/chk-3"), c.records[2], len(c.sink.Committed())
		record.Spec.Submitted = 7
		c.restart(6, record)
		if !waits {
			c.advance(time.Minute, func() bool { return c.env.Jobs.Status(testJob).State == scheduler.Running })
			c.mustBe(scheduler.Running, "")
			continue
		}
		c.advance(time.Minute, nil)
		c.mustBe(scheduler.Restarting, "waiting for checkpoint chk-3", "job/chk-2, which may duplicate output")
		if n := len(c.sink.Committed()); n != committed {
			t.Errorf("%d records were committed without the checkpoint", n-committed)
		}
		back()
		c.finish()
	}
}

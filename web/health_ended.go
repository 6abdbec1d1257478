package web

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

// This file judges the jobs that have ended, and the changes that end them.

const (
	// slowChange is for how many milliseconds a change is open before that is reported. Usual ones take a few seconds.
	slowChange = flow.Time(30_000)
	// rolledBackLately is for how many milliseconds a rollback is reported. Its client may not have waited for it.
	rolledBackLately = flow.Time(3600_000)
)

// judgeEnded adds the causes of a job that has ended, and returns the answer for one without any.
func (f *Facts) judgeEnded(j *JobFacts, h *Condition) Finding {
	h.Status, h.Lag = StatusEnded, UnknownLag
	answer := Finding{Kind: calm, Text: fmt.Sprintf("This job ran for %s and is %s.", spanText(int64(j.Ended-j.Started)), stateWords(j.State))}
	if j.State == "FAILED" {
		answer = Finding{Kind: failed, Text: "This job has failed: " + errorLine(j.Reason), Since: j.Ended, Page: "failures"}
	}
	next, c := f.successor(j), f.lastChange(j)
	restart := "start it again"
	if j.Checks.Completed != nil || j.Checkpointed != 0 {
		restart = fmt.Sprintf("resume it with weir resume %s --from-savepoint %[1]s", j.ID)
	}
	advice := fmt.Sprintf("Remove the cause and %s, or dismiss the failure with weir cancel %s.", restart, j.ID)
	switch {
	case next != nil:
		answer.More = fmt.Sprintf("Job %s has replaced it.", next.ID)
	case j.Change != "":
		h.add(changeStuck, stuckChange(c, f.Now))
	case isTableJob(j.Job): // it matters only while a table depends on it
		if t := f.failedTables[j.ID]; len(t) > 0 {
			answer.More = "Remove the cause, and run " + t[0].resumeStatement() + "."
			h.add(tableFailed, &answer)
		}
	case j.Dismissed:
	case j.State == "FAILED":
		answer.More = advice
		h.add(jobFailed, &answer)
	case c.Phase == ChangeFailed && (j.State != "CANCELLED" || c.Job != ""): // cancelling the old version is the way to end a change
		h.add(changeFailed, &Finding{Kind: failed, Since: c.Ended, More: advice,
			Text: fmt.Sprintf("This job is down because its %s has failed: %s", c.noun(), errorLine(c.Reason))})
	}
	if len(h.Causes) > 0 {
		h.Lag = int64(max(0, f.Now-j.restartPoint()))
	}
	if s := j.Slot; s != nil {
		h.add(slotRetainsLog, &Finding{Kind: failed, Since: j.Ended,
			Text: fmt.Sprintf("This job has ended, and its replication slot %s retains %s of log.", s.Name, units.Size(s.Bytes)),
			More: "That grows until the job is resumed or the slot is dropped."})
	}
	return answer
}

// successor returns the newest job that has taken the place of one that has ended, or nil. A namesake that ran beside it has not.
func (f *Facts) successor(j *JobFacts) *JobFacts {
	for _, next := range f.Jobs {
		switch {
		case next == j || next.Started <= j.Started:
		case next.Origin == cmp.Or(j.Origin, j.ID), next.RestoredFrom == j.ID && next.Started >= j.Ended,
			next.Name == j.Name && next.Owner == j.Owner && next.Parameters == j.Parameters && next.Started >= j.Ended:
			return next
		}
	}
	return nil
}

// lastChange returns the newest change of which a job is the latest version, or the zero Change.
func (f *Facts) lastChange(j *JobFacts) *Change {
	for i := range f.Changes {
		if c := &f.Changes[i]; cmp.Or(c.Job, c.Old) == j.ID {
			return c
		}
	}
	return &Change{}
}

func (c *Change) noun() string {
	if c.Kind == "upgrade" {
		return c.Kind
	}
	return "change"
}

func stuckChange(c *Change, now flow.Time) *Finding {
	computes := c.Kind == "tables" && c.Phase == "verifying" && c.WaitsFor == "" // a bounded table may take hours
	if c.ID == "" || c.Ended != 0 || computes || now-c.Began < slowChange {
		return nil
	}
	awaited := map[string]string{
		"stopping": "the old version has not stopped.", "verifying": "the new version has completed no checkpoint.",
		"rolling-back": "the old version has not started again.", "finishing": "the new version has not got its slots.",
	}[c.Phase]
	return &Finding{Kind: failed, Since: c.Began, More: "See weir changes " + cmp.Or(c.Job, c.Old) + ".",
		Text: fmt.Sprintf("This job has waited %s for its %s: %s", spanText(int64(now-c.Began)), c.noun(),
			cmp.Or(errorLine(c.WaitsFor), awaited))}
}

// ChangeCancelled begins the Change.Reason of a rollback that a user has asked for.
const ChangeCancelled = "the change was cancelled"

// rolledBack reports an upgrade that was undone. A statement on tables that was undone is only an error of its session.
func rolledBack(c *Change, now flow.Time) *Finding {
	if c.Kind == "tables" || c.Phase != ChangeRolledBack || now-c.Ended >= rolledBackLately || strings.HasPrefix(c.Reason, ChangeCancelled) {
		return nil
	}
	return &Finding{Kind: failed, Since: c.Ended, More: "Correct the new version, and submit it again.",
		Text: "This job runs its old version, because its upgrade was rolled back: " + errorLine(c.Reason)}
}

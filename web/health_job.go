package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

// This file judges one job. The order in which it adds causes is their rank: a cause comes before its symptoms.
//
// A finding is a sentence for the user, and a cause is its kind of problem (health_causes.go). Each check returns a finding or nil.
// Condition.add ignores nil, so judgeLive reads as a list of checks. The answer is the headline of the diagnosis: normally the first
// finding, or else a description of what the job is doing.

// failingTime is within how many milliseconds two failures make a job a failing one, though it runs between them.
const failingTime = flow.Time(2 * 60 * 1000)

// A job has recovered when it has run for so many milliseconds: with a completed checkpoint, and without one.
const settleTime, recoveredAfter = flow.Time(1500), flow.Time(30_000)

// transitionTime is for how many milliseconds a job may be in another state than RUNNING, as in a rescale, before that is a problem.
const transitionTime = flow.Time(10_000)

// fellBackLately is for how many milliseconds a fallback to an older checkpoint is a problem.
const fellBackLately = flow.Time(24 * 3600 * 1000)

// Diagnosis is a job with what there is to say about it.
type Diagnosis struct {
	Now flow.Time `json:"now"`
	Job *Job      `json:"job"`
	// Answer is the one sentence, Holds what holds the job back, nil for nothing.
	Answer Finding  `json:"answer"`
	Holds  *Finding `json:"holds,omitempty"`
	Waits  []Wait   `json:"waits"`
	// DeadEnds are operators that receive records and emit none. Outputs say when what the sinks have written becomes visible.
	DeadEnds []Finding `json:"dead-ends,omitempty"`
	Outputs  []Finding `json:"outputs,omitempty"` // when what the sinks have written becomes visible
	// CostlyKeys name the keys for which a recent change has read many rows, the costliest first.
	CostlyKeys []Finding `json:"costly-keys,omitempty"`
	// Faults are those of what the job depends on: checkpoints that fail or are overdue, full disks, and silent sources.
	Faults []Finding `json:"faults,omitempty"`
	Health Condition `json:"health"`
	// Tables are the materialized tables of the job, with those that it continues without.
	Tables []TableHealth `json:"tables,omitempty"`

	inactive bool // its sources are silent, and no vertex is occupied
}

// Diagnose judges a job by its own description alone, without facts about its checkpoints, its tables or the cluster.
func Diagnose(j *Job, now flow.Time) *Diagnosis {
	return (&Facts{Now: now}).diagnose(&JobFacts{Job: j})
}

// diagnose words its findings with the titles of operators. The job in the result keeps their names.
func (f *Facts) diagnose(j *JobFacts) *Diagnosis {
	titled := *j
	titled.Job = j.Titled()
	d := f.diagnoseTitled(&titled)
	d.Job, d.inactive = j.Job, isSilent(j.Job, f.Now) && !isWorking(j.Job)
	return d
}

func (f *Facts) diagnoseTitled(j *JobFacts) *Diagnosis {
	d := &Diagnosis{Now: f.Now, Job: j.Job, Waits: eventTimeWaits(j.Job, f.Now)}
	h := &d.Health
	if j.State.Terminal() {
		d.Answer = f.judgeEnded(j, h)
	} else {
		d.Answer = f.judgeLive(j, d)
	}
	if old := fallbackFault(j.Job); old != nil && f.Now-old.Since >= fellBackLately {
		d.Faults = append(d.Faults, *old)
	} else {
		h.add(outputDuplicated, old)
	}
	h.add(deletesRefused, deletionFault(&j.Checks))
	// A failure that was dealt with still explains its job better than what the job has left behind.
	if len(h.Causes) > 0 && (j.State != "FAILED" || h.Status != StatusEnded) {
		d.Answer = h.Causes[0]
	}
	d.Faults = append(slices.DeleteFunc(slices.Clone(h.Causes), func(c Finding) bool {
		return c.Kind != failed || c.is(jobFailed, tableFailed, restartLoop, noSlots, notRunning)
	}), d.Faults...)
	if d.failedRepeatedly() && d.recovered() && h.Status != StatusStalled {
		d.tellOfRecovery()
	}
	return d
}

// judgeLive adds the causes of a job that has not ended, and returns the answer for one without any.
func (f *Facts) judgeLive(j *JobFacts, d *Diagnosis) Finding {
	h, change := &d.Health, f.lastChange(j)
	h.Status = StatusStarting
	if j.State == "RUNNING" {
		h.Status = StatusHealthy
		d.Holds, d.DeadEnds, d.Outputs = holdsBack(j.Job), deadEnds(j.Job, d.Waits, f.Now), heldOutputs(j.Job, f.Now)
		d.Faults, d.CostlyKeys = silentSources(j.Job, f.Now), costlyKeys(j.Job, f.Now)
	}
	h.add(changeStuck, stuckChange(change, f.Now))
	h.add(f.downtime(d))
	h.add(sourceUnreachable, d.unreachableSource(j))
	h.add(commitFault(j.Job, f.Now))
	checkpoints, failing := checkpointFault(j.Job, &j.Checks, f.Now)
	switch {
	case failing:
		h.add(checkpointsFail, checkpoints)
	case d.Holds == nil:
		h.add(checkpointOverdue, checkpoints)
	}
	for _, disk := range f.fullDisks(j.Job) {
		h.add(diskFull, &disk)
	}
	h.add(tablesStopped, stoppedTables(j.Job))
	h.add(tableDetached, f.detachedTables(j.ID))
	h.add(sourceBlocked, cmp.Or(awaitedSlot(j.Job, f.Now), blockedSource(j)))
	h.add(sourceUnchecked, uncheckedSource(j))
	h.add(busyNeighbour, f.neighbourOf(j.Job))
	h.add(d.slowOperator())
	if !failing && d.Holds != nil { // backpressure delays barriers
		h.add(checkpointOverdue, checkpoints)
	}
	h.add(d.heldWatermark())
	h.add(lateRecords, droppedRecords(j, f.Now))
	h.Lag = j.lag(h, f.Now)
	h.add(lagging, d.excessLag(j))
	h.Lag = max(h.Lag, d.heldFor()) // it has its own cause, which is less urgent: the input may just be quiet
	h.add(slotRetainsLog, largeSlot(j))
	h.add(changeRolledBack, rolledBack(change, f.Now))

	if h.has(sinkFailing, sinkBlocked) {
		d.Outputs = nil // they would promise output with each checkpoint
	} else if checkpoints != nil {
		for i := range d.Outputs {
			d.Outputs[i].Text, d.Outputs[i].More = "commits no output until a checkpoint completes.", ""
		}
	}
	return d.observation()
}

// observation is the answer for a live job without a problem.
func (d *Diagnosis) observation() Finding {
	switch j := d.Job; {
	case j.State != "RUNNING":
		return *stateFinding(j)
	case len(d.DeadEnds) > 0 && !writes(j, d.Now):
		f := d.DeadEnds[0]
		f.More += " " + strings.Replace(d.throughput(), "It", "The job", 1)
		return f
	case isSilent(j, d.Now):
		return d.Faults[0]
	}
	return Finding{Kind: calm, Text: "This job has no bottleneck.", More: d.throughput()}
}

// downtime reports a job that keeps failing, or has not run for some time.
func (f *Facts) downtime(d *Diagnosis) (cause, *Finding) {
	switch j := d.Job; {
	case d.keepsFailing():
		more := fmt.Sprintf("It has had %s. If the cause is permanent, cancel the job: only restart-strategy.* limits restarts.",
			plural(int(j.Restarts), "restart"))
		if j.State == "RUNNING" {
			more = d.throughput() + " " + more
		} else if !strings.Contains(j.Reason, j.Failures[0].Cause) { // it may wait for something else by now
			more = strings.TrimSpace(j.Reason + "\n" + more)
		}
		return restartLoop, &Finding{Kind: failed, More: more, Since: j.Changed, Page: "failures",
			Text: "This job keeps failing: " + errorLine(j.Failures[0].Cause+"\n"+j.Failures[0].Stack)}
	case j.State == "RUNNING" || f.Now-j.Changed < transitionTime:
		return cause{}, nil
	}
	found := stateFinding(d.Job)
	if lost := f.lostNodes(); len(lost) > 0 {
		found.Text = strings.TrimSuffix(found.Text, ".") + ". Node " + lost[0].Subject + " " + lost[0].Text
	}
	if d.Job.State == "WAITING_FOR_SLOTS" {
		return noSlots, found
	}
	return notRunning, found
}

// stateFinding describes a live job that is not RUNNING.
func stateFinding(j *Job) *Finding {
	reason := j.Reason
	if j.State == "RESTARTING" && len(j.Failures) > 0 {
		reason = cmp.Or(reason, j.Failures[0].Cause)
	}
	_, more, _ := strings.Cut(reason, "\n")
	if j.State == "CANCELLING" || j.State == "FAILING" {
		more = strings.TrimSpace(more + "\nA function of the job may be blocked, which a thread dump of its node shows. " +
			"After task.cancellation.timeout, the process that runs it is killed.")
	}
	return &Finding{Kind: failed, More: more, Since: j.Changed, Page: "failures",
		Text: strings.TrimSpace(fmt.Sprintf("This job is not running: it is %s. %s", stateWords(j.State), errorLine(reason)))}
}

func (d *Diagnosis) unreachableSource(j *JobFacts) *Finding {
	split, end := findSplit(j.Job, func(l *Lag) bool { return l.Unreachable }), "."
	if split == "" || j.State != "RUNNING" {
		return nil
	} else if j.SourceError != "" {
		end = ": " + errorLine(j.SourceError)
	}
	return &Finding{Kind: failed, Text: "This job cannot reach the server of " + split + end, Since: j.UnreadSince,
		More: "It retries until the source's timeout, and then fails. " + d.throughput()}
}

func (d *Diagnosis) slowOperator() (cause, *Finding) {
	if d.Holds == nil || !d.blocked() && d.explainsSilence() { // a busy source does not explain a missing result
		return cause{}, nil
	}
	f := *d.Holds
	if d.blocked() {
		f.More += "Its inputs are backpressured. "
	}
	f.More += strings.Replace(d.throughput(), "It", "The job", 1)
	if f.is(keySkew) {
		return keySkew, &f
	}
	return bottleneck, &f
}

func (d *Diagnosis) heldWatermark() (cause, *Finding) {
	if len(d.Waits) == 0 || d.Waits[0].Holder == nil {
		return cause{}, nil
	}
	w := &d.Waits[0]
	f := &Finding{Kind: timeHeld, Subject: w.Step, Text: fmt.Sprintf("emits no result now because %s %s.", w.Holder.what(), w.Holder.Why),
		More: d.throughput(), Since: w.Holder.Since, Page: "why"}
	if Ahead(w.EventTime, d.Now) != "" {
		return watermarkAhead, f
	}
	return watermarkHeld, f
}

// explainsSilence reports whether there is a reason for missing results other than speed.
func (d *Diagnosis) explainsSilence() bool {
	return len(d.Waits) > 0 && d.Waits[0].Holder != nil || len(d.DeadEnds) > 0 && !writes(d.Job, d.Now)
}

// throughput words the job's rate, lag and latency.
func (d *Diagnosis) throughput() string {
	j := d.Job
	text := "It reads " + perSecond(readsOf(j))
	if behind := behindOf(j, d.Now); behind >= 0 {
		text += fmt.Sprintf(", and its watermark lags by %s", spanText(behind))
	}
	text += "."
	if j.Latency != nil {
		text += fmt.Sprintf(" End-to-end latency is %s.", spanText(j.Latency.Millis))
	}
	text += commitLagText(j)
	if n := pendingOf(j); n > 1 {
		text += fmt.Sprintf(" %s records are pending at its sources.", units.Count(n))
	}
	return text
}

// keepsFailing reports whether the job is in a loop of restarts.
func (d *Diagnosis) keepsFailing() bool { return d.failedRepeatedly() && !d.recovered() }

// runsSince is when a running job was last started. A region restarts without a change of the job's state.
func (d *Diagnosis) runsSince() flow.Time { return max(d.Job.Changed, d.Job.Failures[0].Time) }

// recovered reports whether a job with failures has got past them: it has completed a checkpoint since, or has run for
// recoveredAfter. A failure that follows a checkpoint at once, as in a commit, needs settleTime to show.
func (d *Diagnosis) recovered() bool {
	j, runs := d.Job, d.Now-d.runsSince()
	checkpointed := j.Latency != nil && j.Latency.At > j.Failures[0].Time
	return j.State == "RUNNING" && (checkpointed && runs >= settleTime || runs >= recoveredAfter)
}

// tellOfRecovery adds the restarts that have just ended to the answer. It leaves out their cause, which is gone.
func (d *Diagnosis) tellOfRecovery() {
	since, a := d.runsSince(), &d.Answer
	text := fmt.Sprintf("This job has been running again for %s, since %s UTC, after %s.",
		spanText(int64(d.Now-since)), since.Std().UTC().Format("15:04:05"), plural(int(d.Job.Restarts), "restart"))
	if a.Kind == calm && a.Subject == "" {
		a.Text, a.More, a.Since = text, strings.Replace(a.Text, "This job", "It", 1)+" "+a.More, since
	} else {
		a.More = strings.TrimSpace(a.More + " " + text)
	}
}

// failedRepeatedly reports whether two attempts have failed within failingTime.
func (d *Diagnosis) failedRepeatedly() bool {
	j := d.Job
	before := slices.IndexFunc(j.Failures, func(f Failure) bool { return f.Attempt != j.Failures[0].Attempt })
	return (j.State == "RUNNING" || j.State == "RESTARTING") && before > 0 && d.Now-j.Failures[before].Time < failingTime
}

// blocked reports whether the vertex that holds the job back has inputs, which wait for it.
func (d *Diagnosis) blocked() bool {
	return slices.ContainsFunc(d.Job.Edges, func(e Edge) bool { return e.To == d.Holds.Vertex })
}

package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/units"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/watch", leader: true, answer: getWatch, out: Watch{},
			doc: "A summary of the cluster: jobs, nodes and current problems.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/diagnosis", leader: true, answer: getDiagnosis, out: Diagnosis{},
			doc: "A job's diagnosis: its bottleneck, and what its operators wait for.",
		},
	)
}

// Finding is something that people should know, as a sentence: Subject, then Text.
type Finding struct {
	// Kind says how the web UI marks it: limit (the bottleneck), held (backpressured), time (event time is stalled), fail, or none.
	Kind    string `json:"kind"`
	Job     string `json:"job,omitempty"`
	Vertex  string `json:"vertex,omitempty"`
	Subject string `json:"subject"`
	Text    string `json:"text"`
	More    string `json:"more,omitempty"` // sentences of their own
	// Since is when it began, 0 where that is not known.
	Since flow.Time `json:"since,omitempty"`
	// Page of the job that tells more: why, checkpoints, failures, tables, or "" for its graph.
	Page string `json:"page,omitempty"`
}

// Kinds of findings.
const (
	atLimit  = "limit"
	timeHeld = "time"
	failed   = "fail"
	calm     = "none"
)

// Watch is the cluster at one moment: what the overview shows.
type Watch struct {
	Now     flow.Time     `json:"now"`
	Version string        `json:"version"`
	Answer  Finding       `json:"answer"`
	Wrong   []Finding     `json:"wrong"`
	Jobs    []Glance      `json:"jobs"` // the newest first
	Nodes   []ClusterNode `json:"nodes"`
}

// Glance is a job in one line.
type Glance struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"`
	State       JobState  `json:"state"`
	Reason      string    `json:"reason,omitempty"`
	Started     flow.Time `json:"started"`
	Ended       flow.Time `json:"ended"`
	Parallelism int       `json:"parallelism"`
	// Reads is how many records its sources give a second.
	Reads float64 `json:"reads"`
	// Behind is event time behind the clock, in milliseconds; -1 where that says nothing.
	Behind         int64     `json:"behind"`
	Holds          *Finding  `json:"holds,omitempty"`
	CheckpointAt   flow.Time `json:"checkpoint-at,omitempty"`
	CheckpointTook int64     `json:"checkpoint-took,omitempty"`
	Restarts       int64     `json:"restarts"`
	// Pending is how many records wait at its sources, as far as they tell.
	Pending int64 `json:"pending,omitempty"`
	// CommitLag is that of Job.Delivery.
	CommitLag int64 `json:"commit-lag,omitempty"`
	// Progress and Latency are those of Job.
	Progress *InputProgress `json:"progress,omitempty"`
	Latency  *Latency       `json:"latency,omitempty"`
	// TablesRead are the SQL tables that it scans or looks up, as catalog.database.table; none once it has ended.
	TablesRead    []string `json:"tables-read,omitempty"`
	TablesWritten []string `json:"tables-written,omitempty"` // those that it writes
}

// ClusterNode is a member with what it takes of its machine.
type ClusterNode struct {
	Name    string     `json:"name"`
	Roles   string     `json:"roles"`
	Leader  bool       `json:"leader"`
	HTTP    string     `json:"http"`
	Slots   int        `json:"slots"`
	Free    int        `json:"free"`
	Started flow.Time  `json:"started"`
	Usage   *NodeUsage `json:"usage,omitempty"` // nil where it is not known
}

// NodeUsage is what a process takes of its machine, in bytes and cores.
type NodeUsage struct {
	Cores       int     `json:"cores"`
	Load        float64 `json:"load"`
	Memory      int64   `json:"memory"`
	MemoryLimit int64   `json:"memory-limit"`
	Heap        int64   `json:"heap"`
}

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
	// Faults are those of what the job depends on: checkpoints that fail or are overdue, full disks, and silent sources.
	Faults []Finding `json:"faults,omitempty"`
}

func getDiagnosis(r *request) (reply, error) {
	j, err := r.job()
	if err != nil {
		return reply{}, err
	}
	j.Config.Params = secret.HideAll(j.Config.Params)
	c, err := r.cluster().Checkpoints(r.Context(), j.ID)
	if err != nil {
		return reply{}, err
	}
	return ok(r.diagnose(j, &c, r.server.cfg.Clock.Now()))
}

// Diagnose looks at a job as it is now.
func Diagnose(j *Job, now flow.Time) *Diagnosis {
	d := &Diagnosis{Now: now, Job: j, Waits: eventTimeWaits(j, now)}
	if j.State == "RUNNING" {
		d.Holds, d.DeadEnds, d.Outputs = holdsBack(j), deadEnds(j, d.Waits, now), heldOutputs(j, now)
		d.Faults = silentSources(j, now)
	}
	d.Answer = d.answer()
	if f := commitFault(j, now); f != nil && j.State == "RUNNING" {
		d.Outputs = nil // they would promise output with each checkpoint
		if d.Answer.Kind == failed {
			d.Faults = append(d.Faults, *f)
		} else {
			f.More += commitLagText(j)
			d.Answer = *f
		}
	} else if d.failedRepeatedly() && d.recovered() {
		d.tellOfRecovery()
	}
	return d
}

// answer is what people want to know first.
func (d *Diagnosis) answer() Finding {
	j := d.Job
	reads := d.throughput()
	switch {
	case j.State == "FAILED":
		return Finding{Kind: failed, Text: "This job has failed: " + firstLine(j.Reason), Page: "failures"}
	case j.State.Terminal():
		return Finding{Kind: calm, Text: fmt.Sprintf("This job ran for %s and is %s.", spanText(int64(j.Ended-j.Started)), stateWords(j.State))}
	case d.keepsFailing():
		more := fmt.Sprintf("It has had %s. If the cause is permanent, cancel the job: only restart-strategy.* limits restarts.",
			plural(int(j.Restarts), "restart"))
		if j.State == "RUNNING" {
			more = reads + " " + more
		} else if !strings.Contains(j.Reason, j.Failures[0].Cause) { // it may wait for something else by now
			more = strings.TrimSpace(j.Reason + "\n" + more)
		}
		return Finding{Kind: failed, Text: "This job keeps failing: " + j.Failures[0].Cause, More: more, Page: "failures"}
	case j.State != "RUNNING":
		f := Finding{Kind: failed, Text: fmt.Sprintf("This job is not running: it is %s.", stateWords(j.State)), More: j.Reason}
		if j.Reason == "" && j.State == "RESTARTING" && len(j.Failures) > 0 {
			f.More = j.Failures[0].Cause
		}
		return f
	case unreachableSplit(j) != "":
		return Finding{Kind: failed, Text: "This job cannot reach the server of " + unreachableSplit(j) + ".",
			More: "It retries until the source's timeout, and then fails. " + reads}
	case d.Holds != nil && (d.blocked() || !d.explainsSilence()): // a busy source does not explain a missing result
		f := *d.Holds
		if d.blocked() {
			f.More += "Its inputs are backpressured. "
		}
		f.More += strings.Replace(reads, "It", "The job", 1)
		return f
	}
	for i := range d.Waits {
		if h := d.Waits[i].Holder; h != nil {
			return Finding{Kind: timeHeld, Subject: d.Waits[i].Step, Text: fmt.Sprintf("emits no result now because %s %s.", h.what(), h.Why),
				More: reads, Since: h.Since, Page: "why"}
		}
	}
	if len(d.DeadEnds) > 0 && !writes(j, d.Now) {
		f := d.DeadEnds[0]
		f.More += " " + strings.Replace(reads, "It", "The job", 1)
		return f
	}
	if len(d.Faults) > 0 && len(d.Faults) == len(sourcesOf(j)) { // one of several may well be quiet
		return d.Faults[0]
	}
	return Finding{Kind: calm, Text: "This job has no bottleneck.", More: reads}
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

// LossHistory is a Cluster that remembers the nodes that have died.
type LossHistory interface {
	// LostNodes are those that have not come back.
	LostNodes() []LostNode
}

var optionalLossHistory = declareOptional[LossHistory]("")

// LostNode is a node that went away without saying so.
type LostNode struct {
	Name, NodeID string
	Slots        int
	Since        flow.Time
}

// lostLately is for how many milliseconds the overview names a dead node. Another may have taken its place for good.
const lostLately = flow.Time(15 * 60_000)

func (r *request) lostNodes(now flow.Time) (all []Finding) {
	if h, ok := optionalLossHistory.lookup(r.server); ok {
		for _, n := range h.LostNodes() {
			if now-n.Since < lostLately {
				all = append(all, Finding{Kind: failed, Subject: n.Name, Since: n.Since,
					Text: fmt.Sprintf("no longer responds. It had %s.", plural(n.Slots, "slot"))})
			}
		}
	}
	return all
}

func getWatch(r *request) (reply, error) {
	all, err := r.cluster().Jobs(r.Context())
	if err != nil {
		return reply{}, err
	}
	out := Watch{Now: r.server.cfg.Clock.Now(), Version: r.cluster().Self().Version, Wrong: []Finding{}, Jobs: []Glance{}}
	ill, live := 0, 0
	for i := range all {
		g, wrong, err := r.glance(all[i], out.Now)
		if err != nil {
			return reply{}, err
		}
		if !all[i].State.Terminal() {
			live++
		}
		if len(wrong) > 0 {
			ill++
		}
		out.Jobs, out.Wrong = append(out.Jobs, g), append(out.Wrong, wrong...)
	}
	if out.Nodes, err = r.nodes(); err != nil {
		return reply{}, err
	}
	out.Answer = overviewAnswer(live, ill, out.Nodes)
	if full := r.fullDisks(); full != nil {
		out.Wrong = append(full, out.Wrong...)
		out.Answer.Text = "A disk is full. " + out.Answer.Text
	}
	if lost := r.lostNodes(out.Now); lost != nil {
		out.Wrong = append(lost, out.Wrong...)
		out.Answer.Text = fmt.Sprintf("%s %s down. %s", plural(len(lost), "node"), isAre(len(lost)), out.Answer.Text)
	}
	return ok(out)
}

func overviewAnswer(live, ill int, nodes []ClusterNode) Finding {
	f := Finding{Kind: calm}
	slots, free := 0, 0
	for _, n := range nodes {
		slots, free = slots+n.Slots, free+n.Free
	}
	f.More = fmt.Sprintf("%s %s up, and %d of %d slots are in use.", plural(len(nodes), "node"), isAre(len(nodes)), slots-free, slots)
	switch {
	case ill > 0 && ill == 1:
		f.Text = "One job needs attention."
	case ill > 0:
		f.Text = fmt.Sprintf("%d jobs need attention.", ill)
	case live == 0:
		f.Text = "No job is running."
	case live == 1:
		f.Text = "The job is running without a bottleneck."
	default:
		f.Text = fmt.Sprintf("All %d jobs are running without a bottleneck.", live)
	}
	return f
}

// failingTime is within how many milliseconds two failures make a job a failing one, though it runs between them.
const failingTime = flow.Time(2 * 60 * 1000)

// A job has recovered when it has run for so many milliseconds: with a completed checkpoint, and without one.
const settleTime, recoveredAfter = flow.Time(1500), flow.Time(30_000)

// failedLately is for how long a job that has failed is called wrong.
const failedLately = flow.Time(24 * 3600 * 1000)

// glance is a job in one line, and what is wrong with it.
func (r *request) glance(j Job, now flow.Time) (Glance, []Finding, error) {
	g := Glance{ID: j.ID, Name: j.Name, State: j.State, Reason: firstLine(j.Reason), Started: j.Started, Ended: j.Ended, Parallelism: j.Parallelism, Behind: -1, Restarts: j.Restarts}
	about := func(kind, text, page string, since flow.Time) Finding {
		return Finding{Kind: kind, Job: j.ID, Subject: j.Name, Text: text, Page: page, Since: since}
	}
	if j.State.Terminal() {
		if j.State == "FAILED" && now-j.Ended < failedLately {
			return g, []Finding{about(failed, "has failed: "+g.Reason, "failures", j.Ended)}, nil
		}
		return g, nil, nil
	}
	full, err := r.cluster().Job(r.Context(), j.ID)
	if err != nil {
		return g, nil, err
	}
	g.TablesRead, g.TablesWritten = full.TablesRead, full.TablesWritten
	c, err := r.cluster().Checkpoints(r.Context(), j.ID)
	if err != nil {
		return g, nil, err
	}
	r.hideRecords(&full)
	d := Diagnose(&full, now)
	g.Reads, g.Pending, g.Behind = readsOf(&full), pendingOf(&full), behindOf(&full, now)
	g.Progress, g.Latency = full.Progress, full.Latency
	if full.Delivery != nil {
		g.CommitLag = full.Delivery.CommitLag
	}
	if k := c.Completed; k != nil {
		g.CheckpointAt, g.CheckpointTook = k.Completed, int64(k.Completed-k.Triggered)
	}
	var wrong []Finding
	switch a := d.Answer; a.Kind {
	case failed:
		f := about(failed, strings.TrimPrefix(a.Text, "This job "), "failures", full.Changed)
		switch {
		case d.keepsFailing():
			g.Holds = &Finding{Kind: failed, Text: "It keeps failing"}
		case full.State == "RUNNING" && unreachableSplit(&full) == "":
			g.Holds, f.Page, f.Since = &Finding{Kind: failed, Text: "A sink does not commit"}, a.Page, a.Since
		case full.State == "RUNNING":
			g.Holds, f.Page, f.Since = &Finding{Kind: failed, Text: "A source cannot reach its server"}, "", 0
		default:
			f.Text += " " + g.Reason
		}
		wrong = append(wrong, f)
	case atLimit:
		g.Holds = &Finding{Kind: atLimit, Subject: a.Subject, Text: "is busy"}
		wrong = append(wrong, about(atLimit, "is slowed down by "+a.Subject+strings.TrimPrefix(a.Text, isBottleneck), "", 0))
	case timeHeld:
		g.Holds = &Finding{Kind: timeHeld, Subject: a.Subject, Text: "waits for event time", Since: a.Since}
		wrong = append(wrong, about(timeHeld, a.Text, "why", a.Since))
	}
	if f, _ := checkpointFault(&full, &c, now); f != nil && d.Answer.Kind != failed {
		wrong = append(wrong, about(failed, strings.TrimPrefix(f.Text, "This job "), f.Page, f.Since))
	}
	if f := stoppedTables(&full); f != nil {
		wrong = append(wrong, about(failed, strings.TrimPrefix(f.Text, "This job "), f.Page, f.Since))
	}
	for _, f := range storeFaults(&full, &c) {
		if f.Page == "checkpoints" || now-f.Since < failedLately {
			wrong = append(wrong, about(failed, strings.TrimPrefix(f.Text, "This job "), f.Page, f.Since))
		}
	}
	return g, wrong, nil
}

// nodes are the members that live, with what their TaskManagers have told.
func (r *request) nodes() ([]ClusterNode, error) {
	members, err := r.cluster().Members(r.Context())
	if err != nil {
		return nil, err
	}
	tms, err := r.cluster().TaskManagers(r.Context())
	if err != nil {
		return nil, err
	}
	all := []ClusterNode{}
	for _, m := range members {
		if m.State != "alive" && m.State != "suspect" {
			continue
		}
		n := ClusterNode{Name: m.Name, Roles: m.Roles, Leader: m.Leader, HTTP: m.HTTP, Started: m.Started}
		if i := slices.IndexFunc(tms, func(t TaskManager) bool { return t.ID == m.Name }); i >= 0 {
			t := &tms[i]
			n.Slots, n.Free = t.Slots, t.Free
			if t.Cores > 0 {
				n.Usage = &NodeUsage{t.Cores, t.Load, t.MemoryUsed, t.MemoryTotal, t.HeapUsed}
			}
		}
		all = append(all, n)
	}
	slices.SortFunc(all, func(a, b ClusterNode) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

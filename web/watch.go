package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/watch", leader: true, answer: getWatch, out: Watch{},
			doc: "A summary of the cluster: jobs, nodes and current problems.",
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
	// Cause is the code of a problem, such as sink_failing. It is empty for a mere observation.
	Cause string `json:"cause,omitempty"`
	// Help is the URL of the steps that cure it.
	Help string `json:"help,omitempty"`
	// Table is the full name of the materialized table that it is about.
	Table string `json:"table,omitempty"`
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
	Tables  []TableHealth `json:"tables"` // the materialized ones, by name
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
	TablesRead    []string  `json:"tables-read,omitempty"`
	TablesWritten []string  `json:"tables-written,omitempty"` // those that it writes
	Health        Condition `json:"health"`
	// Title is what people call the job. It differs from a Name that SQL has generated.
	Title string `json:"title"`
	// Program is that of its configuration; "" once it has ended.
	Program string `json:"program,omitempty"`
	// Owner, ReplacedBy and Usage are as in the list of jobs.
	Owner      string    `json:"owner,omitempty"`
	ReplacedBy string    `json:"replaced-by,omitempty"`
	Usage      *JobUsage `json:"usage,omitempty"`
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

func getWatch(r *request) (reply, error) {
	f, err := r.facts(nil)
	if err != nil {
		return reply{}, err
	}
	nodes, err := r.nodes()
	if err != nil {
		return reply{}, err
	}
	out := watchOf(f, nodes)
	out.Version = r.cluster().Self().Version
	return ok(out)
}

func watchOf(f *Facts, nodes []ClusterNode) Watch {
	judged := Judge(f)
	out := Watch{Now: f.Now, Jobs: []Glance{}, Tables: judged.Tables, Nodes: nodes}
	out.Wrong = append(append([]Finding{}, judged.LostNodes...), judged.FullDisks...)
	live, illJobs, illTables := 0, 0, 0
	for i := range out.Tables {
		if a := out.Tables[i].Answer; a.is(tableFailed, tableUnreadable, tableStale, refreshFailing) { // others are listed for its job
			out.Wrong, illTables = append(out.Wrong, a), illTables+1
		}
	}
	for i, d := range judged.Diagnoses {
		wrong := d.problems()
		out.Jobs, out.Wrong = append(out.Jobs, d.glance(&f.Jobs[i].Checks)), append(out.Wrong, wrong...)
		illJobs += min(1, len(wrong))
		if !d.Job.State.Terminal() {
			live++
		}
	}
	out.Answer = overviewAnswer(live, illJobs, illTables, nodes)
	if len(judged.FullDisks) > 0 {
		out.Answer.Text = "A disk is full. " + out.Answer.Text
	}
	if n := len(judged.LostNodes); n > 0 {
		out.Answer.Text = fmt.Sprintf("%s %s down. %s", plural(n, "node"), isAre(n), out.Answer.Text)
	}
	return out
}

func overviewAnswer(live, ill, illTables int, nodes []ClusterNode) Finding {
	f := Finding{Kind: calm}
	slots, free := 0, 0
	for _, n := range nodes {
		slots, free = slots+n.Slots, free+n.Free
	}
	f.More = fmt.Sprintf("%s %s up, and %d of %d slots are in use.", plural(len(nodes), "node"), isAre(len(nodes)), slots-free, slots)
	switch {
	case ill > 0 && illTables > 0:
		f.Text = fmt.Sprintf("%s and %s need attention.", plural(ill, "job"), plural(illTables, "table"))
	case illTables == 1:
		f.Text = "One table needs attention."
	case illTables > 0:
		f.Text = fmt.Sprintf("%d tables need attention.", illTables)
	case ill == 1:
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

// glance is a job in one line.
func (d *Diagnosis) glance(c *Checkpoints) Glance {
	j := d.Job
	g := Glance{
		ID: j.ID, Name: j.Name, State: j.State, Reason: firstLine(j.Reason), Started: j.Started, Ended: j.Ended, Parallelism: j.Parallelism,
		Behind: -1, Restarts: j.Restarts, Health: d.Health,
		Title: JobTitle(j.Name, j.TablesWritten), Program: j.Config.Program, Owner: j.Owner, ReplacedBy: j.ReplacedBy, Usage: j.Usage,
	}
	if j.State.Terminal() {
		return g
	}
	g.TablesRead, g.TablesWritten = j.TablesRead, j.TablesWritten
	g.Reads, g.Pending, g.Behind = readsOf(j), pendingOf(j), behindOf(j, d.Now)
	g.Progress, g.Latency = j.Progress, j.Latency
	if j.Delivery != nil {
		g.CommitLag = j.Delivery.CommitLag
	}
	if k := c.Completed; k != nil {
		g.CheckpointAt, g.CheckpointTook = k.Completed, int64(k.Completed-k.Triggered)
	}
	if a := d.Answer; causes[a.Cause].brief != "" {
		g.Holds = &Finding{Kind: a.Kind, Text: causes[a.Cause].brief}
		if a.Kind != failed {
			g.Holds.Subject, g.Holds.Since = a.Subject, a.Since
		}
	}
	return g
}

// problems are the causes of a job for the overview, with the job as their subject. It lists disks and tables separately, and omits
// the slowness that an earlier cause explains.
func (d *Diagnosis) problems() (all []Finding) {
	for i, f := range d.Health.Causes {
		if f.is(diskFull, tableFailed, tableDetached) || i > 0 && f.Kind != failed {
			continue
		}
		if f.is(bottleneck, keySkew) {
			f.Text = "is slowed down by " + f.Subject + strings.TrimPrefix(f.Text, isBottleneck)
		}
		f.Job, f.Subject, f.Text, f.More, f.Vertex = d.Job.ID, JobTitle(d.Job.Name, d.Job.TablesWritten), predicate(f), "", ""
		all = append(all, f)
	}
	return all
}

// predicate is the text of a finding about a job, for use after another subject.
func predicate(f Finding) string { return strings.TrimPrefix(f.Text, "This job ") }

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

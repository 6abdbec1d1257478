package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/examples/ledger"
	"github.com/weirstream/weir/web"
)

// maxProblems is how many problems a report keeps: the first ones say most.
const maxProblems = 50

// Report is what a run has come to.
type Report struct {
	options *Options

	mu sync.Mutex // guards the rest while the run lasts
	// Done, Passed and Skipped are by kind: faults that happened, that found nothing to hit, and why a kind was left out.
	Done, Passed map[string]int
	Skipped      map[string]string
	Actors       map[string]int      // faults of actors, by mode and kind of actor
	Statements   map[string]Outcomes // of Options.Tables, by kind
	Files        map[string]int      // damaged files, by harm and kind
	Problems     []string
	Rounds       int
	// WentBack and FailedByName count further rounds, whose job has named a damaged file, and has repeated output or failed.
	WentBack, FailedByName int
	// Records, Missing, Duplicated and Wrong are over all rounds that were compared.
	Records, Entries, Missing, Duplicated, Wrong int64
	Restarts                                     int64 // of regions, over all jobs
	Checkpoints                                  int64
	DiskReads                                    int64 // the most that the subtasks of a job have told of at once
	SelfEnded                                    int   // node processes
	Late                                         int   // things that took longer than they should
	Took                                         time.Duration

	jobs map[string]int64 // restarts by job
	last web.Job
	// inFlight has the completed checkpoints with in-flight data that were seen, and whether each was seen to be restored.
	inFlight map[checkpointOf]bool
}

// Outcomes counts statements. A fault may make one fail.
type Outcomes struct{ Succeeded, Failed int }

func (r *Report) statement(kind string, ok bool) {
	defer r.lock()()
	o := r.Statements[kind]
	if ok {
		o.Succeeded++
	} else {
		o.Failed++
	}
	r.Statements[kind] = o
}

type checkpointOf struct {
	job string
	id  int64
}

// seeCheckpoints notes a job's checkpoints with in-flight data.
func (r *Report) seeCheckpoints(job string, c web.Checkpoints) {
	defer r.lock()()
	if r.inFlight == nil {
		r.inFlight = map[checkpointOf]bool{}
	}
	for _, k := range c.History {
		if at := (checkpointOf{job, k.ID}); k.Status == web.Completed && k.InFlight > 0 && !r.inFlight[at] {
			r.inFlight[at] = false
		}
	}
	if c.Restored != nil {
		at := checkpointOf{job, c.Restored.ID}
		if _, known := r.inFlight[at]; known {
			r.inFlight[at] = true
		}
	}
}

func newReport(o *Options) *Report {
	return &Report{
		options: o, Done: map[string]int{}, Passed: map[string]int{}, Skipped: map[string]string{}, Actors: map[string]int{},
		Files: map[string]int{}, jobs: map[string]int64{}, Statements: map[string]Outcomes{},
	}
}

func (r *Report) lock() func() {
	r.mu.Lock()
	return r.mu.Unlock
}

func (r *Report) did(k *Kind)              { defer r.lock()(); r.Done[k.Name]++ }
func (r *Report) pass(k *Kind)             { defer r.lock()(); r.Passed[k.Name]++ }
func (r *Report) skip(k *Kind, why string) { defer r.lock()(); r.Skipped[k.Name] = why }
func (r *Report) actor(mode, level string) { defer r.lock()(); r.Actors[mode+" "+level]++ }
func (r *Report) damaged(how, kind string) { defer r.lock()(); r.Files[how+" "+kind]++ }
func (r *Report) wentBack()                { defer r.lock()(); r.WentBack++ }
func (r *Report) failedByName()            { defer r.lock()(); r.FailedByName++ }
func (r *Report) slow()                    { defer r.lock()(); r.Late++ }
func (r *Report) know(id string)           { defer r.lock()(); r.jobs[id] += 0 }

func (r *Report) knows(id string) bool {
	defer r.lock()()
	_, ok := r.jobs[id]
	return ok
}

func (r *Report) problem(text string) {
	defer r.lock()()
	if len(r.Problems) < maxProblems {
		r.Problems = append(r.Problems, text)
	}
}

// first is the first problem, behind a colon; "" for none.
func (r *Report) first() string {
	defer r.lock()()
	if len(r.Problems) == 0 {
		return ""
	}
	return ": " + r.Problems[0]
}

// see takes in how a job stands.
func (r *Report) see(j web.Job) {
	defer r.lock()()
	reads := int64(0)
	for _, v := range j.Vertices {
		for _, s := range v.Subtasks {
			for _, k := range s.KeyedStates {
				reads += k.DiskReads
			}
		}
	}
	r.DiskReads = max(r.DiskReads, reads)
	before := r.jobs[j.ID]
	if j.Restarts < before {
		before = 0 // another leader, which counts anew
	}
	r.Restarts += j.Restarts - before
	r.jobs[j.ID] = j.Restarts
	r.last = j
}

func (r *Report) verified(v *ledger.Report) {
	defer r.lock()()
	r.Rounds++
	r.Records += v.Records
	r.Entries += v.Expected
	r.Missing += v.Missing
	r.Duplicated += v.Duplicated
	r.Wrong += v.Wrong
}

func (r *Report) end(cause error, took time.Duration, selfEnded int) {
	if errors.Is(cause, context.Canceled) && r.Right() && r.Rounds == 0 {
		r.problem("it was interrupted before anything was compared")
	}
	defer r.lock()()
	r.Took, r.SelfEnded = took, selfEnded
}

// sourceRecords counts what the job's source has emitted since the last restart.
func sourceRecords(j web.Job) (n int64) {
	if len(j.Vertices) > 0 {
		for _, s := range j.Vertices[0].Subtasks {
			n += s.RecordsOut
		}
	}
	return n
}

// standing is the job in a line.
func (r *Report) standing() string {
	defer r.lock()()
	j := r.last
	made := sourceRecords(j)
	reason, _, _ := strings.Cut(j.Reason, "\n")
	text := fmt.Sprintf("%s %s, attempt %d, parallelism %d, %d restarts, %d records since the last", j.ID, j.State, j.Attempt, j.Parallelism, j.Restarts, made)
	if reason != "" {
		text += ": " + reason
	}
	return text
}

// Right is the verdict.
func (r *Report) Right() bool {
	defer r.lock()()
	return len(r.Problems) == 0 && r.Missing+r.Duplicated+r.Wrong == 0
}

// Total is how many faults happened.
func (r *Report) Total() int {
	defer r.lock()()
	n := 0
	for _, k := range r.Done {
		n += k
	}
	return n
}

// writeActors writes a line for each kind of actor that was hit.
func (r *Report) writeActors(w *strings.Builder) {
	kinds := map[string]bool{}
	for key := range r.Actors {
		_, kind, _ := strings.Cut(key, " ")
		kinds[kind] = true
	}
	if len(kinds) > 0 {
		w.WriteString("faults by kind of actor:  panic  stop  hang\n")
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		fmt.Fprintf(w, "  %-24s %4d  %4d  %4d\n", kind, r.Actors["panic "+kind], r.Actors["stop "+kind], r.Actors["hang "+kind])
	}
}

// Write writes it for people.
func (r *Report) Write(w io.Writer) error {
	right, total := r.Right(), r.Total()
	defer r.lock()()
	var b strings.Builder
	fmt.Fprintf(&b, "\nseed %d, %d nodes, %v\n", r.options.Seed, r.options.Nodes, r.Took.Round(time.Second))
	fmt.Fprintf(&b, "faults: %d\n", total)
	for _, k := range Kinds() {
		if r.Done[k.Name]+r.Passed[k.Name] > 0 {
			fmt.Fprintf(&b, "  %-24s %4d", k.Name, r.Done[k.Name])
			if n := r.Passed[k.Name]; n > 0 {
				fmt.Fprintf(&b, "   (%d passed over)", n)
			}
			b.WriteString("\n")
		}
		if why := r.Skipped[k.Name]; why != "" {
			fmt.Fprintf(&b, "  %-24s skipped: %s\n", k.Name, why)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Files)) {
		fmt.Fprintf(&b, "    %-36s %4d\n", name, r.Files[name])
	}
	r.writeActors(&b)
	for _, kind := range slices.Sorted(maps.Keys(r.Statements)) {
		fmt.Fprintf(&b, "%-26s %4d succeeded, %d failed\n", kind+":", r.Statements[kind].Succeeded, r.Statements[kind].Failed)
	}
	fmt.Fprintf(&b, "restarts of regions: %d; nodes that ended by themselves: %d; late: %d\n", r.Restarts, r.SelfEnded, r.Late)
	fmt.Fprintf(&b, "rounds: %d, records: %d, results: %d\n", r.Rounds, r.Records, r.Entries)
	if r.options.Damage {
		fmt.Fprintf(&b, "further rounds whose job named a damaged file: %d repeated output, %d failed\n", r.WentBack, r.FailedByName)
	}
	if r.options.Disk {
		fmt.Fprintf(&b, "keys read from disk between two restarts: up to %d\n", r.DiskReads)
	}
	if r.options.Unaligned {
		restored := slices.DeleteFunc(slices.Collect(maps.Values(r.inFlight)), func(restored bool) bool { return !restored })
		fmt.Fprintf(&b, "checkpoints seen with in-flight data: %d, of which restored: %d\n", len(r.inFlight), len(restored))
	}
	fmt.Fprintf(&b, "losses: %d, duplicates: %d, wrong: %d\n", r.Missing, r.Duplicated, r.Wrong)
	for _, p := range r.Problems {
		fmt.Fprintf(&b, "WRONG: %s\n", p)
	}
	switch {
	case right && r.WentBack+r.FailedByName > 0:
		b.WriteString("right: every result exactly once, or the job has reported the damage\n")
	case right:
		b.WriteString("right: every result exactly once\n")
	default:
		tables := ""
		if r.options.Tables {
			tables = fmt.Sprint(" -tables -slots ", r.options.Slots)
		}
		fmt.Fprintf(&b, "WRONG: to run it again: -seed %d -faults %d -duration %v -nodes %d%s; logs, data and output: %s\n",
			r.options.Seed, r.options.Faults, r.options.Duration, r.options.Nodes, tables, r.options.Dir)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// TestRandomHistory makes random changes to a source, while one pipeline for each sink follows them and is killed. The other files are:
//
//   - history_record_test.go: what the source has been through, and what a mirror, an archive and a log must then have
//   - history_sql_test.go, history_mongodb_test.go: the sources and their changes
//   - history_sinks_test.go: the sinks, with readers that are not Weir's
//
// The seed, the source and the behavior fix the changes and the faults, whichever sinks are chosen. They do not fix how far a job has come
// at each.

var (
	historySources   = flag.String("history.sources", "", "some of: postgres postgres18 mariadb mysql mongodb")
	historySinks     = flag.String("history.sinks", "iceberg", "some of the names in historySinkServers")
	historyBehaviors = flag.String("history.behaviors", "evolve", "some of: evolve try_evolve lenient ignore exception")
	historySeed      = flag.Uint64("history.seed", 1, "the seed of the histories")
	historyRounds    = flag.Int("history.rounds", 3, "the least number of rounds of a history; each ends with a comparison")
	historyDuration  = flag.Duration("history.duration", 0, "for how long a history begins further rounds")
	historyRate      = flag.Int("history.rate", 5, "the most transactions and DDL statements in a second")
	historyPatience  = flag.Duration("history.patience", wait.Patience, "how long the targets may take to become right")
)

// historyRound is the number of steps between two comparisons.
const historyRound = 40

// historySource is a database that makes random changes to itself. All of its statements are valid, so any error is a fault.
type historySource interface {
	// keys returns those of the section "source" for a job, and sections any further ones of its file.
	keys(job string, excluded []string) (source, sections string)
	// change makes a change, records it, and describes it.
	change(*rand.Rand) (string, error)
	// mark writes to the table mark_a, after it has ended whatever keeps a job from catching up.
	mark() error
	// crash kills the server, and starts it again.
	crash()
}

// historySourceServers start a server, and return a function that creates the tables of a history in it.
var historySourceServers = map[string]func(t *testing.T) func(*history) historySource{
	"postgres": func(t *testing.T) func(*history) historySource {
		return postgresHistories(servertest.Postgres(t), false)
	},
	"postgres18": func(t *testing.T) func(*history) historySource { return postgresHistories(startPostgres18(t), true) },
	"mariadb":    func(t *testing.T) func(*history) historySource { return mysqlHistories(t, "") },
	"mysql": func(t *testing.T) func(*history) historySource {
		return mysqlHistories(t, os.Getenv("WEIR_TEST_MYSQL")+"/bin/mysqld")
	},
	"mongodb": mongoHistories,
}

// history is one sequence of changes, and the jobs that follow it.
type history struct {
	*record
	t        *testing.T
	name     string // of the source's database, and of the targets'
	behavior string
	rng      *rand.Rand
	source   historySource
	jobs     []*historyJob
	bases    map[string]int // by target: the first key of its present table
}

func TestRandomHistory(t *testing.T) {
	if *historySources == "" {
		t.Skip("make test-pipeline-histories runs this")
	}
	sinks := map[string]historySink{}
	for name := range strings.FieldsSeq(*historySinks) {
		if historySinkServers[name] == nil {
			t.Fatalf("there is no sink %s", name)
		}
		sinks[name] = historySinkServers[name](t)
	}
	results := map[[3]string]string{}
	defer func() { fmt.Print(historyTable(results)) }()
	for source := range strings.FieldsSeq(*historySources) {
		if historySourceServers[source] == nil {
			t.Fatalf("there is no source %s", source)
		}
		t.Run(source, func(t *testing.T) {
			create := historySourceServers[source](t)
			for behavior := range strings.FieldsSeq(*historyBehaviors) {
				t.Run(behavior, func(t *testing.T) {
					h := &history{record: newRecord(), t: t, name: source + "_" + behavior, behavior: behavior, bases: map[string]int{}}
					h.rng = h.random("")
					h.source = create(h)
					for _, name := range slices.Sorted(maps.Keys(sinks)) {
						results[[3]string{source, name, behavior}] = "unfinished"
						h.jobs = append(h.jobs, newHistoryJob(h, name, sinks[name]))
					}
					h.run()
					for _, j := range h.jobs {
						results[[3]string{source, j.name, behavior}] = j.result()
					}
				})
			}
		})
	}
}

// historyTable has a line for each pair, and a column for each behavior.
func historyTable(results map[[3]string]string) string {
	var out strings.Builder
	table, behaviors := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0), strings.Fields(*historyBehaviors)
	fmt.Fprintf(table, "seed %d\t\t%s\n", *historySeed, strings.Join(behaviors, "\t"))
	for source := range strings.FieldsSeq(*historySources) {
		for sink := range strings.FieldsSeq(*historySinks) {
			cells := []string{source, sink}
			for _, behavior := range behaviors {
				cells = append(cells, cmp.Or(results[[3]string{source, sink, behavior}], "not run"))
			}
			fmt.Fprintln(table, strings.Join(cells, "\t"))
		}
	}
	table.Flush()
	return out.String()
}

// random returns a generator for one part of the history.
func (h *history) random(part string) *rand.Rand {
	stream := fnv.New64a()
	fmt.Fprint(stream, h.name, part)
	return rand.New(rand.NewPCG(*historySeed, stream.Sum64()))
}

func (h *history) must(err error) {
	if h.t.Helper(); err != nil {
		h.t.Fatal(err)
	}
}

// archives reports whether the targets keep rows that the source has lost without a delete.
func (h *history) archives() bool { return h.behavior == "lenient" || h.behavior == "ignore" }

// each calls do for the jobs that have not failed. An error fails its job, and the history continues with the others.
func (h *history) each(do func(*historyJob) error) (left int) {
	for _, j := range h.jobs {
		if j.failed {
			continue
		}
		if err := do(j); err != nil {
			j.fail(err)
		} else {
			left++
		}
	}
	return left
}

func (h *history) note(text string) {
	h.each(func(j *historyJob) error { j.note(text); return nil })
}

func (h *history) run() {
	h.each((*historyJob).start)
	// A job refuses to start with a table that it cannot read. So the steps wait for that check, but not for the snapshots.
	h.await(func(j *historyJob) error { return unless(j.hasListedTables()) })
	longer, stop := context.WithTimeout(h.t.Context(), *historyDuration)
	defer stop()
	for h.round = 1; h.round <= *historyRounds || longer.Err() == nil; h.round++ {
		for range historyRound {
			text, err := h.source.change(h.rng)
			if h.note(text); err != nil {
				h.t.Fatalf("a statement of the application has failed: %s: %v", text, err)
			}
			if h.rng.IntN(150) == 0 {
				h.note("the server crashes")
				h.source.crash()
			}
			if h.each((*historyJob).disturb) == 0 {
				return
			}
			wait.Elapse(time.Second / time.Duration(*historyRate)) // this lets the jobs get ahead between two faults
		}
		h.compare()
		h.each((*historyJob).endRound)
	}
	h.compare() // a copy that was still pending must not have done harm
}

// compare waits until all targets are right.
func (h *history) compare() {
	h.each((*historyJob).start)
	h.must(h.source.mark())
	h.note("the targets are compared")
	right := map[[2]string]bool{}
	h.await(func(j *historyJob) error {
		for _, name := range h.names() {
			if !right[[2]string{j.name, name}] {
				if err := j.check(name); err != nil {
					return fmt.Errorf("table %s: %w", name, err)
				}
			}
			right[[2]string{j.name, name}] = true
		}
		return nil
	})
	h.compared()
}

// await tries each job until that succeeds. It fails those that end, stop a table or take too long.
func (h *history) await(try func(*historyJob) error) {
	pending := map[*historyJob]error{}
	h.each(func(j *historyJob) error { pending[j] = nil; return nil })
	_ = wait.Within(*historyPatience, func() error { // pending has the errors
		wait.Elapse(time.Second) // reading is expensive
		h.each(func(j *historyJob) error {
			if _, waits := pending[j]; !waits {
				return nil
			}
			err := j.watch()
			if err == nil {
				pending[j] = try(j)
			}
			if err != nil || pending[j] == nil {
				delete(pending, j)
			}
			return err
		})
		return unless(len(pending) == 0)
	})
	h.each(func(j *historyJob) error { return pending[j] })
}

// historyJob is a pipeline in a process of its own.
type historyJob struct {
	*user
	h    *history
	name string // of its sink
	sink historySink
	rng  *rand.Rand

	process *exec.Cmd
	ended   chan error // nil while it is down
	log     *os.File   // has the changes, the faults and the job's output
	watched int        // the bytes of log that watch has read

	// evolves says that a job with the behavior exception has failed in this round, and was resumed with evolve.
	evolves bool
	stopped map[string]bool // the targets whose stop is a known exception
	altered map[string]bool // the targets that have a column of their user
	failed  bool
	kills   int
}

func newHistoryJob(h *history, name string, sink historySink) *historyJob {
	j := &historyJob{
		user: newDeployer(h.t), h: h, name: name, sink: sink, rng: h.random(name), stopped: map[string]bool{}, altered: map[string]bool{},
	}
	var err error
	j.log, err = os.CreateTemp("", "weir-history-"+h.name+"-"+name+"-*.log")
	h.must(err)
	h.t.Cleanup(func() {
		j.end(syscall.SIGKILL)
		j.log.Close()
		if h.t.Failed() && (j.failed || h.round <= *historyRounds) {
			h.t.Logf("the changes, the faults and the job's output are in %s", j.log.Name())
		} else {
			os.Remove(j.log.Name())
		}
	})
	return j
}

func (j *historyJob) note(text string) {
	fmt.Fprintf(j.log, "%s ## %s\n", time.Now().Format("15:04:05.000"), text)
}

func (j *historyJob) fail(err error) {
	j.failed = true
	j.end(syscall.SIGKILL)
	j.t.Errorf("%s, in round %d of the seed %d: %v", j.name, j.h.round, *historySeed, err)
}

func (j *historyJob) result() string {
	if j.failed {
		return "FAILED"
	}
	return fmt.Sprintf("ok: %d changes, %d kills", j.h.changes, j.kills)
}

// Tables are named NAME_a or NAME_b, so that a renamed one keeps its target.
const historyFile = `source: {%s, scan.incremental.snapshot.chunk.size: 16, scan.snapshot.max-rows-per-second: 200}
sink: {%s}
route: [{source-table: '\.*.(\.*)_[ab]', sink-table: %s.$1}]
pipeline: {schema.change.behavior: %s}
%s`

func (j *historyJob) manifests() []string {
	saved, _ := filepath.Glob(j.dir + "/checkpoints/*/chk-*/manifest.json") // the pattern is valid
	return saved
}

// encodedPosition matches the state of a source in a manifest, which is JSON in Base64.
var encodedPosition = regexp.MustCompile(`ey[\w+/]+=*`)

func (j *historyJob) hasListedTables() bool {
	return slices.ContainsFunc(j.manifests(), func(name string) bool {
		manifest, _ := os.ReadFile(name) // a newer checkpoint may have replaced it
		return slices.ContainsFunc(encodedPosition.FindAllString(string(manifest), -1), func(encoded string) bool {
			position, _ := base64.StdEncoding.DecodeString(encoded) // other strings may match too
			return strings.Contains(string(position), "mark_a")
		})
	})
}

// start starts the job, unless it is running.
func (j *historyJob) start() error {
	if j.ended != nil {
		return nil
	}
	var excluded []string
	for _, e := range historyExceptions {
		if e.unselected && e.applies(j, e.table) {
			excluded = append(excluded, e.table+"_a")
		}
	}
	behavior := j.h.behavior
	if j.evolves {
		behavior = "evolve"
	}
	source, sections := j.h.source.keys(j.h.name+"_"+strings.ReplaceAll(j.name, "-", "_"), excluded)
	file := fmt.Sprintf(historyFile, source, j.sink.keys, j.h.name, behavior, sections)
	if err := os.WriteFile(j.dir+"/pipeline.yaml", []byte(file), 0o600); err != nil {
		return err
	}
	command := fmt.Sprint("exec weir run pipeline.yaml --local -v --checkpoint-dir checkpoints --parallelism ", 1+j.rng.IntN(3))
	if j.manifests() != nil {
		command += " --restore latest"
	}
	j.note(command + " # " + behavior)
	process, ended := exec.Command("bash", "-c", command), make(chan error, 1)
	process.Dir, process.Env, process.Stdout, process.Stderr = j.dir, j.env, j.log, j.log
	if err := process.Start(); err != nil {
		return err
	}
	go func() { ended <- process.Wait() }()
	j.process, j.ended = process, ended
	return nil
}

func (j *historyJob) end(signal syscall.Signal) {
	if j.ended != nil {
		j.note("the job gets the signal: " + signal.String())
		j.process.Process.Signal(signal)
		<-j.ended
		j.ended = nil
	}
}

// disturb follows each step. It may end the job, which then stays down for about ten steps.
func (j *historyJob) disturb() error {
	n := j.rng.IntN(100)
	if err := j.watch(); err != nil {
		return err
	}
	switch {
	case j.ended == nil && n < 10:
		return j.start()
	case j.ended != nil && n < 3:
		j.kills++
		j.end(syscall.SIGKILL)
	case n == 3:
		j.end(syscall.SIGTERM)
	}
	return nil
}

var stoppedLine = regexp.MustCompile(`(?m)^.*a table is stopped.*reload JOB \w+\.(\w+)_[ab].*$`)

// watch fails if the job has ended, or has stopped a table. It resumes a job that has failed as the behavior exception demands.
func (j *historyJob) watch() error {
	hasEnded := len(j.ended) > 0
	all, err := os.ReadFile(j.log.Name())
	if err != nil {
		return err
	}
	text := string(all[j.watched:])
	text = text[:strings.LastIndexByte(text, '\n')+1]
	j.watched += len(text)
	for _, stop := range stoppedLine.FindAllStringSubmatch(text, -1) {
		if !slices.ContainsFunc(historyExceptions, func(e historyException) bool {
			return e.applies(j, stop[1]) && e.stop != "" && strings.Contains(stop[0], e.stop)
		}) {
			return errors.New(stop[0])
		}
		j.stopped[stop[1]] = true
	}
	if !hasEnded {
		return nil
	}
	failure, last := <-j.ended, all[max(0, len(all)-1500):]
	j.ended = nil
	if j.h.behavior != "exception" || j.evolves || failure == nil {
		return fmt.Errorf("the job has ended (%v):\n%s", failure, last)
	}
	j.evolves = true // any other cause ends it again
	return j.start()
}

// endRound follows a comparison. The user of the targets alters one of those that are never dropped.
func (j *historyJob) endRound() error {
	if j.h.behavior == "exception" && !j.evolves && j.h.reshaped {
		return errors.New("the columns of a table have changed, and the job has not failed")
	}
	if j.evolves {
		j.end(syscall.SIGTERM)
		j.evolves = false
	}
	if name := pickOne(j.rng, renamedTables...); j.sink.alter != nil && !j.altered[name] {
		j.note("the user alters the target " + name)
		j.altered[name] = true
		return j.sink.alter(j.h.name, name)
	}
	return nil
}

//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

var (
	historySource   = flag.String("history.source", "", "the source of TestRandomHistory: postgres, mariadb, mysql or mongodb")
	historySeed     = flag.Uint64("history.seed", 1, "its seed")
	historyDuration = flag.Duration("history.duration", 2*time.Minute, "after how long it begins its last comparison")
	historyRate     = flag.Int("history.rate", 5, "how many transactions and DDL statements it issues in a second")
	historyPatience = flag.Duration("history.patience", 5*time.Minute, "how long the tables may take to become equal")
)

// historyRound is the number of steps between two comparisons.
const historyRound = 200

// historyDatabase is a source that makes random changes to itself.
type historyDatabase interface {
	// keys returns those of the section "source".
	keys() string
	server() *servertest.Server
	// change makes a change, and describes it. Many fail, since they name a table or a column that is not there.
	change(*rand.Rand) (string, error)
	// mark sets the value in the table mark_a.
	mark(n int) error
	// dump returns the names of the tables, and their lines as dump.py has them.
	dump() (tables, lines []string, _ error)
}

// Tables are named NAME_a or NAME_b, so that a route leads both to one target. Some are renamed, and others are dropped: a target refuses
// to mix a new table with one that was dropped under another name.
var renamedTables, droppedTables = []string{"r", "s"}, []string{"d", "e"}

func targetOf(table string) string { return table[:len(table)-len("_a")] }

const historyFile = `source: {%s}
sink: {type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: %s/lake, sink.compaction.enabled: true,
  table.properties.write.metadata.delete-after-commit.enabled: true, table.properties.flink-maintenance.expire-snapshots.enabled: true,
  table.properties.flink-maintenance.expire-snapshots.max-snapshot-age-seconds: 120}
route: [{source-table: '\.*.(\.*)_[ab]', sink-table: lake.$1}]
pipeline: {schema.change.behavior: try_evolve}
`

// history is a pipeline in a process of its own, and PyIceberg in another.
type history struct {
	*user
	db        historyDatabase
	rng       *rand.Rand
	job       *exec.Cmd
	ended     chan error // nil while no job runs
	log       *os.File   // has the changes, the faults and the job's output
	questions io.Writer
	answers   *json.Decoder
	counts    map[string]int
}

// Random transactions and DDL go through a pipeline into Iceberg, while its process and the server are killed. The seed fixes the
// changes and the faults, but not how far the job has come at each.
func TestRandomHistory(t *testing.T) {
	if *historySource == "" {
		t.Skip("make test-pipeline-histories runs this")
	}
	h := &history{user: newDeployer(t), rng: rand.New(rand.NewPCG(*historySeed, 0)), counts: map[string]int{}}
	if *historySource == "mongodb" {
		h.db = newMongoHistory(t)
	} else {
		h.db = newSQLHistory(t, *historySource == "postgres")
	}
	h.prepare()
	h.start()
	running, stop := context.WithTimeout(t.Context(), *historyDuration)
	defer stop()
	for round := 1; running.Err() == nil; round++ {
		for steps := 0; steps < historyRound && running.Err() == nil; steps++ {
			h.step()
			wait.Elapse(time.Second / time.Duration(*historyRate)) // the rate leaves CPU time for other work
		}
		h.compare(round)
	}
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) prepare() {
	h.must(os.WriteFile(filepath.Join(h.dir, "pipeline.yaml"), fmt.Appendf(nil, historyFile, h.db.keys(), h.dir), 0o600))
	h.shell("weir run pipeline.yaml --check")
	var err error
	h.log, err = os.CreateTemp("", "weir-history-*.log")
	h.must(err)
	reader := exec.CommandContext(h.t.Context(), os.Getenv("WEIR_TEST_PIPELINES")+"/python/bin/python3", "-W", "ignore",
		"testdata/pipeline/dump.py", h.dir+"/lake/lake")
	h.questions, _ = reader.StdinPipe()
	out, _ := reader.StdoutPipe()
	reader.Stderr, h.answers = os.Stderr, json.NewDecoder(out)
	h.must(reader.Start())
	h.t.Cleanup(func() {
		h.end(syscall.SIGKILL)
		reader.Wait()
		h.log.Close()
		if h.t.Failed() {
			h.t.Logf("the changes, the faults and the job's output are in %s", h.log.Name())
		} else {
			os.Remove(h.log.Name())
		}
	})
}

func (h *history) note(kind, text string) {
	h.counts[kind]++
	fmt.Fprintf(h.log, "%s %s: %s\n", time.Now().Format("15:04:05.000"), kind, text)
}

// start starts the job, unless it is running.
func (h *history) start() {
	if h.ended != nil {
		return
	}
	command := fmt.Sprintf("exec weir run pipeline.yaml --local --checkpoint-dir checkpoints -D execution.checkpointing.interval=3s "+
		"--parallelism %d", 1+h.rng.IntN(3))
	if saved, _ := filepath.Glob(h.dir + "/checkpoints/*/chk-*/manifest.json"); saved != nil {
		command += " --restore latest"
	}
	h.note("starts", command)
	job, ended := exec.Command("bash", "-c", command), make(chan error, 1)
	job.Dir, job.Env, job.Stdout, job.Stderr = h.dir, h.env, h.log, h.log
	h.must(job.Start())
	go func() { ended <- job.Wait() }()
	h.job, h.ended = job, ended
}

func (h *history) end(signal syscall.Signal) {
	if h.ended != nil {
		h.job.Process.Signal(signal)
		<-h.ended
		h.ended = nil
	}
}

func (h *history) checkJob() {
	if len(h.ended) > 0 {
		out, _ := os.ReadFile(h.log.Name())
		h.t.Fatalf("the job has ended:\n%s", out[max(0, len(out)-3000):])
	}
}

var ddlWord = regexp.MustCompile(`(?i)(^|; )(alter|create|drop|truncate|rename|vacuum|optimize|flush|\$out) `)

func kindOfChange(text string) string {
	if ddlWord.MatchString(text) {
		return "DDL"
	}
	return "transactions"
}

func (h *history) step() {
	h.checkJob()
	for range 10 {
		text, err := h.db.change(h.rng)
		if err == nil {
			h.note(kindOfChange(text), text)
			break
		}
		h.note("refused", fmt.Sprint(text, ": ", err))
	}
	switch n := h.rng.IntN(300); {
	case h.ended == nil && n < 30:
		h.start()
	case h.ended != nil && n < 3:
		h.note("kills", "the job")
		h.end(syscall.SIGKILL)
	case h.ended != nil && n < 5:
		h.note("stops", "the job")
		h.end(syscall.SIGTERM)
	case n == 30:
		h.note("crashes", "the server")
		h.db.server().Kill()
		h.db.server().Start()
	}
}

func (h *history) read(tables ...string) ([]string, error) {
	fmt.Fprintln(h.questions, strings.Join(tables, " "))
	var answer struct {
		Rows  []string
		Error string
	}
	h.must(h.answers.Decode(&answer))
	if answer.Error != "" {
		return nil, errors.New(answer.Error)
	}
	slices.Sort(answer.Rows)
	return answer.Rows, nil
}

// compare waits until each table equals its target.
func (h *history) compare(round int) {
	h.start()
	wait.For(h.t, "the server answers", func() error { return h.db.mark(round) })
	tables, want, err := h.db.dump()
	h.must(err)
	slices.Sort(want)
	marked := func(line string) bool { return strings.HasPrefix(line, "mark: ") && slices.Contains(want, line) }
	err = wait.Within(*historyPatience, func() error {
		h.checkJob()
		wait.Elapse(time.Second) // reading is expensive
		got, err := h.read("mark")
		if err == nil && slices.ContainsFunc(got, func(line string) bool { return !marked(line) }) {
			return fmt.Errorf("the last change has not arrived: %q", got)
		}
		if err == nil {
			got, err = h.read(tables...)
		}
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("only in the targets:\n%s\nonly in the source:\n%s", linesNotIn(got, want), linesNotIn(want, got))
		}
		return err
	})
	if err != nil {
		h.t.Fatalf("round %d of the seed %d: %v", round, *historySeed, err)
	}
	h.note("comparisons", "equal")
	h.t.Logf("%d tables with %d rows are equal after %v", len(tables), len(want)-len(tables), h.counts)
}

// linesNotIn shows the difference of two sorted multisets.
func linesNotIn(all, others []string) string {
	var extra []string
	for _, line := range all {
		at, found := slices.BinarySearch(others, line)
		if others = others[at:]; found {
			others = others[1:]
		} else {
			extra = append(extra, fmt.Sprintf("%.200s", line))
		}
	}
	return fmt.Sprintf("%d lines\n%s", len(extra), strings.Join(extra[:min(10, len(extra))], "\n"))
}

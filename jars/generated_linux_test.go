package jars_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/web/client"
)

var (
	firstJob       = flag.Int("generated.first", 0, "the number of the first job of TestGeneratedPrograms")
	jobCount       = flag.Int("generated.jobs", len(routes), "how many jobs it runs")
	programsPerJob = flag.Int("generated.programs", 20, "how many programs a job has")
)

// route is how a job goes from Flink to Weir and back: its backends, and how Flink ends it.
type route struct {
	first, weir, last, ending string
	settings                  []string
}

const (
	compressed  = "execution.checkpointing.snapshot-compression=true"
	incremental = "execution.checkpointing.incremental=true"
	retained    = "execution.checkpointing.externalized-checkpoint-retention=RETAIN_ON_CANCELLATION"
)

var routes = []route{
	{"rocksdb", "rocksdb", "rocksdb", "cancel", []string{incremental}},
	{"hashmap", "hashmap", "hashmap", "cancel", []string{compressed}},
	{"rocksdb", "hashmap", "rocksdb", "NATIVE", nil},
	{"hashmap", "rocksdb", "hashmap", "NATIVE", nil},
	{"rocksdb", "rocksdb", "rocksdb", "cancel", []string{"state.backend.rocksdb.timer-service.factory=HEAP"}},
	{"hashmap", "pebble", "hashmap", "cancel", []string{"execution.checkpointing.file-merging.enabled=true"}},
	{"rocksdb", "rocksdb", "rocksdb", "CANONICAL", []string{compressed}},
}

// generatedJob is a job of Generated.java. Its number decides its seeds, its route and its parallelisms.
type generatedJob struct {
	route
	number int
	dir    string
}

// stage returns the argument for a part of the job, which reads up to the event 300 times the stage's number.
func (j generatedJob) stage(dir string, stage int, backend, ending string, settings ...string) string {
	behaviour := "PORTABLE"
	if onRocksDB := j.first == "rocksdb"; onRocksDB == (j.weir == "rocksdb") {
		behaviour = map[bool]string{true: "ROCKSDB", false: "HEAP"}[onRocksDB]
	}
	return strings.Join(append([]string{
		dir, fmt.Sprint(1000 * j.number), fmt.Sprint(*programsPerJob), behaviour, fmt.Sprint(300 * stage), ending,
		"state.backend.type=" + backend, fmt.Sprint("parallelism.default=", 1+(j.number+stage)%3), "restart-strategy.type=none",
		fmt.Sprint("pipeline.object-reuse=", j.number/2%2 == 0), "state.backend.rocksdb.memory.managed=false",
		"taskmanager.memory.segment-size=4kb", "heartbeat.timeout=600000", // for hundreds of tasks on a busy machine
	}, settings...), "\n")
}

// Random programs go from Flink to Weir and back, at another parallelism each time. Their output equals that of one run on Flink.
func TestGeneratedPrograms(t *testing.T) {
	eachSDK(t, func(s suite) {
		_, c := startNodes(s, 1, 3)
		for first, end := *firstJob, *firstJob+*jobCount; first < end; first += len(routes) {
			runGenerated(s, c, first, min(first+len(routes), end))
		}
	})
}

// runGenerated runs the stages on Flink of some jobs in two JVMs.
func runGenerated(s suite, c *client.Client, first, end int) {
	var jobs []generatedJob
	begin, finish := []string{"Generated"}, []string{"Generated"}
	for n := first; n < end; n++ {
		j := generatedJob{routes[n%len(routes)], n, s.TempDir()}
		settings := append([]string{"execution.checkpointing.dir=file://" + j.dir + "/flink"}, j.settings...)
		if j.ending == "cancel" {
			settings = append(settings, retained)
		}
		jobs, begin = append(jobs, j), append(begin, j.stage(j.dir, 1, j.first, j.ending, settings...))
	}
	onFlink := s
	onFlink.extraTime = time.Duration(len(jobs)) * patience
	onFlink.flink(begin...)
	for _, j := range jobs {
		finish = append(finish, j.stage(j.dir, 3, j.last, "finish", "execution.state-recovery.path="+j.onWeir(s, c)),
			j.stage(j.dir+"/whole", 3, j.first, "finish", "parallelism.default=1"))
	}
	onFlink.flink(finish...)
	for _, j := range jobs {
		s.Run(fmt.Sprint("job", j.number), func(t *testing.T) {
			suite{T: t}.sameLines(s.contents(j.dir+"/out"), s.contents(j.dir+"/whole/out"))
		})
	}
}

// onWeir runs the second stage, and returns the savepoint for Flink. Every fifth job makes that of an incremental checkpoint.
func (j generatedJob) onWeir(s suite, c *client.Client) string {
	stage := j.stage(j.dir, 2, j.weir, "detach", incremental, retained)
	id := strings.TrimSpace(s.run("-d", "-s", s.newestOfFlink(j.dir+"/flink"), "-c", "Generated", s.jar, stage))
	s.awaitFile(c, id, j.dir+"/at600")
	if j.number%5 != 0 {
		return s.forFlink("stop", id)
	}
	_, err := s.command(s.node, "cancel", id)
	s.must(err)
	s.converts("-c", "Generated", filepath.Join(os.Getenv("WEIR_EXECUTION_CHECKPOINTING_DIR"), id), j.dir+"/converted", s.jar, stage)
	return j.dir + "/converted"
}

// newestOfFlink returns the savepoint or the checkpoint that a job has left in its folder of dir.
func (s suite) newestOfFlink(dir string) string {
	found, err := filepath.Glob(dir + "/*/*/_metadata")
	if len(found) == 0 {
		s.Fatalf("Flink has left nothing in %s: %v", dir, err)
	}
	slices.SortStableFunc(found, func(a, b string) int { return len(a) - len(b) }) // chk-10 follows chk-9
	return filepath.Dir(found[len(found)-1])
}

// forFlink runs the command stop or savepoint, and returns the canonical savepoint.
func (s suite) forFlink(args ...string) string {
	out, err := s.command(slices.Concat([]string{"env", "JAVA_TOOL_OPTIONS=" + cheapOptions, s.node}, args,
		[]string{"--type", "canonical", "--json"})...)
	s.must(err)
	var done struct{ FlinkSavepoint string }
	s.must(json.Unmarshal([]byte(out), &done))
	return done.FlinkSavepoint
}

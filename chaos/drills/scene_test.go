//go:build linux

package drills

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

// scene is the job or table of one drill. Its methods fail the test at an error.
type scene struct {
	*cluster
	t     *testing.T
	name  string
	home  string // its files
	files atomic.Int64
}

func newScene(t *testing.T, c *cluster, name string) *scene {
	s := &scene{cluster: c, t: t, name: name, home: c.dir + "/" + name}
	must(t, os.MkdirAll(s.home+"/in", 0o755))
	t.Cleanup(func() { c.try("cancel", name) }) // to save CPU; it may have ended
	return s
}

// ownCluster moves the scene to new nodes, one for each string of flags.
func (s *scene) ownCluster(flags ...string) {
	defer takeTurn()()
	s.cluster = newCluster(s.t, *speedup, flags...)
}

// turns limits the servers that start and the commands that run at once. All together would starve the nodes, and scrapes would time out.
var turns = make(chan struct{}, 2)

func takeTurn() (done func()) {
	turns <- struct{}{}
	return func() { <-turns }
}

// expand replaces $NAME and $HOME.
func (s *scene) expand(text string) string {
	return strings.NewReplacer("$NAME", s.name, "$HOME", s.home).Replace(text)
}

// either selects the series of the scene's job or table, and those of the cluster itself.
func (s *scene) either(metric, matchers string) string {
	return s.expand(metric + `{job_name=~"|(` + tableJob + `)?$NAME", table_name=~"|$NAME", ` + matchers + "}")
}

func (s *scene) weir(args ...string) {
	s.t.Helper()
	defer takeTurn()()
	_, err := s.try(args...)
	must(s.t, err)
}

func (s *scene) sql(script string) {
	s.t.Helper()
	s.weir("sql", "-e", s.expand(script))
}

// submission is the command for a script whose job has the scene's name.
func (s *scene) submission(script string, flags ...string) []string {
	return append([]string{"sql", "-e", s.expand("SET 'pipeline.name' = '$NAME';\n" + script)}, flags...)
}

func (s *scene) submit(script string, flags ...string) {
	s.t.Helper()
	s.weir(s.submission(script, flags...)...)
}

// awaitCheckpoints waits until the scene's job is past its start.
func (s *scene) awaitCheckpoints() {
	s.t.Helper()
	s.awaitSeries(s.t, s.either("flink_jobmanager_job_numberOfCompletedCheckpoints", "")+" >= 2")
}

// awaitHealthyTable waits until the scene's table is complete.
func (s *scene) awaitHealthyTable() {
	s.t.Helper()
	s.awaitSeries(s.t, s.either("weir_jobmanager_table_health", `status="healthy"`))
}

// feed adds a file to $HOME/in, and returns its path.
func (s *scene) feed(lines ...string) string {
	name := fmt.Sprint("/", s.files.Add(1), ".csv")
	write(s.t, s.home+name, strings.Join(lines, "\n")+"\n")
	must(s.t, os.Rename(s.home+name, s.home+"/in"+name))
	return s.home + "/in" + name
}

// trickle calls send every two seconds until the drill ends.
func (s *scene) trickle(send func()) {
	var sender sync.WaitGroup
	s.t.Cleanup(sender.Wait)
	sender.Go(func() {
		for s.t.Context().Err() == nil {
			send()
			wait.Elapse(2 * time.Second) // the rate of the input
		}
	})
}

// Parts of scripts.
const (
	inFiles    = ` (k BIGINT, v BIGINT) WITH ('connector' = 'filesystem', 'path' = '$HOME/in', 'format' = 'csv'`
	watched    = inFiles + `, 'source.monitor-interval' = '1 s');`
	generated  = ` (k BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '1', 'fields.k.min' = '1', 'fields.k.max' = '9');`
	nowhere    = `CREATE TEMPORARY TABLE nowhere (n BIGINT) WITH ('connector' = 'blackhole');`
	ticks      = `CREATE TEMPORARY TABLE ticks` + generated + nowhere
	counting   = ticks + `INSERT INTO nowhere SELECT COUNT(*) FROM ticks GROUP BY k`
	dividing   = `CREATE TEMPORARY TABLE src` + watched + nowhere + `INSERT INTO nowhere SELECT k / v FROM src`
	freshTable = ` FRESHNESS = INTERVAL '2' SECOND AS `
)

// resume starts the scene's job again from its last checkpoint.
func (s *scene) resume() {
	out, err := s.try("why", s.name, "--json")
	must(s.t, err)
	var d struct{ Job struct{ ID string } }
	must(s.t, json.Unmarshal([]byte(out), &d))
	s.weir("resume", d.Job.ID, "--from-savepoint", d.Job.ID)
}

//go:build linux

package drills

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
)

const oneOfThree = "--bootstrap-expect 3 --slots 4"

var nodeDrills = []drill{
	{"no_free_slot", "WeirJobDoesNotRun", "waiting for slots", "cancel another job", func(s *scene) func() {
		s.ownCluster("--slots 1")
		s.sql("SET 'pipeline.name' = 'first';" + counting)
		s.spawn(s.t, s.name, s.command(s.submission(counting)...))
		return func() { s.weir("cancel", "first") }
	}},
	{"dead_node", "WeirNodeIsDown", "is not running.* no longer responds", "start it again", func(s *scene) func() {
		s.ownCluster("--roles jobmanager", "--roles taskmanager --slots 1")
		s.submit(counting)
		s.awaitCheckpoints()
		s.nodes[1].Kill()
		return func() { s.start(s.nodes[1]) }
	}},
	{"no_majority", "WeirHasNoLeader", "no leader", "start those that are down", func(s *scene) func() {
		s.ownCluster(oneOfThree, oneOfThree, oneOfThree)
		s.submit(counting)
		s.awaitCheckpoints()
		s.nodes[1].Kill()
		s.nodes[2].Kill()
		return func() {
			s.start(s.nodes[1])
			s.start(s.nodes[2])
		}
	}},
	{"failure_then_election", "WeirJobHasFailed", "has failed: .*(?i:division by zero)", "weir cancel", func(s *scene) func() {
		s.ownCluster(oneOfThree, oneOfThree, oneOfThree)
		s.failJob()
		const failure = `weir_jobmanager_job_problem{cause="job_failed", instance!=%q}`
		leader := s.awaitSeries(s.t, fmt.Sprintf(failure, ""))["instance"]
		s.nodes[slices.Index(s.addresses(), leader)].Kill()
		s.awaitSeries(s.t, fmt.Sprintf(failure, leader))
		return func() { s.weir("cancel", s.name) }
	}},
	{"full_disk", "WeirDiskIsFull", "no space left on device", "free space", func(s *scene) func() {
		disk := s.home + "/in"
		s.mountSmallDisk(disk)
		s.ownCluster("-D execution.checkpointing.tolerable-failed-checkpoints=1000 -D execution.checkpointing.dir=" + disk)
		s.submit(counting)
		s.awaitCheckpoints()
		eventually(s.t, "checkpoints fail", func() error { // the deletion of an old one may make room again
			s.fill(disk)
			all, err := s.alertsOf(s.name)
			if err == nil && all["WeirCheckpointsFail"].State != "firing" {
				err = errors.New("there is no such alert")
			}
			return err
		})
		return func() { must(s.t, os.Remove(disk+"/ballast")) }
	}},
	{"full_taskmanager", "WeirDiskIsFull", "^taskmanager.* lacks space", "free space", func(s *scene) func() {
		disk := s.home + "/in"
		s.mountSmallDisk(disk)
		s.ownCluster("--roles jobmanager", "--roles taskmanager --slots 1 --data-dir "+disk+"/data")
		s.submit(counting)
		s.awaitCheckpoints()
		s.fill(disk)
		return func() { must(s.t, os.Remove(disk+"/ballast")) }
	}},
	// The job is healthy, so only the node's log names the cause.
	{"refusing_collector", "WeirReporterDropsMetrics", "has no bottleneck", "Start its receiver", func(s *scene) func() {
		var started atomic.Bool
		collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !started.Load() {
				w.WriteHeader(http.StatusNotFound)
			}
		}))
		s.t.Cleanup(collector.Close)
		options := " factory.class=otel interval=2s exporter.protocol=HTTP exporter.endpoint=" + collector.URL
		s.ownCluster(strings.ReplaceAll(options, " ", " -D metrics.reporter.r."))
		s.submit(counting)
		return func() {
			if !strings.Contains(read(s.t, s.nodes[0].Log), "metrics cannot be sent") {
				s.t.Error("the log does not name the cause")
			}
			started.Store(true)
		}
	}},
	{"busy_neighbour", "WeirJobWaitsForCPU", "waits for CPU .* job greedy uses", "Stop that job", func(s *scene) func() {
		s.ownCluster("--slots 2")
		busy := strings.Replace(ticks, "second' = '1'", "second' = '1000000000'", 1) +
			"INSERT INTO nowhere SELECT CHAR_LENGTH(SHA256(CAST(k AS STRING))) FROM ticks"
		s.submit(busy)
		s.sql("SET 'pipeline.name' = 'greedy';" + busy)
		return func() { s.weir("cancel", "greedy") }
	}},
}

// fill takes the free space of a small disk with the file ballast.
func (s *scene) fill(disk string) {
	if err := os.WriteFile(disk+"/ballast", make([]byte, 1<<20), 0o644); !errors.Is(err, syscall.ENOSPC) {
		s.t.Fatal("the disk is not full:", err)
	}
}

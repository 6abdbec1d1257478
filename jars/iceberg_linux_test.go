package jars_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// withIceberg gives both Flink and Weir Hadoop, and returns the arguments with which Weir runs Lake.java.
func (s *suite) withIceberg() []string {
	lake, hadoop := filepath.Join(filepath.Dir(s.jar), "lake.jar"), strings.Join(s.hadoop(), ":")
	s.Setenv("HADOOP_CLASSPATH", hadoop)
	s.libraries = strings.Join([]string{s.libraries, lake, hadoop, filepath.Join(filepath.Dir(s.node), "jars", "iceberg", "*")}, ":")
	return []string{"-C", s.jar, lake}
}

// Flink is no oracle: with checkpoints, it leaves the last rows of this release of the sink uncommitted.
func TestIcebergSinkCommitsItsLastRows(t *testing.T) {
	withSDKs(t, func(s suite) {
		dir := s.TempDir()
		s.run(slices.Concat([]string{"--local", "-Drestart-strategy=none"}, s.withIceberg(), []string{"bounded", dir})...)
		var want []byte
		for n := range 300 {
			want = fmt.Appendf(want, "Record(%d, %d, 0)\n", n/100, n%100)
		}
		s.sameLines(s.flink("Lake", "read", dir), string(want))
	}, "flink1")
}

// A job with idleness and state on RocksDB reads four partitions, of which one is empty. Weir takes it over with a
// backlog, in which each partition waits for its turn for longer than the timeout of idleness. The job is rescaled, and
// its JVM and its node are killed. The table must equal that of a job which has only run on Flink.
func TestTakeOverFromKafkaToIceberg(t *testing.T) { withSDKs(t, takeOverToIceberg, "flink1") }

func takeOverToIceberg(s suite) {
	const stopped, backlog, all, end = "3000", "48000", "60010", "59999" // numbers of events, and the end of the last whole window
	lake, dir, oracle := s.withIceberg(), s.TempDir(), s.TempDir()
	kafka, _ := servertest.Kafka(s, 4)
	s.flink("Lake", "produce", dir, kafka.Address, "0", stopped)
	from := savepointOf(s.flink("Lake", "stream", dir, kafka.Address, "1999"))
	s.flink("Lake", "produce", dir, kafka.Address, stopped, backlog)

	s.must(os.WriteFile(dir+"/slow", nil, 0o600))
	nodes, c := startNodes(s, 1, 3)
	id := strings.TrimSpace(s.run(slices.Concat([]string{"-d", "-s", from}, lake, []string{"stream", dir, kafka.Address, end, "detached"})...))
	s.awaitFile(c, id, dir+"/seen17000")
	s.must(c.Rescale(s.Context(), id, 3))
	s.await(c, id, "the rescale", func() bool { j, _ := c.Job(s.Context(), id); return j.Parallelism == 3 && j.State == "RUNNING" })
	s.awaitCheckpoint(c, id)
	killJVM(s, nodes[0])
	s.awaitCheckpoint(c, id)
	nodes[0].Kill()
	s.must(os.Remove(dir + "/slow"))
	s.flink("Lake", "produce", dir, kafka.Address, backlog, all) // not to a running job, whose idle partitions would make some late
	nodes[0].Start()
	s.awaitFile(c, id, dir+"/reached"+end)
	_, err := s.command(s.node, "stop", id, "--savepoint-dir", s.TempDir())
	s.must(err)

	s.flink("Lake", "stream", oracle, kafka.Address, end)
	want := s.flink("Lake", "read", oracle)
	if rows := strings.Count(want, "\n"); rows != 11*60 {
		s.Errorf("Flink has written %d rows, want one for each of 11 keys in 60 windows", rows)
	}
	s.sameLines(s.flink("Lake", "read", dir), want)
}

package jars_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// converts returns all that the command convert-savepoint prints.
func (s suite) converts(args ...string) string {
	s.Helper()
	out, err := exec.CommandContext(s.Context(), s.node, append([]string{"convert-savepoint", cheapJVM}, args...)...).CombinedOutput()
	if err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// The job has all kinds of state, an enumerator, open files of a sink, a source that has ended, and no uids where Weir changes its
// chains. It starts with RocksDB's behaviour, and resumes on Weir with that of the heap. Flink gets a savepoint that was moved.
func TestFlinkResumesFromWeir(t *testing.T) {
	eachSDK(t, func(s suite) {
		startNodes(s, 1, 3)
		whole, dir := s.inputs(), s.inputs()
		s.must(os.WriteFile(dir+"/closed", nil, 0o600)) // Weir closes a source only at the end of the job
		from := savepointOf(s.run("-p", "2", "-c", "Resumed", s.jar, dir, "1050", "state.backend.type=rocksdb"))
		from = savepointOf(s.run("-p", "3", "-s", from, "-c", "Resumed", s.jar, dir, "2050"))
		s.converts("-c", "Resumed", from, dir+"/converted", s.jar, dir, "2050")
		s.must(os.Rename(dir+"/converted", dir+"/moved"))
		s.flink("Resumed", dir, "3000", "parallelism.default=2", "execution.state-recovery.path="+dir+"/moved")
		s.flink("Resumed", whole, "3000", "parallelism.default=1")
		s.sameLines(s.contents(dir+"/out"), s.contents(whole+"/out"))
	})
}

// The job's jar is no longer where it was at submission.
func TestFlinkCommitsWhatWasPending(t *testing.T) {
	eachSDK(t, func(s suite) {
		_, c := startNodes(s, 1, 2)
		dir := s.TempDir()
		s.must(os.Symlink(s.jar, dir+"/job.jar"))
		id := strings.TrimSpace(s.run("-d", "-c", "Pending", dir+"/job.jar", dir))
		s.must(os.Remove(dir + "/job.jar"))
		s.awaitFile(c, id, dir+"/written")
		if _, err := s.command(s.node, "stop", "--type", "canonical", id); err == nil || !strings.Contains(err.Error(), "--jar") {
			s.Fatalf("a stop without the jar: %v", err)
		}
		s.sameLines(s.flink("Pending", dir, s.forFlink("savepoint", "--jar", s.jar, id, dir)), "committed a\ncommitted b\ncommitted c\n")
	})
}

func TestFlinkGetsRawStateAndHooks(t *testing.T) {
	eachSDK(t, func(s suite) {
		startNodes(s, 1, 3)
		own, back := s.TempDir(), s.TempDir()
		from := savepointOf(s.run("-c", "Masters", s.jar, own))
		s.converts("-c", "Masters", from, own+"/converted", s.jar, own, from)
		s.flink("Masters", back, own+"/converted")
		s.sameLines(s.contents(own+"/out"), s.contents(back+"/out"))
	})
}

// Weir reads the result, because Flink would refuse the kinds that were guessed for reducing and aggregating states.
func TestConversionOfRelease04Warns(t *testing.T) {
	withSDKs(t, func(s suite) {
		to := s.TempDir()
		if out := s.converts("-c", "Moved", "testdata/savepoint-0.4", to, s.jar, to); !strings.Contains(out, "did not store the kinds") {
			s.Error(out)
		}
		dir, _ := s.moved(to, []string{"--local"})
		s.checkSums(dir, "list", "head", "inner")
	}, "flink1")
}

func TestStateOfOneKeyExceedsTheHeap(t *testing.T) {
	withSDKs(t, func(s suite) {
		s.sameLines(s.run("--local", "-Denv.java.opts.taskmanager=-Xmx64m", "-Dstate.backend.type=rocksdb", "-Drestart-strategy=none",
			"-c", "Large", s.jar), "2000000 timers and 100000 entries in order\n")
	}, "flink2")
}

func TestCleanupOfLargeListsAndMaps(t *testing.T) {
	eachSDK(t, func(s suite) {
		s.sameLines(s.run("--local", "-Dstate.backend.type=rocksdb", "-Drestart-strategy=none", "-c", "Large", s.jar, "ttl"),
			"0 old and 10002 new values\n")
	})
}

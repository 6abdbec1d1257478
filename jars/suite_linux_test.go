package jars_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
)

const (
	cheapOptions = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m"
	cheapJVM     = "-Denv.java.opts.all=" + cheapOptions
	// errorsToStderr keeps Flink's log out of its results. Without a configuration, Log4j's core writes to the standard output.
	errorsToStderr = "-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory"
	// These add Flink's restarts and checkpoints to that log. They explain a job that does not end.
	logWarnings    = "-Dorg.apache.logging.log4j.simplelog.level=WARN"
	logCheckpoints = "-Dorg.apache.logging.log4j.simplelog.org.apache.flink.runtime.checkpoint.CheckpointCoordinator.level=INFO"
	// patience is how long a program or a condition may take.
	patience = 5 * time.Minute
)

// suite has what "make test-jars" has built for one SDK.
type suite struct {
	*testing.T
	sdk, node, jar, libraries string
	// extraTime extends the time limit of each command.
	extraTime time.Duration
}

// eachSDK skips the test unless make has started it.
func eachSDK(t *testing.T, test func(suite)) { withSDKs(t, test, "flink1", "flink2") }

func withSDKs(t *testing.T, test func(suite), sdks ...string) {
	bin := os.Getenv("WEIR_TEST_JARS")
	if bin == "" {
		t.Skip("make test-jars runs this with Java and Flink's jars")
	}
	for _, sdk := range sdks {
		t.Run(sdk, func(t *testing.T) {
			dir := filepath.Join(bin, "jars", sdk)
			t.Setenv("FLINK_LIB_DIR", filepath.Join(dir, "sdk"))
			test(suite{t, sdk, filepath.Join(bin, "node"), filepath.Join(dir, "test.jar"), filepath.Join(dir, "lib", "*"), 0})
		})
	}
}

func (s suite) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

// command returns the standard output. The error has the standard error.
func (s suite) command(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(s.Context(), patience+s.extraTime)
	defer cancel()
	var out, log bytes.Buffer
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Stdout, c.Stderr, c.WaitDelay = &out, &log, 10*time.Second
	if err := c.Run(); err != nil {
		return out.String(), fmt.Errorf("%w\n%s", errors.Join(ctx.Err(), err), log.Bytes()[max(0, log.Len()-6000):])
	}
	return out.String(), nil
}

func (s suite) try(args ...string) (string, error) {
	return s.command(append([]string{s.node, "run", cheapJVM}, args...)...)
}

func (s suite) run(args ...string) string {
	s.Helper()
	out, err := s.try(args...)
	s.must(err)
	return out
}

func (s suite) fails(want string, args ...string) {
	s.Helper()
	if _, err := s.try(args...); err == nil || !strings.Contains(err.Error(), want) {
		s.Fatalf("got %v, want an error with %q", err, want)
	}
}

// flink runs a class of the jar on Flink's MiniCluster.
func (s suite) flink(args ...string) string {
	s.Helper()
	out, err := s.command(servertest.Java(append([]string{"-XX:+UseSerialGC", "-Xmx1g", "--add-opens=java.base/java.util=ALL-UNNAMED",
		errorsToStderr, logWarnings, logCheckpoints, "-cp", s.jar + ":" + s.libraries}, args...)...)...)
	s.must(err)
	return out
}

// inputs returns a directory with files in its folder in.
func (s suite) inputs() string {
	dir := s.TempDir()
	os.Mkdir(filepath.Join(dir, "in"), 0o700)
	os.Mkdir(filepath.Join(dir, "empty"), 0o700)
	for file := range 100 {
		var text []byte
		for line := range 15 {
			text = fmt.Appendf(text, "line %d of %d\n", line, file)
		}
		os.WriteFile(filepath.Join(dir, "in", fmt.Sprint(file)), text, 0o600)
	}
	return dir
}

// contents joins the files below dir that are not hidden.
func (s suite) contents(dir string) string {
	var all []byte
	s.must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || e.Name()[0] == '.' {
			return err
		}
		content, err := os.ReadFile(path)
		all = append(all, content...)
		return err
	}))
	return string(all)
}

// sameLines compares two texts, in any order of their lines.
func (s suite) sameLines(weir, flink string) {
	s.Helper()
	surplus := map[string]int{}
	for line := range strings.Lines(weir) {
		surplus[line]++
	}
	for line := range strings.Lines(flink) {
		surplus[line]--
	}
	var differences []string
	for line, n := range surplus {
		if n != 0 {
			differences = append(differences, fmt.Sprintf("%+d %s", n, line))
		}
	}
	if slices.Sort(differences); len(differences) > 0 || flink == "" {
		s.Fatalf("%d of %d lines differ from Flink's:\n%s", len(differences), len(surplus), differences[:min(20, len(differences))])
	}
	s.Logf("%d lines equal Flink's", len(surplus))
}

func TestPipelinesGiveFlinksResults(t *testing.T) {
	eachSDK(t, func(s suite) {
		own, oracle := s.inputs(), s.inputs()
		s.sameLines(s.run("--local", "-Drestart-strategy=none", "-c", "Pipelines", s.jar, own)+s.contents(own+"/out"),
			s.flink("Pipelines", oracle)+s.contents(oracle+"/out"))
	})
}

// The job fails once, after one of its sinks has seen the end of its input.
func TestBatchModeGivesFlinksResults(t *testing.T) {
	eachSDK(t, func(s suite) {
		own, oracle := s.inputs(), s.inputs()
		s.must(os.WriteFile(own+"/fail", nil, 0o600))
		s.sameLines(s.run("--local", "-Drestart-strategy=fixed-delay", "-c", "Batch", s.jar, own)+s.contents(own+"/out"),
			s.flink("Batch", oracle)+s.contents(oracle+"/out"))
	})
}

func TestTablesGiveFlinksResults(t *testing.T) {
	eachSDK(t, func(s suite) {
		startNodes(s, 1, 4)
		oracle := s.TempDir()
		want := s.flink("Tables", oracle) + s.contents(oracle+"/out")
		for _, place := range []string{"--local", "--local=false"} {
			own := s.TempDir()
			s.sameLines(s.run(place, "-c", "Tables", s.jar, own)+s.contents(own+"/out"), want)
		}
	})
}

func TestFlinksExamples(t *testing.T) {
	eachSDK(t, func(s suite) {
		jars, _ := filepath.Glob(s.libraries + "examples-streaming-*")
		if len(jars) == 0 {
			s.Skip("Maven has the examples only for Flink 2")
		}
		got, oracle := "", []string{"Oracle"}
		for _, name := range []string{
			"wordcount.WordCount", "windowing.WindowWordCount", "windowing.SessionWindowing", "sideoutput.SideOutputExample",
		} {
			class := "org.apache.flink.streaming.examples." + name
			got, oracle = got+s.run("--local", "-c", class, jars[0]), append(oracle, class)
		}
		s.sameLines(got, s.flink(oracle...))
	})
}

// The state has 300 MB.
func TestStateExceedsTheHeap(t *testing.T) {
	eachSDK(t, func(s suite) {
		out := s.run("--local", "-p", "2", "-Denv.java.opts.taskmanager=-Xmx96m", "-Dstate.backend.type=rocksdb", "-c", "Limits", s.jar, "state")
		if out != "150000\n" {
			s.Fatalf("got %q, want 0+1+2 visits for each of 50000 keys", out)
		}
	})
}

func TestRefusalNamesEverything(t *testing.T) {
	eachSDK(t, func(s suite) {
		own := map[string]string{"flink1": "iterate", "flink2": `enableAsyncState, in "Keyed Reduce"`}[s.sdk]
		s.fails(`ExternallyInducedSource, in "Source: Custom Source"`+"\n  "+own+"\n  queryable state", "--local", "-c", "Limits", s.jar, "all")
	})
}

// Flink's savepoint has no state of a source that has ended, nor of one that is added later.
func TestSourcesWithoutSavedState(t *testing.T) {
	eachSDK(t, func(s suite) {
		from := savepointOf(s.flink("Extended", s.TempDir()))
		out := s.run("--local", "-Drestart-strategy=none", "-s", from, "-c", "Extended", s.jar)
		if want := "source restored: false, sink restored: true\n"; out != want {
			s.Fatalf("got %q, want %q", out, want)
		}
	})
}

func TestCollectFromAFullSinkDuringACheckpoint(t *testing.T) {
	eachSDK(t, func(s suite) {
		if out := s.run("--local", "-Drestart-strategy=none", "-c", "Limits", s.jar, "collect"); out != "20000\n" {
			s.Fatalf("got %q, want 20000 records", out)
		}
	})
}

func TestBugReports(t *testing.T) {
	want := []string{
		// FLINK-34117: a checkpoint follows the end. FLINK-14231 and FLINK-16383: no timer or notification comes too late.
		"calls [endInput, finish, checkpoint]",
		"flushed",             // apache/iceberg 5642: the output of endInput arrives once
		"windows> 50005000",   // FLINK-39481: interruptible timers lost the last windows
		"No key set",          // FLINK-6061: keyed state in open()
		"'early'",             // FLINK-5279: the error names the state of an operator without keys
		"loader true",         // FLINK-12725: libraries find the jar's classes by the thread's class loader
		"guava [[1, 2], [3]]", // FLINK-39429: a connector needs the shaded Guava of another release
		"failed midway",       // FLINK-28817: a HybridSource is restored in its second source
		"failed last",         // FLINK-32945: the last checkpoint fails
		"checkpointing true",
	}
	for n := range 1000 {
		want = append(want, fmt.Sprint("number ", n))
	}
	eachSDK(t, func(s suite) {
		dir := s.TempDir()
		s.sameLines(s.run("--local", "-c", "Reports", s.jar, dir)+s.contents(dir+"/out"), strings.Join(want, "\n")+"\n")
	})
}

// FlinkKafkaProducer fails once, and must not repeat a record.
func TestConnectorOfFlink116(t *testing.T) {
	withSDKs(t, func(s suite) {
		kafka, _ := servertest.Kafka(s, 1)
		jar := filepath.Join(filepath.Dir(s.jar), "old.jar")
		s.fails("the jar lacks a library", "--local", jar, kafka.Address, s.TempDir())
		clients, _ := filepath.Glob(s.libraries + "kafka-clients-*")
		var want []byte
		for n := range 999 {
			want = fmt.Appendln(want, n)
		}
		startNodes(s, 1, 1)
		out := s.run("-C", "file://"+clients[0], jar, kafka.Address, s.TempDir())
		s.sameLines(strings.Join(regexp.MustCompile(`(?m)^\d+\n`).FindAllString(out, -1), ""), string(want))
	}, "flink1")
}

// The program prints to standard error, which a local run must show.
func TestScalaComesWithTheSDK(t *testing.T) {
	withSDKs(t, func(s suite) {
		jar := filepath.Join(filepath.Dir(s.jar), "scala.jar")
		out, err := exec.CommandContext(s.Context(), s.node, "run", "--local", cheapJVM, "-c", "Words", jar).CombinedOutput()
		if err != nil || !bytes.Contains(out, []byte("Word(a,List(0, 2))")) {
			s.Fatalf("%v\n%s", err, out)
		}
	}, "flink1")
}

// Flink's default planner cannot run Scala's toRetractStream.
func TestScalaTablesGiveFlinksResults(t *testing.T) {
	withSDKs(t, func(s suite) {
		jar := filepath.Join(filepath.Dir(s.jar), "scala.jar")
		s.libraries += ":" + jar
		s.sameLines(s.run("--local", "-c", "Sales", jar, "retract"), s.flink("Oracle", "Sales")+"retract> (false,Sale(tea,2))\n")
	}, "flink1")
}

// The global committer fails once. Flink is no oracle for it: its streaming job ends without the last global commit.
func TestEndOfInputGivesFlinksResults(t *testing.T) {
	eachSDK(t, func(s suite) {
		own, oracle := s.TempDir(), s.TempDir()
		s.must(os.WriteFile(own+"/fail", nil, 0o600))
		want := s.flink("Endings", oracle)
		for n := range 20 {
			want += fmt.Sprintf("%d was committed: true\n%d was committed: true\n", n, 100+n)
		}
		s.sameLines(s.run("--local", "-c", "Endings", s.jar, own)+s.contents(own+"/out"), want)
	})
}

func TestWindowOnOneBranchOfASourceThatKeepsItsLock(t *testing.T) {
	eachSDK(t, func(s suite) { s.sameLines(s.run("--local", "-c", "Habits", s.jar, "branch"), "false [3, 12]\n") })
}

func TestSourceThatIgnoresCancelDoesNotOutliveItsAttempt(t *testing.T) {
	withSDKs(t, func(s suite) {
		s.sameLines(s.run("--local", "-Drestart-strategy=fixed-delay", "-c", "Habits", s.jar, "deaf", s.TempDir()+"/lock"), "7\n")
	}, "flink1")
}

func TestProgramWithoutCheckpointsFails(t *testing.T) {
	withSDKs(t, func(s suite) {
		s.fails("failing once", "--local", "-c", "Habits", s.jar, "sink", s.TempDir()+"/failed")
		s.fails("TimeoutException: always", "--local", "-c", "Habits", s.jar, "timeout")
	}, "flink1")
}

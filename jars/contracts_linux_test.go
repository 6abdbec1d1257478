package jars_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestOperatorsTellTheirInputsApart(t *testing.T) {
	eachSDK(t, func(s suite) { s.sameLines(s.run("--local", "-c", "Inputs", s.jar), s.flink("Inputs")) })
}

// The job resumes at another parallelism from a savepoint of Weir, and then fails once. It also resumes from one of Flink.
func TestRequestsHooksAndRawState(t *testing.T) {
	eachSDK(t, func(s suite) {
		oracle, own, takenOver := s.TempDir(), s.TempDir(), s.TempDir()
		from := savepointOf(s.flink("Masters", oracle))
		want := s.contents(oracle + "/out")
		startNodes(s, 1, 3)
		s.must(os.WriteFile(own+"/fail", nil, 0o600))
		s.run("-c", "Masters", s.jar, own)
		s.sameLines(s.contents(own+"/out"), want)
		if _, err := os.Stat(own + "/fail"); err == nil {
			s.Error("the job has not failed")
		}
		s.run("-c", "Masters", s.jar, takenOver, from)
		s.sameLines(s.contents(takenOver+"/out"), want)
		s.checks(true, []string{"-c", "Masters", s.jar, own, from}, from+" fits", "differs: a master hook")
		s.checks(false, []string{"-s", from, "-c", "Limits", s.jar, "state"}, `state of the master hook "hook"`)
	})
}

// checks runs "check", and looks for texts in its output and its error.
func (s suite) checks(accepted bool, args []string, want ...string) {
	s.Helper()
	out, err := s.command(append([]string{s.node, "check", cheapJVM}, args...)...)
	for _, text := range want {
		if accepted != (err == nil) || !strings.Contains(fmt.Sprint(out, err), text) {
			s.Errorf("%v: got %s%v, want %q", args, out, err, text)
		}
	}
}

func TestCheckRunsNoJob(t *testing.T) {
	withSDKs(t, func(s suite) {
		dir := s.TempDir()
		s.checks(true, []string{"-Dtaskmanager.numberOfTaskSlots=2", "-c", "Limits", s.jar, "file", dir + "/sum"},
			"SDK: Flink 1.20", "differs: the program enables no checkpoints", "ignored: the settings taskmanager.numberOfTaskSlots",
			"refused if used: an ExternallyInducedSource, in Limits$Hooked", `job "file" would be accepted`)
		table := "CREATE TABLE t (n INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '" + dir + "/t')"
		s.checks(true, []string{"-c", "Script", s.jar, table, "INSERT INTO t VALUES (1)"}, "would be accepted")
		s.checks(false, []string{"-c", "Limits", s.jar, "all"}, "iterate", "queryable state")

		const from = "testdata/savepoint-0.4"
		s.checks(true, []string{"-s", from, "-p", "2", "-c", "Moved", s.jar, dir}, from+" fits")
		s.checks(false, []string{"-s", from, "-c", "Limits", s.jar, "state"}, "which the job does not have")
		s.checks(true, []string{"-s", from, "-n", "-c", "Limits", s.jar, "state"}, "would be dropped")
		if written, _ := os.ReadDir(dir); len(written) > 0 {
			s.Errorf("a job has written %v", written)
		}
	}, "flink1")
}

// Release hooks run once after the operators have closed, and then the JVM's shutdown hooks. One that fails or hangs is reported.
func TestHooksRunWhenTheJobHasEnded(t *testing.T) {
	eachSDK(t, func(s suite) {
		program, reported, exits := "hooks", "a hook fails", "worker exits\nworker exits\n"
		if s.sdk == "flink1" {
			program, reported, exits = "hang", "hooks have not returned", ""
		}
		dir := s.TempDir()
		log := s.runForLog("-c", "Callbacks", s.jar, program, dir)
		if got, want := s.contents(dir), "client exits\nclosed\nclosed\nreleased\n"+exits; got != want || !strings.Contains(log, reported) {
			s.Errorf("got %q, want %q and a log with %q:\n%s", got, want, reported, log)
		}
	})
}

func TestJarConfiguresLog4j(t *testing.T) {
	eachSDK(t, func(s suite) {
		log := s.runForLog("-c", "Callbacks", s.jar, "log")
		for _, place := range []string{"client", "worker"} {
			for _, api := range []string{"Log4j 2", "Log4j 1", "SLF4J"} {
				if want := "DEBUG " + place + " - " + api; !strings.Contains(log, want) || strings.Contains(log, "hidden") {
					s.Fatalf("want %q and nothing hidden in\n%s", want, log)
				}
			}
		}
	})
}

func TestMeterHasARate(t *testing.T) {
	withSDKs(t, func(s suite) { s.sameLines(s.run("--local", "-p", "1", "-c", "Callbacks", s.jar, "rate"), "1\n") }, "flink2")
}

// runForLog runs a jar locally, and returns its standard output and error.
func (s suite) runForLog(args ...string) string {
	s.Helper()
	out, err := exec.CommandContext(s.Context(), s.node, append([]string{"run", "--local", cheapJVM}, args...)...).CombinedOutput()
	if err != nil || strings.Contains(string(out), "sun.misc.Unsafe has been called") {
		s.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

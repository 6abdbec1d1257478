package jars_test

import (
	"os"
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
		s.fails(`state of the master hook "hook"`, "-s", from, "-c", "Limits", s.jar, "state")
	})
}

package jars_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

func TestBackpressureIsNotIdleness(t *testing.T) {
	eachSDK(t, func(s suite) {
		s.sameLines(s.run("--local", "-c", "Stalled", s.jar, s.TempDir()),
			"splits: 0 late, idle false\nassigner: 0 late, idle false\nsilent: 0 late, idle true\n")
	})
}

func TestRecordsBeforeTheLastBarrier(t *testing.T) {
	eachSDK(t, func(s suite) {
		s.sameLines(s.run("--local", "-Drestart-strategy=none", "-c", "Tallies", s.jar), s.flink("Tallies"))
	})
}

// The job on Weir fails once, so that it also reads stored state.
func TestStateBehavesLikeRocksDB(t *testing.T) {
	eachSDK(t, func(s suite) {
		own, oracle := s.TempDir(), s.TempDir()
		s.must(os.WriteFile(own+"/fail", nil, 0o600))
		s.flink("Bytes", oracle)
		s.run("--local", "-c", "Bytes", s.jar, own)
		s.sameLines(s.contents(own+"/out"), s.contents(oracle+"/out"))
		if _, err := os.Stat(own + "/fail"); err == nil {
			s.Error("the job has not failed")
		}
	})
}

func TestBackendOfTheNodesDecidesHowStateBehaves(t *testing.T) {
	withSDKs(t, func(s suite) {
		s.Setenv("WEIR_STATE_BACKEND_TYPE", "rocksdb")
		startNodes(s, 1, 1)
		for option, want := range map[string]string{"-p=1": "[false]", "-Dstate.backend.type=pebble": "[true]"} {
			if out := s.run(option, "-c", "Habits", s.jar, "shares"); !strings.Contains(out, want) {
				s.Errorf("with %s, whether state shares its objects is not %s:\n%s", option, want, out)
			}
		}
	}, "flink2")
}

// The state has 300 MB, and no key has the same bytes twice.
func TestEqualKeysAreFoundWhenTheHeapIsShort(t *testing.T) {
	withSDKs(t, func(s suite) {
		s.sameLines(s.run("--local", "-Denv.java.opts.taskmanager=-Xmx96m", "-c", "Limits", s.jar, "equal keys"), "150000\n")
	}, "flink2")
}

// moved runs Moved.java from a savepoint, if there is one, and returns its directory and its own savepoint.
func (s suite) moved(from string, options []string, words ...string) (dir, savepoint string) {
	s.Helper()
	dir = s.TempDir()
	if from != "" {
		options = append(options, "-s", from)
	}
	options = append(options, "-Drestart-strategy=none", "-c", "Moved", s.jar, dir)
	return dir, savepointOf(s.run(append(options, words...)...))
}

// checkSums checks that each of these operators of Moved.java has added every number once.
func (s suite) checkSums(dir string, operators ...string) {
	s.Helper()
	for _, name := range operators {
		total := 0
		for line := range strings.FieldsSeq(s.contents(filepath.Join(dir, name))) {
			n, err := strconv.Atoi(line)
			s.must(err)
			total += n
		}
		if want := 3000 * 2999 / 2; total != want {
			s.Errorf("the sum of %s is %d, want %d", name, total, want)
		}
	}
}

const unchained = "-Dpipeline.operator-chaining.enabled=false"

func TestStateFollowsUIDs(t *testing.T) {
	eachSDK(t, func(s suite) {
		_, c := startNodes(s, 1, 2)
		_, from := s.moved("", nil, "stop")
		s.fails("which the job does not have", "-s", from, "-c", "Moved", s.jar, s.TempDir(), "short")
		if jobs, err := c.Jobs(s.Context()); len(jobs) != 1 {
			s.Errorf("the job without an operator was started: %v, %v", jobs, err)
		}
		dir, _ := s.moved(from, []string{"-n"}, "short")
		s.checkSums(dir, "head", "inner")

		_, from = s.moved(from, []string{"-p", "2", "-Dstate.backend.type=rocksdb"}, "stop", "filter")
		_, from = s.moved(from, []string{unchained, "-Dstate.backend.type=rocksdb"}, "stop")
		dir, _ = s.moved(from, nil)
		s.checkSums(dir, "list", "head", "inner")
	})
}

// The new chains separate a finished operator from its source, and join a running one to a source that has ended.
func TestOperatorsFinishOnceInWhateverChain(t *testing.T) {
	eachSDK(t, func(s suite) {
		startNodes(s, 1, 2)
		dir, from := s.moved("", nil, "stop", "ending")
		s.checkSums(dir, "ended")
		dir, _ = s.moved(from, []string{"-p", "2"}, "ending")
		if _, err := os.Stat(filepath.Join(dir, "ended")); err == nil {
			s.Error("an operator has finished a second time")
		}
		s.checkSums(dir, "open", "list")
	})
}

// Release 0.4 has stored the state of all operators under the heads of their chains.
func TestSavepointOfRelease04(t *testing.T) {
	withSDKs(t, func(s suite) {
		startNodes(s, 1, 2)
		from := s.TempDir()
		s.must(os.CopyFS(from, os.DirFS("testdata/savepoint-0.4")))
		s.fails(`operator "list"`, "-s", from, "-c", "Moved", s.jar, s.TempDir(), "short")
		for _, options := range [][]string{nil, {"-p", "2", unchained}} {
			dir, _ := s.moved(from, options)
			s.checkSums(dir, "list", "head", "inner")
		}
		_, from = s.moved(from, []string{"-Dstate.backend.type=rocksdb"}, "stop")
		dir, _ := s.moved(from, []string{unchained})
		s.checkSums(dir, "list", "head", "inner")
	}, "flink1")
}

// The job resumes with a TTL on all kinds of state, and then without it again.
func TestTTLIsSwitchedOnAndOff(t *testing.T) {
	withSDKs(t, func(s suite) {
		startNodes(s, 1, 1)
		_, from := s.moved("", nil, "stop")
		_, from = s.moved(from, []string{"-Dstate.backend.type=rocksdb"}, "stop", "ttl")
		dir, _ := s.moved(from, nil)
		s.checkSums(dir, "head", "inner")
	}, "flink2")
}

func TestProgramSeesInputsEndAndCauses(t *testing.T) {
	eachSDK(t, func(s suite) {
		s.sameLines(s.run("--local", "-Drestart-strategy=none", "-c", "Sides", s.jar, s.TempDir()+"/ended"),
			"one input 7\nended [1, 2]\ncause Sides$Refused: no: 7\ncause java.lang.ArithmeticException: / by zero\n")
	})
}

// hadoop returns the paths of Hadoop's jars.
func (s suite) hadoop() []string {
	var paths []string
	for _, name := range []string{"hadoop-client-api", "hadoop-client-runtime", "commons-logging"} {
		paths = append(paths, filepath.Join(filepath.Dir(s.node), "jars", "connectors", name+".jar"))
	}
	return paths
}

// Hadoop's client connects only when a file is used, so no server is needed.
func TestHadoopIsFound(t *testing.T) {
	eachSDK(t, func(s suite) {
		conf := s.TempDir()
		site := "<configuration><property><name>site</name><value>here</value></property></configuration>"
		s.must(os.WriteFile(conf+"/core-site.xml", []byte(site), 0o600))
		s.Setenv("HADOOP_CONF_DIR", conf)
		s.Setenv("HADOOP_CLASSPATH", "")
		uploaded := []string{"--local"}
		for _, jar := range s.hadoop() {
			uploaded = append(uploaded, "-C", jar)
		}
		s.sameLines(s.run(append(uploaded, "-c", "Habits", s.jar, "hadoop", "file:///")...), strings.Repeat("here LocalFileSystem\n", 2))
		s.Setenv("HADOOP_CLASSPATH", strings.Join(s.hadoop(), ":"))
		_, _, port := servertest.New(s, "WEIR_TEST_JARS", "test-jars")
		path := "hdfs://" + servertest.Address(port) + "/out"
		s.sameLines(s.run("--local", "-c", "Habits", s.jar, "hadoop", path), strings.Repeat("here HadoopFileSystem\n", 2))
	})
}

// The folder lib has what Flink's own modules depend on. What the SDK leaves out needs a reason.
func TestSDKHasFlinksModules(t *testing.T) {
	leftOut := regexp.MustCompile(`^flink-(` +
		`connector-kafka|examples|` + // they are not in the folder lib of Flink
		`table-planner|rpc-akka|` + // Weir takes their place
		`datastream-)`) // a missing class is how the DataStream API V2 is recognized and refused
	eachSDK(t, func(s suite) {
		modules, err := filepath.Glob(s.libraries + ".jar")
		s.must(err)
		for _, path := range modules {
			name := filepath.Base(path)
			_, err := os.Stat(filepath.Join(os.Getenv("FLINK_LIB_DIR"), name))
			if err != nil && strings.HasPrefix(name, "flink-") && !leftOut.MatchString(name) {
				s.Error(err)
			}
		}
	})
}

func TestConfigurationOfTheClient(t *testing.T) {
	eachSDK(t, func(s suite) {
		conf := s.TempDir()
		text := "parallelism.default: 3\npipeline:\n  max-parallelism: 720\n  object-reuse: true\nrest.port: 1\n"
		s.must(os.WriteFile(conf+"/config.yaml", []byte(text), 0o600))
		s.Setenv("FLINK_CONF_DIR", conf)
		s.sameLines(s.run("--local", "-Dpipeline.max-parallelism=60", "-c", "Limits", s.jar, "settings"), "3 60 true\n")
	})
}

package sqlsuite

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
)

var (
	all  = flag.Bool("suite.all", false, "run every query in every configuration, and not a sample")
	seed = flag.Int("suite.seed", 1, "the seed of the sample")
)

const (
	// Every query runs in one configuration. Of its other combinations, one in so many is in the sample.
	shortSample, longSample = 60, 16
	// concurrentCases is above the number of cores, because a job waits for much of its time.
	concurrentCases = 8
)

// suite holds the resources that all cases share.
type suite struct {
	dir     string // for temporary files
	cluster func() (*testCluster, error)

	mu       sync.Mutex // guards what follows
	counts   map[string]int
	evidence map[string]*tally
}

// TestMain cuts the cost of starting thousands of tiny jobs.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // little of what a job allocates stays alive
	m.Run()
}

// TestSuite runs the queries of sql/suite. Its subtests are named FILE/LINE/CONFIGURATION.
func TestSuite(t *testing.T) {
	s := &suite{dir: t.TempDir(), counts: map[string]int{}, evidence: map[string]*tally{}}
	s.cluster = sync.OnceValues(func() (*testCluster, error) { return startCluster(t) })
	paths, err := filepath.Glob(suiteDir + "/queries/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no files in %s/queries: %v", suiteDir, err)
	}
	var files sync.WaitGroup
	places := make(chan struct{}, concurrentCases)
	for _, path := range append(paths, suiteDir+"/optimizer/reports.txt") {
		files.Go(func() { t.Run(fileName(path), func(t *testing.T) { s.runFile(t, path, places) }) })
	}
	files.Wait()
	s.checkEvidence(t)
	for _, what := range slices.Sorted(maps.Keys(s.counts)) {
		t.Logf("%6d %s", s.counts[what], what)
	}
}

func fileName(path string) string { return strings.TrimSuffix(filepath.Base(path), ".txt") }

func (s *suite) runFile(t *testing.T, path string, places chan struct{}) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	cases, err := parseCases(strings.TrimPrefix(path, "../../"), string(text))
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	for _, c := range cases {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(strconv.Itoa(c.line), func(t *testing.T) { s.runCase(t, c) })
		})
	}
	running.Wait()
}

func (s *suite) runCase(t *testing.T, c *testCase) {
	s.count("queries")
	answered := false
	for _, config := range configurations {
		reason, refusal := config.find(c.skips), config.find(c.refusals)
		if reason != "" {
			s.count("combinations skipped: " + reason)
			continue
		}
		first := !answered && refusal == ""
		answered = answered || first
		if first || sampled(c, config) {
			t.Run(config.name, func(t *testing.T) { s.runCombination(t, c, config, refusal) })
		}
	}
	if !answered {
		t.Errorf("%s:%d: the query opts out of every configuration", c.path, c.line)
	}
}

// sampled depends on the query's text and not on its line, so that a new case leaves the rest of the sample as it is.
func sampled(c *testCase, config configuration) bool {
	oneIn := uint64(longSample)
	if testing.Short() {
		oneIn = shortSample
	}
	hash := sha256.Sum256(fmt.Append(nil, *seed, config.name, c.query))
	return *all || binary.BigEndian.Uint64(hash[:])%oneIn == 0
}

// run is one query in one configuration.
type run struct {
	*testCase
	ctx    context.Context
	t      *testing.T
	suite  *suite
	config configuration
	// statements are the settings of the configuration's mode, and the setup.
	statements []string
}

func (s *suite) runCombination(t *testing.T, c *testCase, config configuration, refusal string) {
	dir, err := c.section.directory(s.dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Patience)
	defer cancel()
	r := &run{testCase: c, ctx: ctx, t: t, suite: s, config: config}
	r.statements = []string{set("execution.runtime-mode", config.mode)}
	for _, statement := range c.neededSetup() {
		r.statements = append(r.statements, strings.ReplaceAll(statement, "${DIR}", dir))
	}
	if refusal != "" {
		s.count("combinations refused, as expected: " + refusal)
	}
	s.count("combinations run")
	got, err := config.run(r)
	switch want := cmp.Or(refusal, c.wantError); {
	case want == "" && err != nil:
		r.fatalf("error: %v", err)
	case want == "":
		if problem := got.differences(c); problem != "" {
			r.fatalf("%s", problem)
		}
		if config.mode == batch && got.retractions > 0 {
			r.fatalf("%d rows were retracted in batch mode", got.retractions)
		}
	case err == nil || !strings.Contains(err.Error(), want):
		r.fatalf("got the error %v\nwant one with %q", err, want)
	}
}

func set(key, value string) string { return fmt.Sprintf("SET '%s' = '%s'", key, value) }

// fatalf ends the combination. It is for failures that must not pass for an expected error of the query.
func (r *run) fatalf(format string, args ...any) {
	r.t.Helper()
	r.t.Fatalf("%s:%d: in %s:\n%s\n%s\nrepeat with: go test ./node/sqlsuite -suite.all -run 'TestSuite/^%s$/^%d$/^%s$'",
		r.path, r.line, r.config.name, r.query, fmt.Sprintf(format, args...), fileName(r.path), r.line, r.config.name)
}

func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.fatalf("the test's own step has failed: %v", err)
	}
}

func (s *suite) count(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[what]++
}

// tally counts the runs that show an effect of their configuration.
type tally struct{ shown, runs int }

// observe is for an effect that not every query can show: the state of a window is empty once that has fired.
func (r *run) observe(effect string, shown bool) {
	s, key := r.suite, r.config.name+": "+effect
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.evidence[key] == nil {
		s.evidence[key] = &tally{}
	}
	if s.evidence[key].runs++; shown {
		s.evidence[key].shown++
	}
}

// checkEvidence fails for an effect that no run has shown. A selection by -run may have only queries that cannot.
func (s *suite) checkEvidence(t *testing.T) {
	const enoughRuns = 10
	selected := strings.Contains(flag.Lookup("test.run").Value.String(), "/")
	for _, effect := range slices.Sorted(maps.Keys(s.evidence)) {
		n := s.evidence[effect]
		t.Logf("%s in %d of %d runs", effect, n.shown, n.runs)
		if n.shown == 0 && n.runs >= enoughRuns && !selected {
			t.Errorf("%s in none of %d runs, so that configuration has no effect", effect, n.runs)
		}
	}
}

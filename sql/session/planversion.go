package session

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/stream"
)

// The state of a streaming job depends on the version of its plan. A new job gets the newest version, and its stored script names that
// only if an older one would give another plan. A script that names none has version 1, as those of earlier releases do.

const keyStreamingVersion = "table.optimizer.streaming-plan-version"

// These lines begin a script whose version the user has not chosen, so that a savepoint may need an older one. The line of
// version 3 also says which older version gives another plan: version 1, unless it names version 2. The line of version 4
// follows that of version 3.
const (
	version2Line     = "SET '" + keyStreamingVersion + "' = '2'; -- by default\n"
	version3Line     = "SET '" + keyStreamingVersion + "' = '3'; -- by default\n"
	version3And2Line = "SET '" + keyStreamingVersion + "' = '3'; -- by default, else 2\n"
	version4Line     = jobconfig.StreamingPlan4 + "; -- by default\n"
)

// Release 0.4 planned some clauses wrongly, and the right plan cannot use its state. A stored script has the wrong plan
// unless it sets keyLegacyPlan. Any other job has the right one, unless its savepoint needs the wrong one.
const (
	keyLegacyPlan = "table.optimizer.legacy-plan"
	correctedLine = "SET '" + keyLegacyPlan + "' = 'false'; -- by default\n"
)

// LegacyPlanWarning is for a job that restores state, and whose clauses release 0.4 planned wrongly.
const LegacyPlanWarning = "release 0.4 ignored a clause of this job, such as ORDER BY in an aggregate. If the state was computed without " +
	"that clause, the job goes on without it, and its results stay wrong. For right results, run it from scratch, or SET '" +
	keyLegacyPlan + "' = 'false' and allow non-restored state"

// tolerates reports whether to ignore a refused clause, as release 0.4 did. The job then gets a warning.
func (s *Session) tolerates(refusal error) bool {
	legacy := s.Settings.isTrue(keyLegacyPlan)
	if legacy {
		s.ignore("clause", contract.LegacyReason, refusal.Error())
	}
	return legacy
}

// HasCorrectedPlan reports whether the OlderScript of a Job's Script gives wrong results.
func HasCorrectedPlan(script string) bool {
	rest, corrected := strings.CutPrefix(script, correctedLine)
	return corrected && !strings.HasPrefix(rest, version3Line) && !strings.HasPrefix(rest, version3And2Line)
}

// streamingVersion is the version that the settings name; 0 for none.
func (s Settings) streamingVersion() (int, error) {
	text := s[keyStreamingVersion]
	version, _ := strconv.Atoi(text) // 0 is refused below
	if text != "" && (version < plan.StreamingV1 || version > plan.NewestStreaming) {
		return 0, fmt.Errorf("%s is %q, and takes %d to %d", keyStreamingVersion, text, plan.StreamingV1, plan.NewestStreaming)
	}
	return version, nil
}

// PlanChooser is an Engine that runs the older plan of a job if its savepoint needs that: see Job.Older and OlderScript.
// Only the jobs of such an engine get the newest version by default, because another would refuse the state of earlier releases.
type PlanChooser interface {
	ChoosesPlan() bool
}

// defaultStreamingVersion is for settings that name none.
func (s *Session) defaultStreamingVersion() int {
	if engine, ok := s.config.Engine.(PlanChooser); ok && engine.ChoosesPlan() && s.config.Into == nil {
		return plan.NewestStreaming
	}
	return plan.StreamingV1
}

// pinVersion names the defaults in the script of a job that its plan depends on.
// With a savepoint it also sets Job.Older and Job.Oldest, to the results of older under the settings of earlier releases.
func (s *Session) pinVersion(job *Job, j *plan.Job, older func() (Job, error)) error {
	var steps []Settings // each leads to an older plan, in the order of OlderScript
	var line string
	chosen := s.Settings[keyStreamingVersion] != ""
	if !chosen && j.StreamingVersion() >= plan.StreamingV3 {
		line, steps = version3Line, append(steps, Settings{keyStreamingVersion: strconv.Itoa(plan.StreamingV2)})
	}
	corrected := s.Settings[keyLegacyPlan] == "" && j.Corrected()
	if corrected {
		steps = append(steps, Settings{keyLegacyPlan: "true"})
	}
	if !chosen && j.BinaryJoinVersion() == plan.StreamingV2 {
		steps = append(steps, Settings{keyStreamingVersion: strconv.Itoa(plan.StreamingV1)})
		line = map[string]string{"": version2Line, version3Line: version3And2Line}[line]
	}
	if !chosen && j.StreamingVersion() == plan.StreamingV4 {
		line, steps = line+version4Line, slices.Insert(steps, 0, Settings{keyStreamingVersion: strconv.Itoa(plan.StreamingV3)})
	}
	if j.HasExactSum() && s.Settings[jobconfig.RoundedSums] == "" {
		line += jobconfig.ExactSums + ";\n"
	}
	if j.RemembersResults() && s.Settings[jobconfig.RecomputeRetractions] == "" {
		line += jobconfig.RememberedResults + ";\n"
	}
	job.Script = line + job.Script
	if corrected {
		job.Script = correctedLine + job.Script
	}
	if steps == nil || jobconfig.Value(s.Settings, jobconfig.RestorePath) == "" {
		return nil
	}
	if corrected {
		s.warn(LegacyPlanWarning)
	}
	set, warnings, unused := maps.Clone(s.Settings), slices.Clone(s.warnings), s.config.Unused
	s.config.Unused = func(string) {} // an older plan may not run, and its graph has its warnings
	defer func() { s.warnings, s.config.Unused = warnings, unused }()
	var graphs []*stream.Job
	for _, step := range steps {
		maps.Copy(set, step)
		err := s.withSettings(maps.Clone(set), func() error {
			before, err := older()
			graphs = append(graphs, before.Graph)
			return err
		})
		if err != nil {
			return err
		}
	}
	job.Older, job.Oldest = graphs[0], graphs[1:]
	return nil
}

// OlderScript returns a Job's Script as earlier releases plan it. ok is false if that is the same plan, or the user has chosen a version.
// The result may have an older script in turn.
func OlderScript(script string) (older string, ok bool) {
	rest, corrected := strings.CutPrefix(script, correctedLine)
	first := script[:len(script)-len(rest)]
	for _, line := range []string{version3Line, version3And2Line} {
		if body, ok := strings.CutPrefix(rest, line+version4Line); ok {
			return first + line + body, true
		}
	}
	if body, ok := strings.CutPrefix(rest, version3And2Line); ok {
		return first + version2Line + body, true
	}
	if body, ok := strings.CutPrefix(rest, version3Line); ok {
		return first + body, true
	}
	if corrected {
		return rest, true
	}
	return strings.CutPrefix(script, version2Line)
}

// NeedsOlder reports whether older restores more operators than newest does from a savepoint.
// saved reports whether the savepoint has an operator.
func NeedsOlder(newest, older *stream.Job, saved func(uid string) bool) bool {
	restored := func(j *stream.Job) (n int) {
		for _, node := range j.Graph().Nodes {
			if node.Format != "" && saved(node.UID) {
				n++
			}
		}
		return n
	}
	return restored(older) > restored(newest)
}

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

// defaultVersionLine begins a script whose version the user has not chosen, so that a savepoint may need the older one.
var defaultVersionLine = fmt.Sprintf("SET '%s' = '%d'; -- by default\n", keyStreamingVersion, plan.NewestStreaming)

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
func HasCorrectedPlan(script string) bool { return strings.HasPrefix(script, correctedLine) }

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
// With a savepoint it also sets Job.Older, to the result of older.
func (s *Session) pinVersion(job *Job, j *plan.Job, older func() (Job, error)) error {
	var key, value string // of the older plan
	if s.Settings[keyStreamingVersion] == "" && j.StreamingVersion() != plan.StreamingV1 {
		job.Script, key, value = defaultVersionLine+job.Script, keyStreamingVersion, strconv.Itoa(plan.StreamingV1)
	}
	if s.Settings[keyLegacyPlan] == "" && j.Corrected() {
		job.Script, key, value = correctedLine+job.Script, keyLegacyPlan, "true"
	}
	if key == "" || jobconfig.Value(s.Settings, jobconfig.RestorePath) == "" {
		return nil
	}
	if key == keyLegacyPlan {
		s.warn(LegacyPlanWarning)
	}
	set, warnings, unused := maps.Clone(s.Settings), slices.Clone(s.warnings), s.config.Unused
	set[key], s.config.Unused = value, func(string) {} // the older plan may not run, and its graph has its warnings
	defer func() { s.warnings, s.config.Unused = warnings, unused }()
	return s.withSettings(set, func() error {
		before, err := older()
		job.Older = before.Graph
		return err
	})
}

// OlderScript returns a Job's Script as earlier releases plan it. ok is false if that is the same plan, or the user has chosen a version.
func OlderScript(script string) (older string, ok bool) {
	older, ok = strings.CutPrefix(script, correctedLine)
	if ok {
		return older, true
	}
	return strings.CutPrefix(script, defaultVersionLine)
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

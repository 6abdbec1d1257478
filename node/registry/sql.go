package registry

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/stream"
)

// SQL is the name of the built-in job that runs the INSERT statements of a script.
const SQL = "sql"

// Planner makes the job of a script. names are other UIDs for some of its operators.
type Planner func(name, script string, names map[string]string) (*stream.Job, error)

// WithPlanner returns jobs with a built-in SQL job that uses plan. A job of that name in jobs still takes precedence.
// The job refuses the parameter Parts.
func WithPlanner(jobs []Job, plan Planner) []Job {
	job := sqlJob(func(_ *scratch.Pool, name, script, _ string, names map[string]string) (*stream.Job, error) {
		return plan(name, script, names)
	})
	job.unlisted = nil
	return append(slices.Clip(jobs), job)
}

// PartsPlanner is a Planner that also takes the parameter Parts, and a share of the node's budget, which may be nil.
type PartsPlanner func(pool *scratch.Pool, name, script, parts string, names map[string]string) (*stream.Job, error)

// WithPartsPlanner is WithPlanner for a node, which also runs the jobs that materialized tables share.
func WithPartsPlanner(jobs []Job, plan PartsPlanner) []Job {
	return append(slices.Clip(jobs), sqlJob(plan))
}

// sqlJob makes the job that every node has.
func sqlJob(plan PartsPlanner) Job {
	return Job{
		Name: SQL, Doc: "the INSERT statements of a script",
		Params: []Param{{Name: "script", Doc: "tables and statements"}, {Name: "name", Default: SQL, Doc: "the job's name"},
			{Name: Steps, Doc: "UIDs of operators that take over the state of others, as JSON: --upgrade writes them"}},
		Build: plan.build, planner: plan, unlisted: []string{Parts},
	}
}

// Steps is the parameter of the SQL job that holds plan.Changes.Names.
const Steps = "steps"

// Parts is the parameter of the SQL job that holds session.Job.Parts as JSON. A job without parts lacks it.
const Parts = "parts"

// BuildWithin is Job.Build. The built-in SQL job is planned within pool, which may be nil.
func BuildWithin(pool *scratch.Pool, j Job, p map[string]string) (*stream.Job, error) {
	if j.planner == nil {
		return j.Build(p)
	}
	return j.planner.buildWithin(pool, p)
}

func (plan PartsPlanner) build(p map[string]string) (*stream.Job, error) {
	return plan.buildWithin(nil, p)
}

func (plan PartsPlanner) buildWithin(pool *scratch.Pool, p map[string]string) (*stream.Job, error) {
	var names map[string]string
	if text := p[Steps]; text != "" {
		if err := json.Unmarshal([]byte(text), &names); err != nil {
			return nil, fmt.Errorf("%s: %w", Steps, err)
		}
	}
	// The graph's name is in savepoints, which a version of another name must be able to take.
	return plan(pool, SQL, p["script"], p[Parts], names)
}

// IsPlanned reports whether a name is that of a built-in job whose parameters hold its whole plan, and its display name.
func IsPlanned(name string) bool { return name == SQL || name == Jar || name == Pipeline }

// ShownName returns the display name of a job.
func ShownName(j metadata.Job) string {
	if IsPlanned(j.Name) && j.Program == "" {
		for _, arg := range j.Args {
			if name, ok := strings.CutPrefix(arg, "name="); ok && name != "" {
				return name
			}
		}
	}
	return j.Name
}

// Named returns the job with the given name: one of jobs, or the built-in job of SQL, of jars or of pipelines.
func Named(jobs []Job, name string) (Job, error) {
	job, err := Find(jobs, name)
	if err != nil && name == SQL {
		return sqlJob(replay), nil
	}
	if err != nil && name == Jar {
		return jarJob(), nil
	}
	if err != nil && name == Pipeline {
		return pipelineJob(), nil
	}
	return job, err
}

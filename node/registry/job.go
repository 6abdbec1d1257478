package registry

import (
	"github.com/weirstream/weir/stream"
)

// Job is a named job that a node binary can run.
type Job struct {
	Name   string
	Doc    string // one-line description
	Params []Param
	// Build creates the job. p has a value for each of Params.
	Build func(p map[string]string) (*stream.Job, error)
	// Verify is optional. It compares the committed output of a run with a sequential computation, and returns a
	// one-line verdict.
	Verify func(p map[string]string) (string, error)
	// Prints declares that the job writes to the terminal. The command then sends its own messages to standard error
	// and draws no live view over the job's output.
	Prints bool

	// unlisted are further parameters, which have a value only if one is given. Nodes of earlier releases can run the job without them.
	unlisted []string
	// planner is set for the built-in SQL job.
	planner PartsPlanner
}

// Param describes a parameter of a job.
type Param struct{ Name, Default, Doc string }

// OnError is the name of the Param that selects how a job handles malformed input: "reject" counts and skips it, "fail"
// stops the job. A job that offers the choice lists it in its Params. The --on-error flag sets it.
const OnError = "on-error"

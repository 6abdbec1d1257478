package web

import (
	"context"

	"github.com/weirstream/weir/jobgraph"
)

func init() {
	declare(
		route{
			method: post, path: "/weir/v1/prepare", leader: true, answer: postPrepare, in: Preparation{}, out: Prepared{},
			doc: "Turns SQL, a pipeline file, a Python program or an executable into a submission, without starting it.",
		},
		route{
			method: post, path: "/weir/v1/checkpoints/newest", leader: true, answer: postNewest, in: Directories{}, out: Newest{},
			doc: "Finds the newest checkpoint or savepoint in the directories of a job, which may be of another cluster.",
		},
	)
}

// Preparer is a Cluster that lets a controller, such as the Kubernetes operator, start jobs without having their code. Leader only.
type Preparer interface {
	// Prepare turns the source of a job into its submission. It starts no job.
	Prepare(ctx context.Context, p Preparation) (Prepared, error)
	// NewestCheckpoint finds the checkpoint or savepoint with the highest ID directly below these directories, which must all
	// belong to one job. That job may have run on another cluster.
	NewestCheckpoint(ctx context.Context, directories []string) (Newest, error)
}

var optionalPreparer = declareOptional[Preparer](
	"this binary cannot prepare jobs: build it with -tags weir_lean,weir_sql, or without tags")

// The values of Preparation.Kind.
const (
	BuiltInJob    = "built-in"
	ExecutableJob = "executable"
	SQLJob        = "sql"
	PythonJob     = "python"
	PipelineJob   = "pipeline"
)

// Preparation is the body of POST /weir/v1/prepare.
type Preparation struct {
	Kind string `json:"kind" enum:"built-in,executable,sql,python,pipeline"`
	// Location is a path on the leader's machine, or an HTTP URL. SQL or a pipeline may be given as Text instead.
	Location string `json:"location,omitempty"`
	Text     string `json:"text,omitempty"` // the script or pipeline file, instead of a location
	// Arguments are those of a jar or a Python program. Without a Location they are the options of "run -py".
	Arguments []string `json:"arguments,omitempty"`
	// Submission has the rest. For SQL and Python, its Settings are those of the session. The job is compared with the state in its
	// FromSavepoint.
	Submission Submission `json:"submission"`
	// Previous is the graph of an earlier version of a SQL job, whose state the job is to take over.
	Previous *jobgraph.Description `json:"previous,omitempty"`
	// FindCommitters asks for Prepared.Committers. The leader then makes the committer of each sink, and closes it unused.
	FindCommitters bool `json:"findCommitters,omitempty"`
}

// Prepared is the answer to POST /weir/v1/prepare.
type Prepared struct {
	// Submission is complete but for its Key and FromSavepoint. It has a FromSavepoint only if the job's script sets one.
	Submission Submission `json:"submission"`
	// Description is the graph of a SQL job, for a later Preparation.Previous.
	Description *jobgraph.Description `json:"description,omitempty"`
	Restore     *RestorePreview       `json:"restore,omitempty"`
	// Committers name the sinks that commit their output with checkpoints, if the Preparation has asked for them.
	Committers []string `json:"committers,omitempty"`
	// Notes name settings that have no effect.
	Notes []string `json:"notes,omitempty"`
}

// Directories is the body of POST /weir/v1/checkpoints/newest.
type Directories struct {
	Directories []string `json:"directories"`
}

// Newest is the answer to it. Both fields are zero if there is no completed checkpoint.
type Newest struct {
	ID       int64  `json:"id"`
	Location string `json:"location"`
}

func (r *request) preparer(body any) (Preparer, error) {
	p, err := optionalPreparer.require(r)
	if err != nil {
		return nil, err
	}
	return p, r.decode(body, true)
}

func postPrepare(r *request) (reply, error) {
	var body Preparation
	p, err := r.preparer(&body)
	if err != nil {
		return reply{}, err
	}
	out, err := p.Prepare(r.Context(), body)
	if err != nil {
		return reply{}, err
	}
	return ok(out)
}

func postNewest(r *request) (reply, error) {
	var body Directories
	p, err := r.preparer(&body)
	if err != nil {
		return reply{}, err
	}
	out, err := p.NewestCheckpoint(r.Context(), body.Directories)
	if err != nil {
		return reply{}, err
	}
	return ok(out)
}

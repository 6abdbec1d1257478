package registry

import (
	"context"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/internal/cdcreport"
)

// Pipeline is the name of the built-in job that runs a pipeline file of Flink CDC.
const Pipeline = "cdc-pipeline"

// Parameters of that job. PipelineDefinition holds the file, and PipelineReloads a list of cdcreport.Reload, both as JSON.
const PipelineDefinition, PipelineReloads = "definition", "reloads"

// PipelineResync is the parameter with the mode of pipeline.Pipeline.Resync.
const PipelineResync = "resync"

// PipelineFile is a pipeline.Pipeline, which a lean binary does not have.
type PipelineFile struct {
	Name        string
	Parallelism int
	pipelineMethods
}

type pipelineMethods interface {
	JSON() string
	CommitsAtCheckpoints() bool
	CheckUpgrade(context.Context) (cdcreport.Findings, error)
	Ignored() []string
	Leftovers() string
	Reload(id, table string) error
	Status(*inspect.Checkpoint) (*cdcreport.Status, error)
	Verify(context.Context, []string, func(context.Context) (*cdcreport.Status, error), func(cdcreport.Progress)) (
		[]cdcreport.Comparison, error)
}

func pipelineJob() Job {
	return Job{
		Name: Pipeline, Doc: "a pipeline file of Flink CDC", Prints: true,
		Params: []Param{
			{Name: PipelineDefinition, Doc: "the file's text"},
			{Name: "name", Default: Pipeline, Doc: "the job's name"},
			{Name: PipelineReloads, Doc: "requests to copy tables again, as JSON: --reload writes them"},
		},
		Build: buildPipeline, unlisted: []string{PipelineResync},
	}
}

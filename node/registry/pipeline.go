package registry

import (
	"github.com/weirstream/weir/stream"
)

// Pipeline is the name of the built-in job that runs a pipeline file of Flink CDC.
const Pipeline = "cdc-pipeline"

// PipelineDefinition is the parameter of that job that holds the file as JSON.
const PipelineDefinition = "definition"

func pipelineJob() Job {
	return Job{
		Name: Pipeline, Doc: "a pipeline file of Flink CDC", Prints: true,
		Params: []Param{
			{Name: PipelineDefinition, Doc: "the file's sections as JSON, with strings as values"},
			{Name: "name", Default: Pipeline, Doc: "the job's name"},
		},
		Build: func(p map[string]string) (*stream.Job, error) { return buildPipeline(p[PipelineDefinition]) },
	}
}

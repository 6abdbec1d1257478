//go:build weir_lean

package registry

import (
	"errors"

	"github.com/weirstream/weir/stream"
)

var errNoPipelines = errors.New("this binary has no pipelines: build it without -tags weir_lean")

// ParsePipeline fails in a lean binary.
func ParsePipeline(string, string) (*PipelineFile, error) { return nil, errNoPipelines }

func buildPipeline(map[string]string) (*stream.Job, error) {
	return nil, errNoPipelines
}

//go:build weir_lean

package registry

import (
	"errors"

	"github.com/weirstream/weir/stream"
)

func buildPipeline(string) (*stream.Job, error) {
	return nil, errors.New("this binary has no pipelines: build it without -tags weir_lean")
}

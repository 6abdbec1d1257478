//go:build !weir_lean

package registry

import (
	"encoding/json"
	"errors"

	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/stream"
)

func buildPipeline(definition string) (*stream.Job, error) {
	var form struct{ Source, Sink map[string]string }
	if json.Unmarshal([]byte(definition), &form) != nil { // in any other form, its passwords would not be masked
		return nil, errors.New("the definition of a pipeline must be JSON whose values are strings; node run FILE.yaml converts a file")
	}
	p, err := pipeline.Parse("the definition", definition)
	if err != nil {
		return nil, err
	}
	return p.Job()
}

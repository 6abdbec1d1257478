//go:build !weir_lean

package registry

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/stream"
)

// ParsePipeline is pipeline.Parse.
func ParsePipeline(name, text string) (*PipelineFile, error) {
	p, err := pipeline.Parse(name, text)
	if err != nil {
		return nil, err
	}
	return &PipelineFile{p.Name, p.Parallelism, p}, nil
}

func buildPipeline(params map[string]string) (*stream.Job, error) {
	definition := params[PipelineDefinition]
	var form struct{ Source, Sink map[string]string }
	if json.Unmarshal([]byte(definition), &form) != nil { // in any other form, its passwords would not be masked
		return nil, errors.New("the parameter definition must have the text of a pipeline file, here as JSON: use node run FILE.yaml")
	}
	p, err := pipeline.Parse("the definition", definition)
	if err != nil {
		return nil, err
	}
	var reloads []cdcreport.Reload
	if err := json.Unmarshal([]byte(cmp.Or(params[PipelineReloads], "[]")), &reloads); err != nil {
		return nil, fmt.Errorf("%s: %w", PipelineReloads, err)
	}
	for _, r := range reloads {
		if err := p.Reload(r.ID, r.Table); err != nil {
			return nil, err
		}
	}
	if mode := params[PipelineResync]; mode != "" {
		if _, err := p.Resync(mode); err != nil {
			return nil, fmt.Errorf("%s: %w", PipelineResync, err)
		}
	}
	job, err := p.Job()
	if err == nil {
		events := &job.Graph().Edges[0].Record
		events.Released = addedToEvents.ReplaceAllString(events.Format, "")
	}
	return job, err
}

// addedToEvents are the fields that the codec of database.Event lacked in release 0.5, whose pipelines must keep their fingerprints.
var addedToEvents = regexp.MustCompile(`;Repeats bool|;Origin \*struct\{[^}]*\}`)

package api

import (
	"context"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// pipelineCheckTime bounds a check, so that its result arrives within the 30 s that a request has.
const pipelineCheckTime = 25 * time.Second

var _ web.PipelineChecker = (*API)(nil)

// CheckPipeline implements web.PipelineChecker. The user needs the rights of a submission to the secrets that the file names.
func (a *submissions) CheckPipeline(ctx context.Context, s web.Submission) (web.PipelineCheck, error) {
	if s.Program != registry.Pipeline || s.Executable != "" {
		return web.PipelineCheck{}, web.Invalidf("program must be %s, without an executable", registry.Pipeline)
	}
	s, err := withPipelineFile(s)
	if err != nil {
		return web.PipelineCheck{}, err
	}
	_, params, err := a.given(ctx, s)
	if err != nil {
		return web.PipelineCheck{}, err
	}
	secret.Learn(registry.PipelineDefinition, params[registry.PipelineDefinition])
	p, err := registry.ParsePipeline("the definition", params[registry.PipelineDefinition])
	if err != nil {
		return web.PipelineCheck{}, web.Invalidf("%s", secret.Scrub(err.Error()))
	}
	ctx, cancel := context.WithTimeout(ctx, pipelineCheckTime)
	defer cancel()
	found, err := p.CheckUpgrade(ctx)
	if err != nil {
		return web.PipelineCheck{}, web.Conflictf("the source cannot be checked: %s", secret.Scrub(err.Error()))
	}
	for i, problem := range found.Problems {
		found.Problems[i] = secret.Scrub(problem)
	}
	for i, warning := range found.Warnings {
		found.Warnings[i] = secret.Scrub(warning)
	}
	return web.PipelineCheck(found), nil
}

//go:build !weir_lean

package cli

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/node/registry"
)

// runPipeline runs a pipeline file as the built-in job registry.Pipeline.
func (f *runFlags) runPipeline(c *cobra.Command, path string) error {
	for _, name := range []string{"param", registry.OnError, "verify", "also"} {
		if c.Flags().Changed(name) {
			return usageError{fmt.Errorf("--%s does not apply to a pipeline file", name)}
		}
	}
	if err := errors.Join(checkPlace(c.Flags(), f.local), f.check()); err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	p, err := pipeline.Parse(path, string(text))
	if err != nil {
		return err
	}
	if f.checkOnly {
		return p.Check(c.Context(), c.OutOrStdout())
	}
	job, err := registry.Named(nil, registry.Pipeline)
	if err != nil {
		return err
	}
	if !c.Flags().Changed("parallelism") {
		f.parallelism = p.Parallelism
	}
	params := []string{registry.PipelineDefinition + "=" + p.JSON(), "name=" + p.Name}
	if f.local {
		words := flagWords(c, func(fl *pflag.Flag) bool { return fl.Name != "restore" && fl.Name != "fail-after" })
		f.again, f.params = commandLine(append(append([]string{"run", path}, words...), "--restore", "latest")...), params
		return f.run(c.ErrOrStderr(), c.ErrOrStderr(), job)
	}
	if f.replace != "" {
		return usageError{errors.New("--replace does not apply to a pipeline file: stop the job, and resume with --from-savepoint")}
	}
	f.params = params
	return f.connect.with(c, func(s *session) error { return f.runOnCluster(s, []registry.Job{job}, job.Name, true) })
}

//go:build !weir_lean

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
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
	if err := f.checkResync(c, p); err != nil {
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
	reloads, err := f.reloads(p)
	if err != nil {
		return err
	}
	f.params = []string{registry.PipelineDefinition + "=" + p.JSON(), "name=" + p.Name, registry.PipelineReloads + "=" + reloads}
	if f.resync != "" {
		f.params = append(f.params, registry.PipelineResync+"="+f.resync)
	}
	if f.local {
		for _, warning := range p.Ignored() { // a cluster returns them to the submitter
			fmt.Fprintln(c.ErrOrStderr(), "warning:", warning)
		}
		words := flagWords(c, func(fl *pflag.Flag) bool {
			return !slices.Contains([]string{"restore", "fail-after", "reload", "resync"}, fl.Name)
		})
		f.again = commandLine(append(append([]string{"run", path}, words...), "--restore", "latest")...)
		return f.run(c.ErrOrStderr(), c.ErrOrStderr(), job)
	}
	return f.connect.with(c, func(s *session) error {
		if f.replace != "" {
			return f.replacePipeline(s, job, c.Flags().Changed("parallelism"))
		}
		return f.runOnCluster(s, []registry.Job{job}, job.Name, true)
	})
}

// checkResync validates --resync, and prints which targets it cannot make equal to their sources.
func (f *runFlags) checkResync(c *cobra.Command, p *pipeline.Pipeline) error {
	if !c.Flags().Changed("resync") {
		return nil
	}
	if f.restore != "" || f.fromSavepoint != "" || f.replace != "" {
		return usageError{errors.New("--resync starts without state: omit --restore, --from-savepoint and --replace, and cancel the job if " +
			"it still runs")}
	}
	warning, err := p.Resync(f.resync)
	if err != nil {
		return usageError{fmt.Errorf("--resync: %w", err)}
	}
	if warning != "" {
		fmt.Fprintln(c.ErrOrStderr(), "warning:", warning)
	}
	return nil
}

// reloads returns the requests of --reload as a parameter.
func (f *runFlags) reloads(p *pipeline.Pipeline) (string, error) {
	if len(f.reload) == 0 {
		return "", nil
	}
	if f.restore == "" && f.fromSavepoint == "" && f.replace == "" {
		return "", usageError{errors.New("--reload needs --restore, --from-savepoint or --replace: a new pipeline copies all tables anyway")}
	}
	var all []cdcreport.Reload
	for _, table := range f.reload {
		r := cdcreport.Reload{ID: client.NewKey(), Table: table}
		if err := p.Reload(r.ID, r.Table); err != nil {
			return "", usageError{fmt.Errorf("--reload: %w", err)}
		}
		all = append(all, r)
	}
	text, err := json.Marshal(all)
	return string(text), err
}

// replacePipeline upgrades a running pipeline to another file. It keeps the job's settings, unless the flags change them.
func (f *runFlags) replacePipeline(s *session, job registry.Job, rescales bool) error {
	if f.fromSavepoint != "" {
		return usageError{errors.New("--replace takes a savepoint of its own: omit --from-savepoint")}
	}
	old, err := s.replacedJob(f.replace, f.upgrading)
	if err != nil {
		return err
	}
	if old.Config.Program != registry.Pipeline {
		return fmt.Errorf("job %s is not a pipeline", old.ID)
	}
	was := submittedAs(old)
	next, _, err := f.submission([]registry.Job{job}, job.Name, true)
	if err != nil {
		return err
	}
	next.Settings, next.Key = keptSettings(was.Settings, next.Settings), client.NewKey()
	change, err := compareGraphs(s, old.ID, was, next)
	if err == nil {
		err = change.refusal(f.allowNonRestored)
	}
	if err == nil {
		err = s.checkPipelineUpgrade(was, next, f.reload)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", unchanged(old), err)
	}
	return s.upgrade(old, web.ChangeRequest{Next: &next, Rescales: rescales}, f.upgrading, nil)
}

func pipelineDropSlotCommand() *cobra.Command {
	return &cobra.Command{
		Use: "drop-slot PIPELINE.yaml", Short: "Drop the replication slot and the publication of a pipeline that has ended", Args: takes(1, 1),
		Long: "Drop the replication slot that a pipeline file names, so that PostgreSQL no longer keeps its log for it. The\n" +
			"publication is dropped too if Weir has created it. No cluster is needed, and there is no --json.\n\n" +
			"Cancel the job first: it cannot continue or resume afterwards. The command fails while the slot is being read, but\n" +
			"a job that is copying a table or restarting does not read it.",
		RunE: func(c *cobra.Command, args []string) error {
			text, err := os.ReadFile(args[0])
			if err != nil {
				return err
			}
			p, err := pipeline.Parse(args[0], string(text))
			if err != nil {
				return err
			}
			report, err := p.DropSlot(c.Context())
			if len(report) == 0 && err == nil {
				report = []string{"the pipeline keeps nothing on its source"}
			}
			for _, line := range report {
				fmt.Fprintln(c.OutOrStdout(), line)
			}
			return err
		},
	}
}

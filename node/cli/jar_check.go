package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/clientmode"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/stream"
)

// checkedJob is the first job of a program.
type checkedJob struct {
	jars.Job
	// graphs are those of a Table program: today's, and then those of earlier releases, which a savepoint may need.
	graphs []*stream.Job
}

var errOnlyChecked = errors.New("the program is only checked: submit it with the command run")

// withCheckedSQL calls run. In a binary with SQL, found gets the job of a table environment in place of an engine.
var withCheckedSQL = func(_ *cobra.Command, _ *jars.Program, _ func(checkedJob), run func() error) error { return run() }

func checkJarCommand() *cobra.Command {
	f, node := newJarFlags(), new(settingFlags)
	c := &cobra.Command{
		Use: "check [flags] FILE.jar [ARGUMENTS]", Short: "Report what would be refused or differ in a Flink job jar", GroupID: groupJobs,
		Long: "Call the main method of a jar up to its first job, and end it there without running the job. Report what Weir would\n" +
			"refuse or do differently from Flink, and whether a savepoint fits. It needs no cluster, and exits with status 1 if\n" +
			"the job would be refused.",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usageError{errors.New("specify the jar; see node check --help")}
			}
			job, err := f.firstJob(c, args, func(p *jars.Program) { p.Check = true })
			if err != nil {
				return err
			}
			return job.report(c, node)
		},
	}
	f.addProgramFlags(c)
	c.Flags().StringVarP(&f.fromSavepoint, "from-savepoint", "s", "", "savepoint of Flink or of Weir to compare the job with")
	c.Flags().StringVar(&node.config, "config", "", "YAML settings file of a node, for the store and the key of Weir's savepoints")
	return c
}

// firstJob ends the program within execute(), because what follows may assume that the job has run.
func (f *jarFlags) firstJob(c *cobra.Command, args []string, adjust func(*jars.Program)) (*checkedJob, error) {
	if err := f.check(); err != nil {
		return nil, err
	}
	program, err := f.program(c, args)
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(program.Dir) }() // it is in the temporary directory
	adjust(&program)
	if ownsProcess {
		clientmode.Enter() // or the checks of sinks would create their directories
	}
	ctx, stop := context.WithCancel(c.Context())
	defer stop()
	var first *checkedJob
	found := func(job checkedJob) { first = cmp.Or(first, &job); stop() }
	err = withCheckedSQL(c, &program, found, func() error {
		return program.Run(ctx, func(job jars.Job) (jars.Running, error) {
			found(checkedJob{Job: job})
			return nil, errOnlyChecked
		})
	})
	if first == nil {
		return nil, cmp.Or(err, fmt.Errorf("%s: the program has ended without starting a job", program.Jar))
	}
	return first, nil
}

func (j *checkedJob) report(c *cobra.Command, node *settingFlags) error {
	out := c.OutOrStdout()
	if len(j.Ignored) > 0 {
		fmt.Fprintln(out, "ignored: the settings", strings.Join(j.Ignored, ", "))
	}
	graphs, err := j.build()
	if err != nil {
		return err
	}
	if j.Savepoint != "" {
		if err := j.compareSavepoint(c, node, graphs); err != nil {
			return err
		}
	}
	if from := cmp.Or(j.Savepoint, jars.FlinkSavepoint(j.Plan)); from != "" {
		fmt.Fprintf(out, "savepoint: %s fits the job's operators and key groups; the types of state are compared when the job starts\n", from)
	}
	_, err = fmt.Fprintf(out, "job %q would be accepted\n", j.Name)
	return err
}

// build makes the checks of a node that gets the submission.
func (j *checkedJob) build() (graphs []*jobgraph.JobGraph, _ error) {
	set, err := settings.Read(settings.Sources{})
	if err == nil {
		_, err = set.ForJob(j.Settings)
	}
	if err == nil && j.graphs == nil {
		j.graphs = make([]*stream.Job, 1)
		j.graphs[0], err = jars.Build(j.Plan)
	}
	if err != nil {
		return nil, err
	}
	for _, job := range j.graphs {
		g, err := job.BuildFor(jobgraph.Options{Parallelism: j.Parallelism})
		if err != nil {
			return nil, err
		}
		graphs = append(graphs, g)
	}
	return graphs, nil
}

// compareSavepoint is for one of Weir. The planner in the JVM has compared one of Flink.
func (j *checkedJob) compareSavepoint(c *cobra.Command, node *settingFlags, graphs []*jobgraph.JobGraph) error {
	path, err := inStore(c, node, strings.TrimPrefix(j.Savepoint, "file://"))
	if err != nil {
		return fmt.Errorf("cannot find the savepoint %s: give its full path, or a node's settings with --config", j.Savepoint)
	}
	if absolute, here := directoryHere(path); here {
		path = absolute
	}
	return readPlace(c, node, path, func(store checkpoint.Store, dir string) (misfit error) {
		found, err := checkpoint.FindRestore(store, dir, checkpoint.Expect{Job: j.graphs[0].Name()})
		if err != nil {
			return err
		}
		for _, g := range graphs {
			assigned, err := found.Assign(store, g, j.AllowNonRestored)
			if err != nil {
				misfit = cmp.Or(misfit, err)
				continue
			}
			for _, uid := range assigned.Dropped {
				fmt.Fprintf(c.OutOrStdout(), "savepoint: the state of operator %s in %q would be dropped\n", uid, found.Manifest.Operator(uid).Name)
			}
			return nil
		}
		return misfit
	})
}

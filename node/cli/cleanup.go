//go:build !weir_lean

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/web"
)

// cleanupCommand ends what a job has left open when all its processes died.
func cleanupCommand() *cobra.Command {
	var f settingFlags
	var brokers brokerFlags
	var cluster connectFlags
	var dry bool
	var minAge time.Duration
	c := &cobra.Command{
		Use: "cleanup DIRECTORY", Short: "Commit or abort the Kafka transactions and S3 uploads that a dead job left open",
		Long: "Commit the Kafka transactions and S3 uploads that belong to a dead job's latest checkpoint, and abort later\n" +
			"ones. If you can restart the job's cluster, do that instead: it cleans up automatically.\n\n" +
			"DIRECTORY holds the job's checkpoints (chk-1, chk-2, …). It is a local path or s3://bucket/directory. No\n" +
			"cluster is needed. A job that later resumes from that checkpoint still writes each result once, but a newer\n" +
			"savepoint becomes unusable.\n\n" +
			"A job that is still running may lose results. The command refuses one that the cluster of --node, --data-dir\n" +
			"or $" + nodeEnv + " runs. Otherwise the only sign of life is the age of its latest checkpoint, so set --min-age\n" +
			"above its checkpoint interval. There is no --json.",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usageError{errors.New("specify the directory that holds the job's checkpoints; see node cleanup --help")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			set, err := f.read(c)
			if err != nil {
				return err
			}
			filesystem.Configure(set.FileSystems())
			last, err := openCheckpoint(c, &f, args[0])
			if err != nil {
				return err
			}
			if !last.Newest {
				return usageError{fmt.Errorf("%s is a single checkpoint or savepoint, and a newer one may need what would be aborted: give the directory with all checkpoints of the job", args[0])}
			}
			if err := last.CheckNewest(); err != nil {
				return fmt.Errorf("%w; its output would be aborted: put the manifest back, or delete the job's folder completed", err)
			}
			if err := silentFor(c, minAge, last.ID.String(), last.Completed.Std()); err != nil && !dry {
				return err
			}
			if !dry {
				if err := refuseRunning(c, &cluster, args[0]); err != nil {
					return err
				}
			}
			all, err := leftoversOf(c.Context(), last, &brokers)
			if err != nil {
				return err
			}
			fmt.Fprintf(c.OutOrStdout(), "job %s, run %s, %v\n", last.Job, last.Run, last.ID)
			return endLeftovers(c, all, dry)
		},
	}
	brokers.add(c)
	f.addForBuckets(c)
	cluster.addConnection(c)
	c.Flag("node").Usage = "HTTP addresses of nodes of a cluster that may still run the job, HOST:PORT[,…] (default $" + nodeEnv + ")"
	c.Flags().BoolVar(&dry, "dry-run", false, "list what would be done, and change nothing")
	c.Flags().DurationVar(&minAge, "min-age", 0, "refuse if the checkpoint is younger than this, since the job may still be running; "+
		"required unless --dry-run")
	return c
}

// refuseRunning asks the cluster that the command line or the environment names whether the job of a directory still needs
// its transactions and uploads. A cluster that only the environment names may be the one that has died.
func refuseRunning(c *cobra.Command, f *connectFlags, dir string) error {
	named := len(f.nodes) > 0 || f.dataDir != ""
	if !named && os.Getenv(nodeEnv) == "" {
		return nil
	}
	if here, exists := directoryHere(dir); exists {
		resolved, err := filepath.EvalSymlinks(here)
		if err != nil {
			return err
		}
		dir = resolved
	}
	var all []web.Kept
	err := f.with(c, func(s *session) (err error) {
		all, err = s.Kept(s.ctx)
		return err
	})
	if err != nil && named {
		return fmt.Errorf("cannot ask whether the job still runs: %w; if its cluster is dead, name none", err)
	} else if err != nil {
		fmt.Fprintf(c.ErrOrStderr(), "warning: cannot ask whether the job still runs: %v\n", err)
	}
	for _, k := range all {
		if k.Job == filepath.Base(dir) && k.State != "" && !k.State.Terminal() {
			return fmt.Errorf("job %s is %s, and would lose results: cancel it, and its cluster cleans up", k.Job, k.State)
		}
	}
	return nil
}

// silentFor refuses a job whose last sign of life is younger than minAge. The flag has no default, as only the user knows the checkpoint interval.
func silentFor(c *cobra.Command, minAge time.Duration, sign string, at time.Time) error {
	age := max(0, time.Since(at))
	if !c.Flags().Changed("min-age") {
		return usageError{fmt.Errorf("%s is %v old, and a job that still runs would lose results: give a --min-age above its checkpoint interval, or --min-age 0 if all its processes are dead", sign, age.Round(time.Second))}
	}
	if age < minAge {
		return fmt.Errorf("%s is only %v old, so the job may still run: wait, or give --min-age 0 if all its processes are dead", sign, age.Round(time.Second))
	}
	return nil
}

// leftoversOf asks the servers of a job's sinks what is open. Sinks are known by their states.
func leftoversOf(ctx context.Context, last *inspect.Checkpoint, brokers *brokerFlags) (all []connectors.Leftover, err error) {
	sinks, err := last.SinkStates()
	if err != nil {
		return nil, err
	}
	var transactions [][]byte
	for _, sink := range sinks {
		if kafka.IsTransactional(sink) {
			transactions = append(transactions, sink.Committables...)
			continue
		}
		uploads, err := files.Leftovers(sink)
		if err != nil {
			return nil, err
		}
		all = append(all, uploads...)
	}
	if !slices.ContainsFunc(sinks, kafka.IsTransactional) {
		return all, nil
	}
	cluster, err := brokers.cluster()
	if err != nil {
		return nil, err
	}
	open, err := kafka.Leftovers(ctx, cluster, last.Run, transactions)
	if err != nil {
		return nil, fmt.Errorf("%w; use --brokers and --command-config to specify how to reach the job's brokers", err)
	}
	return append(open, all...), nil
}

// endLeftovers prints a line for each. One that fails does not keep the others open.
func endLeftovers(c *cobra.Command, all []connectors.Leftover, dry bool) error {
	if len(all) == 0 {
		fmt.Fprintln(c.OutOrStdout(), "nothing is open")
	}
	var errs []error
	for _, l := range all {
		outcome := "aborted"
		if l.Commit {
			outcome = "committed"
		}
		if dry {
			outcome = "would be " + outcome
		} else if err := l.End(c.Context()); err != nil {
			errs = append(errs, fmt.Errorf("%s could not be %s: %w", l.Name, outcome, err))
			continue
		}
		fmt.Fprintf(c.OutOrStdout(), "%s: %s\n", l.Name, outcome)
	}
	return errors.Join(errs...)
}

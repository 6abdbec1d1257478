package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/backup"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/fsync"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/version"
	"github.com/weirstream/weir/timeservice"
)

func backupCommands() []*cobra.Command {
	return []*cobra.Command{backupCommand(), restoreCommand(), recoverCommand()}
}

func backupCommand() *cobra.Command {
	var offline bool
	c := &cobra.Command{
		Use: "backup FILE", Short: "Save the cluster's jobs, SQL catalog and stored settings to a file", Args: takes(1, 1),
		Long: "Save the cluster's metadata to a file: its jobs, the SQL catalog and the settings of node config set.\n" +
			"Checkpoints and uploaded programs are in the checkpoint store, and are not part of it. The file contains the\n" +
			"passwords of tables and jobs, unless the cluster encrypts data at rest.",
	}
	c.Flags().BoolVar(&offline, "offline", false, "read the --data-dir of a stopped jobmanager instead of asking the cluster")
	clusterCommand(c, groupCluster, func(s *session, args []string) error {
		text, err := s.TentativeBackup(s.ctx)
		if err != nil {
			return err
		}
		b, err := backup.Decode(text)
		if err != nil {
			return fmt.Errorf("the cluster's answer: %w", err)
		}
		if err := saveBackup(c, b, args[0]); err != nil {
			return err
		}
		if err := s.ReleaseBackups(s.ctx, int64(b.Taken)); err != nil {
			fmt.Fprintf(c.ErrOrStderr(), "warning: the checkpoints of earlier backups stay until the next one: %v\n", err)
		}
		return nil
	})
	online := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !offline {
			return online(c, args)
		}
		return withStoppedNode(c, func(_ *cluster.DataDir, b *backup.Backup) error { return saveBackup(c, b, args[0]) })
	}
	return c
}

// saveBackup replaces the file at path as a whole, so that a failure leaves the previous backup.
func saveBackup(c *cobra.Command, b *backup.Backup, path string) error {
	s, err := b.Store()
	if err != nil {
		return err
	}
	text, err := b.Encode()
	if err != nil {
		return err
	}
	if err := fsync.Replace(path, text); err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	if asJSON, _ := c.Flags().GetBool("json"); asJSON { // the flag exists
		_, err = fmt.Fprintf(c.OutOrStdout(), "{\"cluster\": %q, \"jobs\": %d, \"objects\": %d}\n", b.Cluster, len(unended(s)), len(s.Objects()))
		return err
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "saved cluster %s to %s; running jobs: %d, objects in the catalog: %d\n%s\n",
		b.Cluster, path, len(unended(s)), len(s.Objects()), stateIsElsewhere)
	return err
}

const stateIsElsewhere = "the jobs' state is not in this file: back up the checkpoint store too, which by default is in the data directory"

func unended(s *metadata.Store) []metadata.Job {
	return slices.DeleteFunc(s.Jobs(), func(j metadata.Job) bool { return j.Ended != 0 })
}

// storeMustBeComplete names what a restored cluster cannot find out.
const storeMustBeComplete = "warning: if the store lacks a job's newest checkpoint, the job repeats output. That is not noticed if the " +
	"store is an older copy, or if no backup was ever taken from a running cluster of release 0.5 or later"

const stopTheOthers = "Stop all nodes of the old cluster first: two clusters must never run the same jobs."

func restoreCommand() *cobra.Command {
	var replace bool
	c := &cobra.Command{
		Use: "restore FILE", Short: "Prepare the data directory of a new cluster from a backup", Args: takes(1, 1), GroupID: groupCluster,
		Long: "Prepare a data directory from a file of node backup. A node that starts with it is the only jobmanager of a new\n" +
			"cluster, and resumes the jobs from the checkpoint store. Other nodes join it with empty data directories.\n" + stopTheOthers,
		RunE: func(c *cobra.Command, args []string) error {
			text, err := os.ReadFile(args[0])
			if err != nil {
				return usageError{err}
			}
			b, err := backup.Decode(text)
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			return withDataDir(c, func(d *cluster.DataDir) error { return restore(c.OutOrStdout(), b, d, replace) })
		},
	}
	c.Flags().String("data-dir", "", "the data directory to prepare; it is created if necessary")
	c.Flags().BoolVar(&replace, "replace", false, "use a data directory that has metadata already, which is moved aside")
	return c
}

func recoverCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "recover", Short: "Make one surviving jobmanager a new cluster, after the majority is lost", Args: noArgs, GroupID: groupCluster,
		Long: "Make the data directory of a stopped jobmanager that of a new cluster, with the jobs and the catalog that it has.\n" +
			"Use it only if most jobmanagers have lost their data: changes that this node has missed are lost.\n" +
			"Other nodes join it with empty data directories.\n" + stopTheOthers,
		RunE: func(c *cobra.Command, _ []string) error {
			return withStoppedNode(c, func(d *cluster.DataDir, b *backup.Backup) error { return restore(c.OutOrStdout(), b, d, true) })
		},
	}
	c.Flags().String("data-dir", "", "the data directory of the surviving jobmanager")
	return c
}

func restore(out io.Writer, b *backup.Backup, d *cluster.DataDir, replace bool) error {
	s, err := b.Store()
	if err != nil {
		return err
	}
	r, err := b.Restore(d, timeservice.Wall{}.Now(), replace)
	if errors.Is(err, backup.ErrHasLog) {
		return usageError{fmt.Errorf("%w: use an empty directory, or --replace", err)}
	} else if err != nil {
		return err
	}
	text := fmt.Sprintf("%s is the only jobmanager of the new cluster %s, with the metadata of %s\n", d.Path(), r.Cluster, moment(b.Taken))
	for _, j := range unended(s) {
		text += fmt.Sprintf("job %s (%s) will resume, unless the store shows that it has ended since\n", j.ID, registry.ShownName(j))
		if len(j.Checkpoints) == 0 {
			text += "warning: it had no checkpoint yet, so if it has ended and its checkpoints were removed, it repeats all its output\n"
		}
	}
	if len(unended(s)) > 0 {
		text += storeMustBeComplete + "\n"
	}
	if r.Replaced != "" {
		text += "the previous metadata is in " + r.Replaced + "\n"
	}
	text += hinted("start it with the old checkpoint store: node start --data-dir "+quoted(d.Path())+" -D execution.checkpointing.dir=STORE") +
		"\nthen let the other nodes join it, with empty data directories\n"
	_, err = io.WriteString(out, text)
	return err
}

// withDataDir opens the directory of the flag --data-dir.
func withDataDir(c *cobra.Command, do func(*cluster.DataDir) error) error {
	path := c.Flag("data-dir").Value.String()
	if path == "" {
		return usageError{errors.New("give the node's data directory with --data-dir")}
	}
	d, err := cluster.OpenDataDir(path, version.Release())
	if err != nil {
		return err
	}
	return errors.Join(do(d), d.Close())
}

// withStoppedNode reads the metadata in the directory of the flag --data-dir.
func withStoppedNode(c *cobra.Command, do func(*cluster.DataDir, *backup.Backup) error) error {
	path := c.Flag("data-dir").Value.String()
	if _, err := os.Stat(filepath.Join(path, cluster.RaftDir)); path != "" && err != nil {
		return usageError{fmt.Errorf("%s is not the data directory of a jobmanager: %w", path, err)}
	}
	return withDataDir(c, func(d *cluster.DataDir) error {
		b, err := backup.FromDataDir(d, timeservice.Wall{}.Now())
		if err != nil {
			return err
		}
		return do(d, b)
	})
}

package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/node/internal/verify"
	"github.com/weirstream/weir/security/encryption"
	"github.com/weirstream/weir/web"
)

func verifyCheckpointsCommand() *cobra.Command {
	var f settingFlags
	c := &cobra.Command{
		Use: "verify JOB|TABLE|PATH", Short: "Read a checkpoint, savepoint or materialized table whole, and name damaged files",
		Args: takes(1, 1),
		Long: "Read all files of a job's retained checkpoints, of a materialized table, or of the checkpoint or savepoint at PATH, and\n" +
			"compare them with their checksums. It names each file that is damaged or missing, and then exits with status 1.\n\n" +
			"The cluster's leader reads the files. A URL or a directory of this machine needs no cluster: without --node and\n" +
			"--data-dir the command reads it by itself, with the S3 and encryption settings of --config and -D.",
	}
	f.addForBuckets(c)
	clusterCommand(c, "", func(s *session, args []string) error {
		target := args[0]
		if path, here := directoryHere(target); here {
			target = path
		} else if j, err := s.jobItself(target); err == nil && !strings.HasPrefix(j.ID, target) { // else Verify resolves it
			target = j.ID // it was its name; the beginning of an id may well be a table
		}
		v, err := s.Verify(s.ctx, target, verifyProgress(s.errOut))
		if err != nil {
			return err
		}
		return printVerification(s.out, v, s.flags.json)
	})
	onCluster := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		path, here := directoryHere(args[0])
		if !here && !filesystem.IsURL(args[0]) || c.Flags().Changed("node") || c.Flags().Changed("data-dir") {
			return onCluster(c, args)
		}
		v, err := verifyHere(c, &f, cmp.Or(path, args[0]))
		if err != nil {
			return err
		}
		return printVerification(c.OutOrStdout(), v, c.Flag("json").Value.String() == "true")
	}
	return c
}

// directoryHere returns the absolute path of a directory of this machine.
func directoryHere(path string) (string, bool) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return "", false
	}
	abs, err := filepath.Abs(path)
	return abs, err == nil
}

// verifyHere reads an absolute path or a URL without a cluster.
func verifyHere(c *cobra.Command, f *settingFlags, path string) (v web.Verification, err error) {
	err = readPlace(c, f, path, func(store checkpoint.Store, dir string) error {
		found, err := checkpoint.Verifier{Store: store}.Find(dir)
		if err != nil {
			return fmt.Errorf("%w: give the directory of a savepoint, a checkpoint or a job", err)
		}
		v, err = verify.Run(c.Context(), store, found, verifyProgress(c.ErrOrStderr()))
		return err
	})
	return v, err
}

// readPlace calls read with a store in which dir is the given absolute path or URL.
func readPlace(c *cobra.Command, f *settingFlags, path string, read func(store checkpoint.Store, dir string) error) error {
	set, err := f.read(c)
	if err != nil {
		return err
	}
	places := checkpoint.NewPlaces(checkpoint.NewMemory(nil), "memory:", func(bucket string) (checkpoint.Store, error) {
		return checkpoint.OpenURL(bucket, set.FileSystems())
	})
	defer places.Close() // it was only read
	dir, err := places.Place(path)
	if err != nil {
		return usageError{err}
	}
	return read(encryption.New(set.Encryption, set.Vault).Wrap(places), dir)
}

func verifyProgress(out io.Writer) func(done, total int64) {
	return func(done, total int64) {
		fmt.Fprintf(out, "read %s of %s (%d%%)\n", units.Size(done), units.Size(total), 100*done/max(total, 1))
	}
}

// printVerification returns an error if a file is damaged.
func printVerification(out io.Writer, v web.Verification, asJSON bool) (err error) {
	if asJSON {
		err = json.NewEncoder(out).Encode(v)
	} else {
		_, err = io.WriteString(out, verificationText(v))
	}
	if err == nil && len(v.Damaged) > 0 {
		return fmt.Errorf("%d of %d files are damaged or missing: restore them from a copy of the store, or use another checkpoint or "+
			"savepoint", len(v.Damaged), v.Files)
	}
	return err
}

func verificationText(v web.Verification) string {
	var b strings.Builder
	for _, f := range v.Damaged {
		fmt.Fprintln(&b, f.Error)
	}
	for _, at := range v.Checkpoints {
		verdict := "ok"
		if slices.ContainsFunc(v.Damaged, func(f web.DamagedFile) bool { return slices.Contains(f.Checkpoints, at) }) {
			verdict = "cannot be restored"
		}
		fmt.Fprintf(&b, "%s: %s\n", at, verdict)
	}
	fmt.Fprintf(&b, "checked %d files, %s\n", v.Files, units.Size(v.Bytes))
	return b.String()
}

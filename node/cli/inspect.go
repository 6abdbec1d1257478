package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/security/encryption"
)

// inspectCommand looks into a checkpoint without a cluster.
func inspectCommand() *cobra.Command {
	var asJSON bool
	var f settingFlags
	var key func() *string
	c := &cobra.Command{
		Use: "inspect PATH [OPERATOR [STATE]]", Short: "Show the state in a checkpoint or savepoint",
		Long: "List the operators and states in a checkpoint or savepoint, or print the entries of one state as JSON lines.\n" +
			"PATH is a local directory or s3://bucket/directory. It names a savepoint, a checkpoint, or a job's checkpoint\n" +
			"directory, in which case the latest checkpoint is used. S3 access uses the same settings and credentials as a\n" +
			"node: see s3.endpoint in node config --all. An encrypted checkpoint needs the node's weir.encryption.* settings.\n" +
			"A relative PATH that does not exist here is looked up in execution.checkpointing.dir.\n" +
			stateNames,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) < 1 || len(args) > 3 || len(args) == 1 && key() != nil {
				return usageError{errors.New("specify the checkpoint's path and, to print a state, its operator and name; see " +
					"node inspect --help")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			found, err := openCheckpoint(c, &f, args[0])
			if err != nil {
				return err
			}
			if len(args) > 1 {
				found.Decode = decodeSQLState
				return found.Dump(c.OutOrStdout(), args[1], append(args, "")[2], key())
			}
			all, err := found.States()
			if err != nil {
				return err
			}
			if asJSON {
				e := json.NewEncoder(c.OutOrStdout())
				e.SetIndent("", "  ")
				return e.Encode(all)
			}
			width, _ := terminalSize(c.OutOrStdout())
			_, err = fmt.Fprintf(c.OutOrStdout(), "job %s, %v\n%s", found.Job, found.ID, stateTable(all).fit(width, "Types", "UID"))
			return err
		},
	}
	key = keyFlag(c)
	c.Flags().BoolVar(&asJSON, "json", false, "print the list as JSON")
	f.addForBuckets(c)
	return c
}

// addForBuckets gives a command the flags for a node's S3 settings.
func (f *settingFlags) addForBuckets(c *cobra.Command) {
	c.Flags().StringVar(&f.config, "config", "", "YAML settings file of a node, for S3 access")
	c.Flags().StringArrayVarP(&f.define, "define", "D", nil, "a setting, as KEY=VALUE; may be repeated")
	completeSettings(c, func(key string) bool { return strings.HasPrefix(key, "s3.") })
}

// inStore resolves a relative path that does not exist here against the checkpoint store, as stop and savepoint print them.
func inStore(c *cobra.Command, f *settingFlags, path string) (string, error) {
	if filesystem.IsURL(path) || filepath.IsAbs(path) {
		return path, nil
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return path, nil
	}
	set, err := f.read(c)
	if err != nil {
		return "", err
	}
	resolved := strings.TrimSuffix(set.CheckpointDir, "/") + "/" + path
	if _, err := os.Stat(resolved); err != nil && !filesystem.IsURL(resolved) {
		return "", fmt.Errorf("%s: no such file or directory: give a job's directory, or one of the chk-n directories in it. For a "+
			"path in a cluster's store, add -D execution.checkpointing.dir=DIR", path)
	}
	return resolved, nil
}

// openCheckpoint finds a checkpoint in a directory of this machine, or in a bucket.
func openCheckpoint(c *cobra.Command, f *settingFlags, path string) (*inspect.Checkpoint, error) {
	path, err := inStore(c, f, path)
	if err != nil {
		return nil, err
	}
	if !filesystem.IsURL(path) {
		if found, err := inspect.Open(path); !errors.Is(err, checkpoint.ErrNoKey) {
			return found, err
		}
	}
	set, err := f.read(c)
	if err != nil {
		return nil, err
	}
	keys := encryption.New(set.Encryption, set.Vault)
	if !filesystem.IsURL(path) {
		dir, ref, err := checkpoint.OpenPath(path)
		if err != nil {
			return nil, err
		}
		return inspect.OpenIn(keys.Wrap(dir), strings.TrimLeft(ref, "./"), path)
	}
	root, at := filesystem.SplitURL(filesystem.Canonical(path))
	store, err := checkpoint.OpenURL(root, set.FileSystems())
	if err != nil {
		return nil, err
	}
	return inspect.OpenIn(keys.Wrap(store), strings.TrimRight(at, "/"), path)
}

func stateTable(all []inspect.State) *grid {
	t := newTable("Operator", "UID", "State", "Entries", "Size", "Types")
	for _, s := range all {
		entries, about := "", ""
		if s.Estimated {
			about = "≈ "
		}
		if s.Entries >= 0 {
			entries = about + units.Count(s.Entries)
		}
		t.AppendRow(table.Row{cmp.Or(s.Title, s.Step), s.Operator, s.Name, entries, about + units.Size(s.Bytes), s.Format})
	}
	alignRight(t, 4, 5)
	return t
}

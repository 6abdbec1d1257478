package cli

import (
	"cmp"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
)

// settingFlags are the flags that say how a node is set up: short ones for what is set most often, and -D for all.
type settingFlags struct {
	config string
	define []string
	short  map[string]*string // by the name of the flag
}

// shortFlags are flags that stand for a key.
var shortFlags = []struct{ name, key, doc string }{
	{"join", "weir.join", "gossip addresses of existing members, HOST:PORT[,…]; without it the node forms its own cluster"},
	{"data-dir", "weir.node.data-dir", "the node's data directory"},
	{"secret-file", "weir.secret.file", "cluster secret file, which secures every port"},
	{"roles", "weir.node.roles", "jobmanager, taskmanager, or both"},
	{"slots", "taskmanager.numberOfTaskSlots", "number of task slots"},
	{"bootstrap-expect", "weir.bootstrap-expect", "number of jobmanagers that bootstrap a new cluster together"},
}

func (f *settingFlags) add(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVar(&f.config, "config", "", "YAML settings file; Flink's flink-conf.yaml or config.yaml works too")
	fl.StringArrayVarP(&f.define, "define", "D", nil, "a setting, as KEY=VALUE; may be repeated. node config --all lists them")
	f.short = map[string]*string{}
	for _, s := range shortFlags {
		f.short[s.name] = fl.String(s.name, "", s.doc+" ("+s.key+")")
	}
	completeSettings(c, func(string) bool { return true })
}

func (f *settingFlags) read(c *cobra.Command) (*settings.Settings, error) {
	return f.readWith(c, os.Environ())
}

func (f *settingFlags) readWith(c *cobra.Command, env []string) (*settings.Settings, error) {
	src := settings.Sources{Config: f.config, Env: env, Define: f.define}
	for _, s := range shortFlags {
		if f.short != nil && c.Flags().Changed(s.name) { // connectFlags has flags of the same names
			src.Flags = append(src.Flags, settings.Flag{Name: "--" + s.name, Key: s.key, Value: *f.short[s.name]})
		}
	}
	set, err := settings.Read(src)
	if err != nil {
		return nil, usageError{err}
	}
	return set, nil
}

func startCommand(jobs []registry.Job, start Start) *cobra.Command {
	var f settingFlags
	c := &cobra.Command{
		Use: "start", Short: "Start a node, as a new cluster or as a member of an existing one", Args: noArgs, GroupID: groupCluster,
		Long: "Start a node. On its own it is a complete cluster; with --join it joins an existing one.\n" +
			"SIGTERM or Ctrl-C shuts it down gracefully: running checkpoints finish and jobs move to other nodes. A second\n" +
			"signal ends it immediately. SIGHUP reloads the settings that can change without a restart.",
		RunE: func(c *cobra.Command, _ []string) error {
			set, err := f.read(c)
			if err != nil {
				return err
			}
			return start(set, jobs, c.ErrOrStderr())
		},
	}
	f.add(c)
	return c
}

func configCommand() *cobra.Command {
	var f settingFlags
	var all, asJSON bool
	c := &cobra.Command{
		Use: "config", Short: "Print the settings a node would start with, and where each comes from", Args: noArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			set, err := f.read(c)
			if err != nil {
				return err
			}
			o := settings.PrintOptions{All: all, JSON: asJSON}
			if width, _ := terminalSize(c.OutOrStdout()); width > 0 {
				o.Table = func(rows [][]string) string {
					return settingsText(rows[1:], width)
				}
			}
			return set.Print(c.OutOrStdout(), o)
		},
	}
	f.add(c)
	c.Flags().BoolVar(&all, "all", false, "include settings that have their default value")
	c.Flags().BoolVar(&asJSON, "json", false, "as JSON")
	c.AddCommand(append(liveConfigCommands(), migrateCommand())...)
	return c
}

func migrateCommand() *cobra.Command {
	var f settingFlags
	c := &cobra.Command{
		Use: "migrate [FILE]", Short: "Print Weir's equivalent of a flink-conf.yaml or config.yaml", Args: takes(0, 1),
		Long: "Print Weir's equivalent of a flink-conf.yaml or config.yaml, with comments on what was left out.\n" +
			"FILE may be Flink's conf directory; the default is FLINK_CONF_DIR. Flags become part of the result: use\n" +
			"--roles taskmanager to create the file for worker nodes.",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 && f.config != "" {
				return usageError{errors.New("give the file once: as an argument, or with --config")}
			}
			if f.config = cmp.Or(append(args, f.config, os.Getenv("FLINK_CONF_DIR"))...); f.config == "" {
				return usageError{errors.New("give a flink-conf.yaml or config.yaml, or set FLINK_CONF_DIR")}
			}
			set, err := f.readWith(c, nil) // this shell's variables are no part of the file
			if err != nil {
				return err
			}
			return set.PrintFile(c.OutOrStdout())
		},
	}
	f.add(c)
	return c
}

package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/web"
)

// maxChanges is how many settings one command may name.
const maxChanges = 64

// liveConfigCommands are the subcommands of config that act on a running cluster.
func liveConfigCommands() []*cobra.Command {
	set := &cobra.Command{
		Use: "set KEY=VALUE...", Short: "Change settings of a running cluster or job", Args: takes(1, maxChanges),
		Long: "Change log levels, reporters, the trace rate, checkpoint timing or the restart strategy without a restart.\n" +
			"The cluster stores the change, and it takes precedence over each node's file. It also applies to running jobs\n" +
			"that have no value of their own.",
		Example: "  node config set weir.log.levels=connectors/kafka=debug\n" +
			"  node config set --job orders execution.checkpointing.interval=1min",
	}
	unset := &cobra.Command{Use: "unset KEY...", Short: "Undo config set", Args: takes(1, maxChanges)}
	get := &cobra.Command{Use: "get", Short: "List the settings that config set has changed, or those of a job", Args: noArgs}
	return []*cobra.Command{
		overrideCommand(set, func(arg string) (key, value string, err error) {
			key, value, _ = strings.Cut(arg, "=")
			if strings.TrimSpace(value) == "" {
				err = fmt.Errorf("%.80s has no value: write KEY=VALUE, or use node config unset", key)
			}
			return key, value, err
		}),
		overrideCommand(unset, func(arg string) (key, value string, err error) { return arg, "", nil }),
		overrideCommand(get, nil),
	}
}

func overrideCommand(c *cobra.Command, parse func(arg string) (key, value string, err error)) *cobra.Command {
	var job string
	c.Flags().StringVar(&job, "job", "", "one job, by name or id, instead of the whole cluster")
	return clusterCommand(c, "", func(s *session, args []string) (err error) {
		v := web.SettingValues{Values: map[string]string{}}
		for _, arg := range args {
			key, value, err := parse(arg)
			if err != nil {
				return usageError{err}
			}
			v.Values[strings.TrimSpace(key)] = value
		}
		if job != "" {
			j, err := s.job(job, liveJob)
			if err != nil {
				return err
			}
			v.Job = j.ID
		}
		if len(args) == 0 {
			v, err = s.Overrides(s.ctx, v.Job)
		} else {
			v, err = s.Override(s.ctx, v)
		}
		if err != nil {
			return err
		}
		return s.printAsIs(v, func() string { return overridesText(v) })
	})
}

func overridesText(v web.SettingValues) string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(v.Values)) {
		fmt.Fprintf(&b, "%s: %s\n", key, v.Values[key])
	}
	if len(v.Values) == 0 {
		b.WriteString("no settings are overridden\n")
	}
	for _, note := range v.Notes {
		fmt.Fprintln(&b, "note:", note)
	}
	return b.String()
}

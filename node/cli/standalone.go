//go:build !weir_lean

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/standalone"
)

func standaloneCommand(jobs []registry.Job, start Start) *cobra.Command {
	c := &cobra.Command{
		Use: "cluster", Short: "Start and stop the nodes of a masters and a workers file", GroupID: groupCluster, Args: subcommandOnly,
		Long: "Start and stop a standalone cluster. Each line of the file masters is a jobmanager, as HOST or HOST:HTTP-PORT, and\n" +
			"each line of workers a taskmanager. Hosts other than localhost are reached with ssh.",
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	status := &cobra.Command{Use: "status", Short: "Show the nodes; fail unless all of them are in the cluster"}
	stop := &cobra.Command{
		Use: "stop", Short: "Stop all nodes",
		Long: "Stop all nodes gracefully. Their data stays, so the next start resumes the jobs from their last checkpoints.",
	}
	c.AddCommand(
		standaloneStartCommand(),
		withHosts(status, func(s *session, cluster *standalone.Cluster) error {
			return showNodes(s, cluster.Status(s.ctx), standalone.Running)
		}),
		withHosts(stop, func(s *session, cluster *standalone.Cluster) error {
			return showNodes(s, cluster.Stop(s.ctx), standalone.Stopped)
		}),
		&cobra.Command{
			Use: "agent", Short: "Answer one request on a host", Hidden: true, Args: noArgs,
			RunE: func(c *cobra.Command, _ []string) error { return standalone.RunAgent(c.InOrStdin(), c.OutOrStdout()) },
		},
		&cobra.Command{
			Use: "node NAME", Short: "Run a node for an agent", Hidden: true, Args: takes(1, 1),
			RunE: func(c *cobra.Command, args []string) error {
				return standalone.RunNode(args[0], func(set *settings.Settings) error { return start(set, jobs, c.ErrOrStderr()) })
			},
		})
	return c
}

func standaloneStartCommand() *cobra.Command {
	var binary string
	var timeout time.Duration
	c := &cobra.Command{
		Use: "start", Short: "Copy the binary and the settings to all hosts, and start the nodes that do not run",
		Long: "Copy the binary, the settings and the files that they name to all hosts, and start the nodes that do not run.\n" +
			"If ssh is needed and the settings name no secret, it creates cluster.secret beside masters.",
	}
	c.Flags().StringVar(&binary, "binary", "", "executable for the hosts (default: this one)")
	c.Flags().DurationVar(&timeout, "timeout", time.Minute, "how long to wait for the nodes to join")
	return withHosts(c, func(s *session, cluster *standalone.Cluster) error {
		all, err := cluster.Start(s.ctx, binary, timeout)
		if err != nil {
			return usageError{err}
		}
		if err := showNodes(s, all, standalone.Started, standalone.Running); err != nil {
			return err
		}
		var masters []string
		for _, n := range all {
			if strings.HasPrefix(n.Name, "jobmanager-") {
				masters = append(masters, n.HTTP)
			}
		}
		variables := nodeEnv + "=" + quoted(strings.Join(masters, ","))
		if secret, err := filepath.Abs(cluster.SecretFile); err == nil && cluster.SecretFile != "" { // it only completes a hint
			variables += " " + secretEnv + "=" + quoted(secret)
		}
		s.say("connect with: export %s", variables)
		return nil
	}, "slots")
}

// withHosts completes a command that reads masters and workers.
func withHosts(c *cobra.Command, do func(*session, *standalone.Cluster) error, short ...string) *cobra.Command {
	var f settingFlags
	var o standalone.Options
	output := new(connectFlags)
	f.addShared(c, append(short, "secret-file")...)
	c.Flags().StringVar(&o.Conf, "conf", "", "directory of masters, workers and the settings file (default $FLINK_CONF_DIR, else conf)")
	c.Flags().StringVar(&o.Dir, "dir", standalone.DefaultDir, "the cluster's directory on each host, absolute or below the home directory")
	c.Flags().StringVar(&o.SSH, "ssh-options", "", "options for ssh, separated by spaces (default $FLINK_SSH_OPTS, else env.ssh.opts)")
	c.Flags().BoolVar(&output.json, "json", false, "print JSON")
	c.Args = noArgs
	c.RunE = func(c *cobra.Command, _ []string) error {
		o.Conf = cmp.Or(o.Conf, os.Getenv("FLINK_CONF_DIR"), "conf")
		for _, name := range []string{"weir.yaml", "flink-conf.yaml", "config.yaml"} {
			// A broken link or an unreadable file is chosen too, so that reading it fails.
			if _, err := os.Lstat(filepath.Join(o.Conf, name)); !errors.Is(err, os.ErrNotExist) && f.config == "" {
				f.config = filepath.Join(o.Conf, name)
			}
		}
		set, err := f.read(c)
		if err != nil {
			return err
		}
		ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer cancel()
		s := &session{ctx: ctx, flags: output, out: c.OutOrStdout(), errOut: c.ErrOrStderr()}
		s.width, _ = terminalSize(s.out)
		o.Say = func(text string) { s.say("%s", text) }
		cluster, err := standalone.Open(o, set)
		if err != nil {
			return usageError{err}
		}
		return do(s, cluster)
	}
	return c
}

// showNodes prints the nodes, and returns an error for those that have a problem or an unwanted state.
func showNodes(s *session, all []standalone.Node, wanted ...string) error {
	t := newTable("Node", "State", "PID", "HTTP", "Leads")
	var problems []error
	for _, n := range all {
		pid, leads := "", ""
		if n.PID != 0 {
			pid = fmt.Sprint(n.PID)
		}
		if n.Leader {
			leads = "leader"
		}
		t.AppendRow([]any{n.Name, n.State, pid, n.HTTP, leads})
		if n.Problem != "" || !slices.Contains(wanted, n.State) {
			problems = append(problems, fmt.Errorf("%s: %s", n.Name, cmp.Or(n.Problem, "it is "+n.State)))
		}
	}
	return errors.Join(append(problems, s.printAsIs(all, func() string { return t.fit(s.width) }))...)
}

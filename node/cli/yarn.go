//go:build !weir_lean

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/yarn"
	"github.com/weirstream/weir/web"
)

func yarnCommand(jobs []registry.Job, start Start) *cobra.Command {
	c := &cobra.Command{
		Use: "yarn", Short: "Run a cluster on Hadoop YARN", GroupID: groupCluster, Args: subcommandOnly,
		Long: "Run a cluster as an application of YARN. HADOOP_CONF_DIR names Hadoop's configuration. APP is an application's\n" +
			"name or id.",
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	var join string
	container := &cobra.Command{
		Use: "container", Short: "Run the process of a container", Hidden: true, Args: noArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			run := func(set *settings.Settings) error { return start(set, jobs, c.ErrOrStderr()) }
			return yarn.RunContainer(context.Background(), join, run, c.ErrOrStderr())
		},
	}
	container.Flags().StringVar(&join, "join", "", "gossip address of the jobmanager")
	c.AddCommand(yarnStartCommand(), yarnRunCommand(jobs, start), yarnEnvCommand(), yarnStatusCommand(), yarnScaleCommand(), yarnStopCommand(),
		container)
	return c
}

// subcommandOnly refuses arguments as a usage error.
func subcommandOnly(c *cobra.Command, args []string) error {
	if err := noSubcommand(c, args); err != nil {
		return usageError{err}
	}
	return nil
}

// addShared adds the flags for settings that all nodes of a cluster share, and those of shortFlags that are named.
func (f *settingFlags) addShared(c *cobra.Command, short ...string) {
	all := new(cobra.Command)
	f.add(all)
	for _, name := range append(short, "config", "define") {
		c.Flags().AddFlag(all.Flags().Lookup(name))
	}
}

// yarnSession is one command against YARN.
type yarnSession struct {
	*yarn.Client
	*session
}

// withYARN completes a command that talks to YARN.
func withYARN(c *cobra.Command, timeout time.Duration, do func(s yarnSession, args []string) error, short ...string) *cobra.Command {
	var f settingFlags
	var root string
	output := new(connectFlags)
	f.addShared(c, short...)
	c.Flags().StringVar(&root, "staging-dir", "", "directory in HDFS whose USER/.weir has the applications' files (default /user)")
	c.Flags().DurationVar(&timeout, "timeout", timeout, "how long to wait for a ResourceManager, a master or containers")
	if c.Name() == "status" {
		c.Flags().BoolVar(&output.json, "json", false, "print JSON")
	}
	takes := c.Args
	c.Args = func(c *cobra.Command, args []string) error {
		if err := takes(c, args); err != nil {
			return usageError{err}
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		env := os.Environ()
		if cache, err := yarnSecretPath(yarn.Application{}); err == nil { // what yarn env has set is for another application
			env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, secretEnv+"="+filepath.Dir(cache)) })
		}
		set, err := f.readWith(c, env)
		if err != nil {
			return err
		}
		client, err := yarn.Connect(set, root)
		if err != nil {
			return err
		}
		defer client.Close()
		ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer cancel()
		context.AfterFunc(ctx, cancel) // a second signal ends the process, also while it withdraws an application
		s := &session{ctx: ctx, flags: output, out: c.OutOrStdout(), errOut: c.ErrOrStderr()}
		s.width, _ = terminalSize(s.out)
		client.Patience, client.Say = timeout, func(text string) { s.say("%s", text) }
		switch err := do(yarnSession{client, s}, args); {
		case errors.Is(err, yarn.ErrInvalid):
			return usageError{err}
		case errors.Is(err, yarn.ErrNotFound):
			return notFound{err}
		case errors.Is(err, yarn.ErrAway):
			return unreachable{err}
		default:
			return err
		}
	}
	return c
}

// How long the commands wait by default: to change an application, and to look at one.
const (
	yarnTimeout     = 5 * time.Minute
	yarnLookTimeout = 15 * time.Second
)

func addYARNOptions(c *cobra.Command, o *yarn.Options) {
	fl := c.Flags()
	fl.StringVar(&o.Name, "name", "", "name of the application (yarn.application.name)")
	fl.StringVar(&o.Queue, "queue", "", "YARN queue (yarn.application.queue)")
	fl.StringVar(&o.NodeLabel, "node-label", "", "label of the nodes to run on (yarn.application.node-label)")
	fl.StringVar(&o.JobManagerMemory, "jobmanager-memory", "", "size of the master's container (jobmanager.memory.process.size, else 2gb)")
	fl.StringVar(&o.TaskManagerMemory, "taskmanager-memory", "", "size of the other containers (taskmanager.memory.process.size, else 2gb)")
	fl.IntVar(&o.Cores, "vcores", 0, "virtual cores of a taskmanager (yarn.containers.vcores, else its slots)")
	fl.IntVar(&o.Attempts, "attempts", 0, "how often the master may start within ten minutes (yarn.application-attempts, else 10)")
	fl.IntVar(&o.Size.Min, "min-taskmanagers", 0, "taskmanagers to keep even if they are idle")
	fl.IntVar(&o.Size.Max, "max-taskmanagers", yarn.DefaultMax, "most taskmanagers to ask for")
	fl.DurationVar(&o.IdleTimeout, "idle-timeout", 30*time.Second, "release a taskmanager that has been idle for this long")
	fl.StringArrayVar(&o.Env, "env", nil, "a variable for all containers, as NAME=VALUE; may be repeated")
	fl.StringVar(&o.Binary, "binary", "", "executable for the containers (default: this one)")
}

func yarnStartCommand() *cobra.Command {
	var o yarn.Options
	c := &cobra.Command{
		Use: "start", Short: "Start a session cluster, and print its application id", Args: noArgs,
		Long: "Start a cluster that runs until node yarn stop. It asks for containers as its jobs need slots.",
	}
	addYARNOptions(c, &o)
	c.Flags().StringVar(&o.Resume, "resume", "", "take over the jobs and catalogs of an application that has failed or was killed")
	return withYARN(c, yarnTimeout, func(s yarnSession, _ []string) error {
		a, err := s.Start(s.ctx, o, "weir")
		if err != nil {
			return err
		}
		s.say("%s runs at https://%s; connect with: eval \"$(%s)\"", a.Name, a.Address, commandLine("yarn", "env", a.Name))
		_, err = fmt.Fprintln(s.out, a.ID)
		return err
	}, "slots", "secret-file")
}

func yarnRunCommand(jobs []registry.Job, start Start) *cobra.Command {
	var o yarn.Options
	c := &cobra.Command{
		Use: "run [FLAGS] JOB | ./PROGRAM [JOB] | FILE.jar | FILE.sql [FLAGS]", Short: "Run a job in a cluster of its own",
		Args: cobra.MinimumNArgs(1),
		Long: "Start a cluster, and run a job on it. The application ends when the job has ended.\n" +
			"Flags before the job are for YARN. The rest goes to node run, or to node sql for a file that ends in .sql.",
	}
	c.Flags().SetInterspersed(false)
	addYARNOptions(c, &o)
	c.Flags().DurationVar(&o.Linger, "linger", 30*time.Second, "how long the application outlives its job; an upgrade must fit into it")
	return withYARN(c, yarnTimeout, func(s yarnSession, args []string) error {
		words, job := append([]string{"run"}, args...), args[0]
		switch {
		case o.Linger <= 0:
			return usageError{errors.New("--linger must be above 0")}
		case strings.HasSuffix(job, ".sql"):
			if _, err := os.Stat(job); err != nil {
				return usageError{err}
			}
			words = append([]string{"sql", "-f"}, args...)
		case job == "-py" && len(args) > 1:
			job = args[1]
		case jarIndex(args) >= 0:
			job = args[jarIndex(args)]
			if _, err := jars.ReadArchive(job); err != nil {
				return usageError{err}
			}
		case isProgram(jobs, job):
			if err := checkProgram(job); err != nil {
				return err
			}
		}
		a, err := s.Start(s.ctx, o, strings.TrimSuffix(filepath.Base(job), filepath.Ext(job)))
		if err != nil {
			return err
		}
		s.say("%s runs at https://%s", a.Name, a.Address)
		secret, err := s.secretFile(a)
		if err == nil {
			err = errors.Join(os.Setenv(nodeEnv, a.Address), os.Setenv(secretEnv, secret))
		}
		if err == nil {
			inner := command(jobs, start)
			inner.SetArgs(jarArguments(pythonArguments(words)))
			inner.SetOut(s.out)
			inner.SetErr(s.errOut)
			err = inner.Execute()
		}
		if ended := s.EndIfDone(context.WithoutCancel(s.ctx), a); ended != nil {
			s.say("warning: %s may still be running: %v", a.ID, ended)
		}
		return err
	}, "slots", "secret-file")
}

// yarnSecretPath is where commands keep the secret of an application.
func yarnSecretPath(a yarn.Application) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "weir", "yarn", a.ID+".secret"), err
}

// secretFile copies the secret of an application into a file that only the user can read.
func (s yarnSession) secretFile(a yarn.Application) (string, error) {
	secret, err := s.Secret(a)
	if err != nil {
		return "", err
	}
	path, err := yarnSecretPath(a)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if old, _ := os.ReadFile(path); err == nil && string(old) != string(secret) { // another command may be reading it
		err = os.WriteFile(path, secret, 0o600)
	}
	return path, err
}

func yarnEnvCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "env APP", Short: "Print the shell variables with which other commands reach an application", Args: takes(1, 1),
		Long: "Print the shell variables with which other commands reach an application: eval \"$(node yarn env APP)\".\n" +
			"The address changes when YARN restarts the master.",
	}
	return withYARN(c, yarnTimeout, func(s yarnSession, args []string) error {
		a, err := s.Client.Await(s.ctx, args[0])
		if err != nil {
			return err
		}
		secret, err := s.secretFile(a)
		if err == nil {
			_, err = fmt.Fprintf(s.out, "export %s=%s %s=%s\n", nodeEnv, quoted(a.Address), secretEnv, quoted(secret))
		}
		return err
	})
}

func yarnStatusCommand() *cobra.Command {
	c := &cobra.Command{Use: "status [APP]", Short: "List your applications, or show the containers of one", Args: takes(0, 1)}
	return withYARN(c, yarnLookTimeout, func(s yarnSession, args []string) error {
		if len(args) == 1 {
			a, err := s.Find(s.ctx, args[0])
			if a.ID == "" {
				return err
			}
			return errors.Join(err, s.printAsIs(a, func() string { return applicationText(a, s.width) }))
		}
		all, err := s.List(s.ctx)
		if err != nil {
			return err
		}
		return s.printAsIs(append([]yarn.Application{}, all...), func() string {
			t := newTable("Application", "Name", "State", "Queue", "TaskManagers", "Address")
			for _, a := range all {
				t.AppendRow([]any{a.ID, a.Name, a.State, a.Queue, a.Joined(), a.Address})
			}
			return t.fit(s.width, "Queue", "TaskManagers")
		})
	})
}

func applicationText(a yarn.Application, width int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s) is %s\n", a.Name, a.ID, a.State)
	if a.Address != "" {
		fmt.Fprintf(&b, "jobmanager: https://%s, attempt %d\ntaskmanagers: %d, within %d to %d\n", a.Address, a.Attempt, a.Joined(),
			a.Size.Min, a.Size.Max)
	}
	for _, line := range [][2]string{{"reason", a.Reason}, {"last lost container", a.LastLoss}, {"YARN says", a.Diagnostics}} {
		if line[1] != "" {
			fmt.Fprintf(&b, "%s: %s\n", line[0], line[1])
		}
	}
	if len(a.TaskManagers) > 0 {
		t := newTable("Container", "Node", "Slots", "Free")
		for _, c := range a.TaskManagers {
			t.AppendRow([]any{c.ID, c.Node, c.Slots, c.Free})
		}
		b.WriteString(t.fit(width))
	}
	return b.String()
}

func yarnScaleCommand() *cobra.Command {
	var size yarn.Size
	c := &cobra.Command{
		Use: "scale APP N", Short: "Keep at least N taskmanagers, and wait for them", Args: takes(2, 2),
		Long: "Keep at least N taskmanagers, and wait until they have joined. node rescale can then use their slots.\n" +
			"Idle taskmanagers beyond N are released after the idle timeout, and those beyond --max at once.",
	}
	c.Flags().IntVar(&size.Max, "max", 0, "most taskmanagers to have (default: as before, and at least N)")
	return withYARN(c, yarnTimeout, func(s yarnSession, args []string) (err error) {
		if size.Min, err = strconv.Atoi(args[1]); err != nil || size.Min < 0 || size.Max != 0 && size.Check() != nil {
			return usageError{errors.New("N must be an integer from 0 up to --max")}
		}
		a, err := s.Scale(s.ctx, args[0], size)
		if err == nil {
			_, err = fmt.Fprint(s.out, applicationText(a, s.width))
		}
		return err
	})
}

func yarnStopCommand() *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use: "stop APP", Short: "Stop the jobs of an application with savepoints, and end it", Args: takes(1, 1),
		Long: "Stop each job with a savepoint, end the application, and delete its staging directory. Checkpoints and savepoints\n" +
			"are kept. For an application that has ended already, it deletes what --resume would need.",
	}
	c.Flags().BoolVar(&force, "force", false, "kill the application without savepoints")
	return withYARN(c, yarnTimeout, func(s yarnSession, args []string) error {
		a, err := s.Client.Stop(s.ctx, args[0], force, func(j web.Job, savepoint string) {
			fmt.Fprintf(s.out, "job %s has stopped; savepoint %s\n", j.ID, savepoint)
		})
		if err != nil {
			return err
		}
		if path, err := yarnSecretPath(a); err == nil { // without a path, no secret was saved
			_ = os.Remove(path) // it opens nothing any more
		}
		_, err = fmt.Fprint(s.out, applicationText(a, s.width))
		return err
	})
}

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/timerwake"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/internal/localconfig"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
)

// runFlags are the flags of node run.
type runFlags struct {
	reload  []string                // tables of a pipeline
	resync  string                  // the targets of a pipeline to replace
	started chan<- *local.Execution // gets a local job that has started; may be nil

	local        bool
	parallelism  int
	params       []string
	onError      string
	dir          string
	interval     time.Duration
	backend      string
	stateMemory  int // MiB
	restore      string
	taskManagers int
	failAfter    time.Duration
	verify       bool
	verbose      bool
	checkOnly    bool
	scratchDir   string // takes the checkpoints in place of memory, for a job that cannot be resumed
	again        string // the command that goes on with a job that was stopped

	// for a cluster
	connect          connectFlags
	detached         bool
	fromSavepoint    string
	allowNonRestored bool
	define           []string // settings for this job alone
	replace          string   // the job that a program takes the place of
	upgrading        upgradeFlags
	also             []string // executables of the program for other platforms
}

// How often people hear of a running job.
const (
	viewEvery = 500 * time.Millisecond // on a terminal
	lineEvery = 3 * time.Second        // elsewhere
	newsEvery = 50 * time.Millisecond  // failures, recoveries and the like
)

// oneSignal is the time within which signals are one: some programs that pass a signal on send it to a process and to
// its group.
const oneSignal = 250 * time.Millisecond

// defaultStateMemory is that of --state-memory, in MiB.
const defaultStateMemory = 512

// backends are the values of --state-backend.
var backends = []string{"heap", disk.Pebble, disk.Runs}

func runCommand(jobs []registry.Job) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use: "run JOB | ./PROGRAM [JOB] | PIPELINE.yaml", Short: "Run a job on a cluster, or in this process",
		Args: cobra.ArbitraryArgs, GroupID: groupJobs,
		Long: "Run a job on a cluster and follow its progress. Ctrl-C detaches and leaves the job running.\n\n" +
			"PROGRAM is your own executable, whose main function calls node.Main. It is uploaded to the cluster, so its\n" +
			"jobs need not be compiled into the nodes.\n\n" +
			"PIPELINE.yaml is a pipeline file of Flink CDC, which copies the tables of a database and follows their changes.\n\n" +
			"With --local the job runs in this process. Ctrl-C then stops it with a checkpoint to resume from; a second\n" +
			"Ctrl-C quits immediately.\n\n" +
			"run [--local] -py FILE [ARGUMENTS] runs a PyFlink program; run -py FILE --help lists its options.\n\n" +
			"run [--local] [-c CLASS] FILE.jar [ARGUMENTS] runs a Flink job jar; run --help FILE.jar lists its options.",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
			for _, j := range jobs {
				if len(args) == 0 {
					names = append(names, j.Name)
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 && isPipeline(jobs, args[0]) {
				return f.runPipeline(c, args[0])
			}
			if f.checkOnly || len(f.reload) > 0 || f.resync != "" {
				return usageError{errors.New("--resync, --check and --reload need a pipeline file, whose name ends in .yaml or .yml")}
			}
			if len(args) > 0 && len(args) < 3 && isProgram(jobs, args[0]) {
				return f.program(c, args)
			}
			if len(args) != 1 {
				return usageError{fmt.Errorf("node run takes the name of one job, not %d; node jobs lists them", len(args))}
			}
			if err := checkPlace(c.Flags(), f.local); err != nil {
				return err
			}
			if !f.local {
				if err := f.check(); err != nil {
					return err
				}
				return f.connect.with(c, func(s *session) error { return f.runOnCluster(s, jobs, args[0], c.Flags().Changed("parallelism")) })
			}
			job, err := registry.Find(jobs, args[0])
			if err != nil {
				return err
			}
			out := c.OutOrStdout()
			if job.Prints {
				out = c.ErrOrStderr()
			}
			words := flagWords(c, func(fl *pflag.Flag) bool { return fl.Name != "restore" && fl.Name != "fail-after" })
			f.again = commandLine(append(append([]string{"run", job.Name}, words...), "--restore", "latest")...)
			return f.run(out, c.ErrOrStderr(), job)
		},
	}
	fl := c.Flags()
	fl.BoolVar(&f.local, "local", false, "run in this process, without a cluster")
	fl.IntVar(&f.parallelism, "parallelism", 1, "number of subtasks per operator")
	fl.StringArrayVar(&f.params, "param", nil, "a job parameter, as name=value; may be repeated")
	fl.StringVar(&f.onError, registry.OnError, "", "how jobs that read files handle malformed input: reject counts and skips it, "+
		"fail stops the job")
	fl.StringVar(&f.dir, "checkpoint-dir", "", "with --local: checkpoint directory; by default checkpoints are kept in memory")
	fl.DurationVar(&f.interval, "checkpoint-interval", time.Second, "with --local: time between checkpoints; 0 takes only the final one")
	fl.StringVar(&f.backend, "state-backend", backends[0], "with --local: the state backend: "+strings.Join(backends, ", "))
	fl.IntVar(&f.stateMemory, "state-memory", defaultStateMemory, "with --local: memory for batch operators and for disk-backed state, "+
		"in MiB; the rest spills to disk")
	fl.StringVar(&f.restore, "restore", "", "with --local: checkpoint to resume from: latest, an id such as chk-7, or the path of a "+
		"checkpoint or savepoint")
	fl.IntVar(&f.taskManagers, "taskmanagers", 1, "with --local: number of TaskManagers that share the slots")
	fl.DurationVar(&f.failAfter, "fail-after", 0, "make a subtask panic after this long, to test recovery")
	fl.BoolVar(&f.verify, "verify", false, "when the job finishes, compare its committed output with a sequential computation")
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "print the engine's log")
	fl.StringArrayVar(&f.reload, "reload", nil, "with a pipeline file that resumes from a checkpoint or savepoint: a table to copy again; "+
		"may be repeated")
	fl.StringVar(&f.resync, "resync", "", "with a pipeline file whose replication slot or log position is lost: "+
		"start from a new position, and replace the rows of the targets. Archives keep theirs, unless it is --resync=all")
	fl.Lookup("resync").NoOptDefVal = "mirrors"
	fl.BoolVar(&f.checkOnly, "check", false, "with a pipeline file: test its connections and rights, print its tables, and run nothing")
	f.addCluster(c)
	completeParams(c, jobs)
	completeSettings(c, settings.OfJob)
	return c
}

func isPipeline(jobs []registry.Job, name string) bool {
	isJob := slices.ContainsFunc(jobs, func(j registry.Job) bool { return j.Name == name })
	return !isJob && slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(name)))
}

// program runs a job of an executable.
func (f *runFlags) program(c *cobra.Command, args []string) error {
	if f.local {
		return usageError{fmt.Errorf("to run %s without a cluster, call it directly: %[1]s run JOB --local", args[0])}
	}
	if err := errors.Join(checkPlace(c.Flags(), false), f.check()); err != nil {
		return err
	}
	job := ""
	if len(args) > 1 {
		job = args[1]
	}
	return f.connect.with(c, func(s *session) error { return f.runProgram(s, args[0], job, c.Flags().Changed("parallelism")) })
}

// check finds the mistakes that can be seen without the job.
func (f *runFlags) check() error {
	switch {
	case !slices.Contains(backends, f.backend):
		return usageError{fmt.Errorf("unknown state backend "+
			"%q%s; choose from %s", f.backend, nearest.Hint(f.backend, backends, ""), strings.Join(backends, ", "))}
	case int64(f.stateMemory)<<20 < disk.MinBudget:
		return usageError{fmt.Errorf("--state-memory %d: must be at least %d MiB", f.stateMemory, disk.MinBudget>>20)}
	case f.parallelism < 1:
		return usageError{fmt.Errorf("--parallelism %d: must be at least 1", f.parallelism)}
	case f.taskManagers < 1:
		return usageError{fmt.Errorf("--taskmanagers %d: must be at least 1", f.taskManagers)}
	case f.interval < 0:
		return usageError{fmt.Errorf("--checkpoint-interval %v: must not be negative", f.interval)}
	case f.failAfter < 0:
		return usageError{fmt.Errorf("--fail-after %v: must not be negative", f.failAfter)}
	}
	return nil
}

// arguments are the job's parameters, --on-error among them.
func (f *runFlags) arguments(job registry.Job) (map[string]string, error) {
	given := f.params
	if f.onError != "" {
		if !slices.ContainsFunc(job.Params, func(p registry.Param) bool { return p.Name == registry.OnError }) {
			return nil, usageError{fmt.Errorf("--%s %s: job %s has no input that can be malformed", registry.OnError, f.onError, job.Name)}
		}
		given = append(slices.Clone(given), registry.OnError+"="+f.onError)
	}
	return job.Values(given)
}

func (f *runFlags) run(out, errOut io.Writer, job registry.Job) error {
	if err := f.check(); err != nil {
		return err
	}
	if f.verify && job.Verify == nil {
		return usageError{fmt.Errorf("job %s cannot verify its output", job.Name)}
	}
	params, err := f.arguments(job)
	if err != nil {
		return err
	}
	dir, restore, err := restoreFrom(f.dir, f.restore)
	if err != nil {
		return err
	}
	graph, err := job.Build(params)
	if err != nil {
		return fmt.Errorf("job %s: %w", job.Name, err)
	}
	v := newView(out, f.verbose, job.Prints)
	cfg, err := f.localConfig(graph)
	if err != nil {
		return err
	}
	cfg.CheckpointDir, cfg.Restore, cfg.Events = cmp.Or(dir, f.scratchDir), restore, v.event
	log := newWarningHandler(v, graph.Graph().Warnings)
	if f.verbose {
		log = slog.NewTextHandler(errOut, nil)
	}
	cfg.Log = slog.New(secret.Handler(log))
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	heapgoal.Set()
	timerwake.Start()
	x, err := local.Start(graph, cfg)
	if err != nil {
		return err
	}
	defer x.Close()
	if f.started != nil {
		f.started <- x
	}
	for _, w := range append(slices.Clip(graph.Graph().Warnings), ignoredVariables(keyFileEnv)) {
		if w != "" {
			fmt.Fprintln(errOut, "note:", w)
		}
	}
	for _, n := range x.Notes() {
		v.note("restore: " + n)
	}
	if err := f.follow(x, v, signals); err != nil {
		return err
	}
	r, err := x.Wait()
	v.summary(x, r)
	if err != nil {
		return err
	}
	if r.State == scheduler.Stopped && dir != "" {
		v.note("resume with: " + f.again)
	}
	if f.verify && r.State == scheduler.Finished {
		verdict, err := job.Verify(params)
		if err != nil {
			return fmt.Errorf("the output differs from the sequential computation: %w", err)
		}
		fmt.Fprintln(out, verdict)
	}
	return nil
}

// keyFileEnv is the variable of weir.encryption.key.file.
const keyFileEnv = "WEIR_ENCRYPTION_KEY_FILE"

// ignoredVariables warns of the node settings in the environment that are not among those read; "" if there are none.
func ignoredVariables(read ...string) string {
	names := slices.DeleteFunc(settings.Variables(os.Environ()), func(name string) bool { return slices.Contains(read, name) })
	if len(names) == 0 {
		return ""
	}
	return "ignored variables (they configure nodes, and --local starts none): " + strings.Join(names, ", ")
}

// localConfig is the configuration of a run with --local: its flags, -D, and the variable of weir.encryption.key.file.
func (f *runFlags) localConfig(job *stream.Job) (local.Config, error) {
	cfg := local.Config{
		Parallelism: f.parallelism, TaskManagers: f.taskManagers, CheckpointInterval: f.interval, StateBackend: f.backend,
		StateMemory: int64(f.stateMemory) << 20, EncryptionKeyFile: os.Getenv(keyFileEnv),
	}
	for _, name := range []string{"WEIR_ENCRYPTION_VAULT_KEY", "WEIR_ENCRYPTION_STRICT"} {
		if os.Getenv(name) != "" {
			return cfg, usageError{fmt.Errorf("%s needs a cluster: with --local, only %s applies", name, keyFileEnv)}
		}
	}
	sub, _, err := f.submission(nil, "", false)
	if err != nil {
		return cfg, err
	}
	if len(sub.Settings) == 0 {
		return localconfig.New(cfg, nil, nil), nil
	}
	set, err := settings.Read(settings.Sources{})
	if err == nil {
		set, err = set.ForJob(sub.Settings)
	}
	if err != nil {
		return cfg, usageError{err}
	}
	given := slices.Sorted(maps.Keys(sub.Settings))
	if i := slices.IndexFunc(given, settings.IsScalingKey); i >= 0 {
		return cfg, usageError{fmt.Errorf("-D %s: rescaling and autoscaling need a cluster: leave out --local", given[i])}
	}
	settings.ApplyModes(job, settings.Modes(sub.Settings))
	return localconfig.New(cfg, set, given), nil
}

// restoreFrom makes the path of a checkpoint, or of a job's directory of them, into one in the checkpoint directory. A path
// says by itself which directory that is. Other values of --restore are left as they are.
func restoreFrom(dir, restore string) (string, string, error) {
	if restore == "" || restore == "latest" || !strings.ContainsRune(restore, filepath.Separator) {
		if restore != "" && dir == "" {
			return "", "", usageError{fmt.Errorf("--restore %s: specify --checkpoint-dir, or give the path of the checkpoint", restore)}
		}
		return dir, restore, nil
	}
	if strings.Contains(restore, "://") {
		return dir, restore, nil
	}
	path, err := filepath.Abs(restore)
	if err != nil {
		return "", "", fmt.Errorf("--restore %s: %w", restore, err)
	}
	if info, err := os.Stat(path); err != nil {
		return "", "", fmt.Errorf("--restore: %w", err)
	} else if !info.IsDir() {
		return "", "", fmt.Errorf("--restore %s: not a directory: give the directory of the checkpoint (chk-n) or savepoint", restore)
	}
	own := filepath.Dir(path)
	if strings.HasPrefix(filepath.Base(path), "chk-") {
		own = filepath.Dir(own)
	} else if checkpoint.IsSavepoint(path) {
		return dir, path, nil // it lies anywhere
	} else if all, err := filepath.Glob(filepath.Join(path, "chk-*")); dir == "" && (err != nil || len(all) == 0) {
		return "", "", fmt.Errorf("--restore %s: no checkpoint found: give the directory of a checkpoint or savepoint, or a job's "+
			"directory inside the checkpoint directory", restore)
	}
	if dir == "" {
		return own, path, nil
	}
	root, err := filepath.Abs(dir)
	if err != nil {
		return "", "", fmt.Errorf("--checkpoint-dir %s: %w", dir, err)
	}
	if root != own {
		return "", "", usageError{fmt.Errorf("--restore %s is not inside --checkpoint-dir %s: use %s", restore, dir, own)}
	}
	return dir, path, nil
}

// follow shows the job until it has ended, and passes on signals.
func (f *runFlags) follow(x *local.Execution, v *view, signals chan os.Signal) error {
	every := lineEvery
	if v.terminal {
		every = viewEvery
	}
	tick, news := time.NewTicker(every), time.NewTicker(newsEvery)
	defer tick.Stop()
	defer news.Stop()
	var fail <-chan time.Time
	if f.failAfter > 0 {
		fail = time.After(f.failAfter)
	}
	var asked interrupts
	var late <-chan time.Time
	for {
		select {
		case <-x.Done():
			return nil
		case <-tick.C:
			v.show(x)
		case <-news.C:
			v.flush()
		case <-fail:
			v.note(panicSubtask(x))
		case <-signals:
			switch asked.next(time.Now()) {
			case stopGracefully:
				if f.dir == "" && f.restore == "" {
					v.note("stopping: output is committed, but without --checkpoint-dir the job cannot be resumed; Ctrl-C " +
						"again quits at once")
				} else {
					v.note("stopping with a checkpoint; Ctrl-C again quits at once")
				}
				x.Stop()
				late = time.After(stopTime)
			case quit:
				v.flush()
				signal.Stop(signals) // a third one ends the process, should the job hang
				return errors.New("quit without a checkpoint")
			}
		case <-late:
			v.flush()
			return fmt.Errorf("the final checkpoint was not complete %v after the stop request; "+
				"quitting without it: %s", stopTime, lastReason(x))
		}
	}
}

// stopTime is how long a job may take for its last checkpoint: a supervisor of processes waits no longer.
const stopTime = 30 * time.Second

// lastReason says what keeps a job from its last checkpoint.
func lastReason(x *local.Execution) string {
	for _, c := range slices.Backward(x.Checkpoints()) {
		if !c.Completed && c.Reason != "" {
			return c.Reason
		}
	}
	return cmp.Or(x.Status().Reason, "no reason was reported; -v prints the engine's log")
}

// interrupts decides what a signal means.
type interrupts struct{ first time.Time }

type answer uint8

const (
	nothing answer = iota
	stopGracefully
	quit
)

func (i *interrupts) next(now time.Time) answer {
	switch {
	case i.first.IsZero():
		i.first = now
		return stopGracefully
	case now.Sub(i.first) <= oneSignal:
		return nothing
	}
	return quit
}

// panicSubtask makes the last subtask fail and says which that was.
func panicSubtask(x *local.Execution) string {
	pids := x.Actors()
	for i := len(pids) - 1; i >= 0; i-- {
		if strings.Contains(pids[i].Id, "#") {
			x.Inject(pids[i], "a panic on purpose")
			return "panicking subtask " + pids[i].Id + " on purpose"
		}
	}
	return "no subtask to panic"
}

//go:build !weir_lean || weir_sql

package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/node/sqlengine/pyhost"
	"github.com/weirstream/weir/python"
	"github.com/weirstream/weir/web"
)

const (
	runPythonName    = "run-python"    // the hidden command that "run -py" is rewritten to
	pythonEngineName = "python-engine" // the hidden command that the Python package starts
	pythonEngineEnv  = "WEIR_ENGINE"   // that command's arguments, as a JSON array
)

// flinkPythonFlags maps the options of "flink run" to ours. pflag cannot parse those with one dash and several letters.
var flinkPythonFlags = map[string]string{
	"-py": "--python", "-pym": "--pyModule", "-pyfs": "--pyFiles", "-pyclientexec": "--pyClientExecutable", "-pyexec": "--pyExecutable",
	"-pyreq": "--pyRequirements", "-pyarch": "--pyArchives", "--fromSavepoint": "--from-savepoint",
	"--allowNonRestoredState": "--allow-non-restored-state", "-m": "--node", "--jobmanager": "--node",
}

// pythonArguments rewrites "run … -py FILE …" for the hidden command, and leaves other command lines as they are. As
// in Flink, the program gets everything from the first argument that is not an option of ours.
func pythonArguments(args []string) []string {
	namesProgram := func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.Contains([]string{"-py", "--python", "-pym", "--pyModule"}, name)
	}
	at := slices.IndexFunc(args, namesProgram)
	if at < 0 || args[0] != "run" {
		return args
	}
	flags, out := runPythonCommand().Flags(), []string{runPythonName}
	for i := 1; i < len(args); i++ {
		name, value, joined := strings.Cut(args[i], "=")
		name = cmp.Or(flinkPythonFlags[name], name)
		var flag *pflag.Flag
		if long, ok := strings.CutPrefix(name, "--"); ok {
			flag = flags.Lookup(long)
		} else if len(name) == 2 && name[0] == '-' || strings.HasPrefix(name, "-D") {
			flag = flags.ShorthandLookup(name[1:2])
		}
		if i > at && isReplaceFlag(name) { // release 0.5 has passed these to the program
			flag = nil
		}
		switch {
		case args[i] == "--help":
			out = append(out, name)
		case args[i] == "--":
			return append(out, args[i:]...)
		case flag == nil && i > at:
			return append(append(out, "--"), args[i:]...)
		case joined:
			out = append(out, name+"="+value)
		case flag != nil && flag.NoOptDefVal == "" && i+1 < len(args):
			i++
			out = append(out, name, args[i])
		default:
			out = append(out, name)
		}
	}
	return out
}

func isReplaceFlag(arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	return name == "--replace" || strings.HasPrefix(name, "--") && slices.Contains(upgradeFlagNames, name[2:])
}

type pythonFlags struct {
	sqlFlags
	script, module, interpreter string
	paths                       []string
	parallelism                 int
	savepoint                   string
	detached                    bool
}

// workerFlags are the options of Flink that configure function workers, with their settings.
var workerFlags = [][2]string{
	{"pyExecutable", "python.executable"}, {"pyRequirements", "python.requirements"}, {"pyArchives", "python.archives"},
}

func pythonCommands() []*cobra.Command {
	return []*cobra.Command{runPythonCommand(), pythonEngineCommand()}
}

func runPythonCommand() *cobra.Command {
	var f pythonFlags
	c := &cobra.Command{
		Use: runPythonName + " -py FILE [ARGUMENTS]", Short: "Run a PyFlink program; the same as run -py", Hidden: true,
		RunE: f.run,
	}
	fl := c.Flags()
	fl.StringVar(&f.script, "python", "", "the program's file (-py)")
	fl.StringVar(&f.module, "pyModule", "", "the program's module, instead of a file (-pym)")
	fl.StringSliceVar(&f.paths, "pyFiles", nil, "files, directories and archives to import from, also in functions (-pyfs)")
	fl.StringVar(&f.interpreter, "pyClientExecutable", "", "the interpreter (-pyclientexec; default $PYFLINK_CLIENT_EXECUTABLE, or python3)")
	fl.IntVarP(&f.parallelism, "parallelism", "p", 0, "the default parallelism")
	fl.StringVarP(&f.savepoint, "from-savepoint", "s", "", "the savepoint that the program's INSERT restores from")
	fl.BoolVarP(&f.allowNonRestored, "allow-non-restored-state", "n", false, "drop savepoint state that the job no longer has")
	fl.BoolVarP(&f.detached, "detached", "d", false, "on a cluster: leave the jobs running when the program ends, which is the default")
	fl.StringVar(&f.upgrade, "replace", "", "on a cluster, before -py: running job to upgrade; it stops with a savepoint, from which "+
		"the program's job resumes")
	f.upgrading.add(fl, "replace")
	for _, name := range append([]string{"detached", "replace"}, upgradeFlagNames...) {
		_ = fl.SetAnnotation(name, clusterOnly, nil) // the flag was made above
	}
	for _, w := range workerFlags {
		fl.String(w[0], "", "sets "+w[1])
	}
	fl.StringArrayP("jarfile", "j", nil, "an option of Flink that has no effect")
	f.addEngineFlags(c)
	return c
}

// addEngineFlags adds the flags that "run -py" passes on to the engine.
func (f *sqlFlags) addEngineFlags(c *cobra.Command) {
	c.Flags().BoolVar(&f.local, "local", false, "run all jobs on this machine, without a cluster")
	c.Flags().StringArrayVarP(&f.settings, "define", "D", nil, "a setting, as KEY=VALUE; may be repeated")
	c.Flags().StringVar(&f.planTo, sqlengine.PlanFlag, "", "write submissions to this file instead of starting them")
	_ = c.Flags().MarkHidden(sqlengine.PlanFlag) // it was made above
	f.connect.add(c)
}

func (f *pythonFlags) run(c *cobra.Command, args []string) error {
	if (f.script == "") == (f.module == "") {
		return usageError{errors.New("name the program with either -py FILE or -pym MODULE")}
	}
	if err := checkPlace(c.Flags(), f.local); err != nil {
		return err
	}
	if at := slices.IndexFunc(upgradeFlagNames, c.Flags().Changed); at >= 0 && f.upgrade == "" {
		return usageError{fmt.Errorf("--%s needs --replace JOB, before -py", upgradeFlagNames[at])}
	}
	if f.upgrade != "" && f.planTo != "" {
		return usageError{errors.New("the program is only being planned, so it cannot replace a job: omit --replace")}
	}
	if at := slices.IndexFunc(args, isReplaceFlag); at >= 0 { // it may be one of the program's own options
		fmt.Fprintf(c.ErrOrStderr(), "warning: %s is passed to the program: to upgrade a job, put it before -py\n", args[at])
	}
	if f.module != "" {
		args = append([]string{"-m", f.module}, args...)
	} else if _, err := os.Stat(f.script); err != nil {
		return usageError{fmt.Errorf("-py: %w", err)}
	} else {
		args = append([]string{"--", f.script}, args...)
	}
	interpreter, err := exec.LookPath(cmp.Or(f.interpreter, os.Getenv("PYFLINK_CLIENT_EXECUTABLE"), "python3"))
	if err != nil {
		return fmt.Errorf("cannot start Python: %w; install Python 3.14 or newer, or name it with -pyclientexec", err)
	}
	if _, err := f.config(c.Context(), c); err != nil { // fail before the program starts, if there is no cluster
		return err
	}
	if c.Flags().Changed("jarfile") {
		fmt.Fprintln(c.ErrOrStderr(), "note: --jarfile has no effect: connectors are built in, and functions name their jars")
	}
	dir, err := os.MkdirTemp("", "weir-python-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) // it is in the system's temporary directory
	if f.upgrade != "" {
		f.planTo = filepath.Join(dir, "planned.jsonl")
	}
	program := exec.Command(interpreter, args...)
	if program.Env, err = f.environment(c, dir); err != nil {
		return err
	}
	program.Stdin, program.Stdout, program.Stderr = c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr()
	if f.upgrade == "" {
		return runPython(program)
	}
	return f.connect.with(c, func(s *session) error { return f.replace(s, program, c.Flags().Changed("parallelism")) })
}

// replace runs the program, which only plans its job, and puts that job in the place of a running one.
func (f *pythonFlags) replace(s *session, program *exec.Cmd, rescales bool) error {
	old, err := s.replacedJob(f.upgrade, f.upgrading)
	if err != nil {
		return err
	}
	if err := runPython(program); err != nil {
		s.say("%s", unchanged(old))
		return err // it has the program's exit status
	}
	jobs, err := sqlengine.ReadPlanned(f.planTo)
	if err != nil {
		return err
	}
	return s.replaceByPlanned(old, jobs, web.ChangeRequest{Rescales: rescales}, f.upgrading)
}

// environment extracts the Python package into dir, and returns the program's environment variables.
func (f *pythonFlags) environment(c *cobra.Command, dir string) ([]string, error) {
	paths, err := python.Extract(dir)
	if err != nil {
		return nil, err
	}
	for _, path := range f.paths {
		path = strings.TrimPrefix(path, "file://")
		if _, err := os.Stat(path); err != nil {
			return nil, usageError{fmt.Errorf("-pyfs: %w", err)}
		}
		if strings.HasSuffix(path, ".py") {
			path = filepath.Dir(path)
		}
		paths = append(paths, path)
	}
	paths = append(paths, filepath.SplitList(os.Getenv("PYTHONPATH"))...)
	executable, err := os.Executable()
	if err != nil {
		return nil, err
	}
	engine := append([]string{executable, pythonEngineName}, flagWords(c, func(fl *pflag.Flag) bool {
		return connectNames[fl.Name] || fl.Name == "local"
	})...)
	if f.planTo != "" {
		engine = append(engine, "--"+sqlengine.PlanFlag+"="+f.planTo)
	}
	for _, setting := range f.settings {
		engine = append(engine, "--define="+setting)
	}
	for _, w := range workerFlags {
		if flag := c.Flags().Lookup(w[0]); flag.Changed {
			engine = append(engine, "--define="+w[1]+"="+flag.Value.String())
		}
	}
	if len(f.paths) > 0 {
		engine = append(engine, "--define=python.files="+strings.Join(f.paths, ","))
	}
	if c.Flags().Changed("parallelism") {
		engine = append(engine, "--define=parallelism.default="+strconv.Itoa(f.parallelism))
	}
	if f.savepoint != "" {
		engine = append(engine, "--define=execution.state-recovery.path="+f.savepoint)
	}
	if f.allowNonRestored {
		engine = append(engine, "--define=execution.state-recovery.ignore-unclaimed-state=true")
	}
	encoded, err := json.Marshal(engine)
	return append(os.Environ(), "PYTHONPATH="+strings.Join(paths, string(os.PathListSeparator)), pythonEngineEnv+"="+string(encoded)), err
}

// runPython runs the program to its end. A terminal sends Ctrl-C to the program too, so only SIGTERM is forwarded.
func runPython(program *exec.Cmd) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	if err := program.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- program.Wait() }() // ends with the program
	for {
		select {
		case s := <-signals:
			if s != os.Interrupt {
				_ = program.Process.Signal(s) // it may have ended
			}
		case err := <-ended:
			if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() > 0 {
				return programExit{exit.ExitCode()}
			} else if err != nil {
				return fmt.Errorf("the Python program ended: %w", err)
			}
			return nil
		}
	}
}

func pythonEngineCommand() *cobra.Command {
	var f sqlFlags
	var requests, replies uint
	c := &cobra.Command{
		Use: pythonEngineName, Short: "Run SQL for the Python package, which starts this command", Hidden: true, Args: noArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			signal.Ignore(os.Interrupt) // the program decides what Ctrl-C means, and closes the pipes when it ends
			cfg, err := f.config(context.Background(), c)
			if err != nil {
				return err
			}
			in, out := os.NewFile(uintptr(requests), "requests"), os.NewFile(uintptr(replies), "replies")
			return pyhost.Serve(context.Background(), in, out, pyhost.Config{Session: cfg, Local: f.local})
		},
	}
	c.Flags().UintVar(&requests, "requests", 3, "the file descriptor to read requests from")
	c.Flags().UintVar(&replies, "replies", 4, "the file descriptor to write replies to")
	f.addEngineFlags(c)
	return c
}

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// runJarName is the hidden command that "run FILE.jar" is rewritten to.
const runJarName = "run-jar"

// flinkJarFlags maps the long options of "flink run" to ours.
var flinkJarFlags = map[string]string{
	"--fromSavepoint": "--from-savepoint", "--allowNonRestoredState": "--allow-non-restored-state", "-m": "--node", "--jobmanager": "--node",
}

// jarArguments rewrites "run … FILE.jar …" for the hidden command, and leaves other command lines as they are. As in
// Flink, the program gets everything after the jar.
func jarArguments(args []string) []string {
	at := jarIndex(args)
	if at < 0 || args[0] != "run" && args[0] != "run-application" {
		return args
	}
	out := []string{runJarName}
	for _, arg := range args[1:at] {
		name, _, _ := strings.Cut(arg, "=")
		out = append(out, cmp.Or(flinkJarFlags[name], name)+arg[len(name):])
	}
	return append(out, args[at:]...)
}

// jarIndex returns the position of the job's jar, or -1.
func jarIndex(args []string) int {
	for i, arg := range args {
		library := i > 0 && (args[i-1] == "-C" || args[i-1] == "--classpath")
		if strings.HasSuffix(arg, ".jar") && !strings.Contains(arg, "=") && !strings.HasPrefix(arg, "-") && !library {
			return i
		}
	}
	return -1
}

// libraryPaths resolves the values of --classpath: paths or file URLs, of jars or of directories with jars.
func libraryPaths(given []string) (paths []string, err error) {
	for _, path := range given {
		if u, err := url.Parse(path); err == nil && u.Scheme == "file" { // otherwise it is a path
			path = u.Path
		}
		entries, err := os.ReadDir(path)
		if err != nil { // it is a file, or jars.Program reports what is wrong
			paths = append(paths, path)
			continue
		}
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return filepath.Ext(e.Name()) != ".jar" })
		if len(entries) == 0 {
			return nil, usageError{fmt.Errorf("--classpath: the directory %s has no jars", path)}
		}
		for _, e := range entries {
			paths = append(paths, filepath.Join(path, e.Name()))
		}
	}
	return paths, nil
}

type jarFlags struct {
	runFlags
	class     string
	libraries []string
	followed  []*followedJob
}

func newJarFlags() *jarFlags {
	return &jarFlags{runFlags: runFlags{backend: backends[0], stateMemory: defaultStateMemory, taskManagers: 1}}
}

// addProgramFlags adds those that run and check share.
func (f *jarFlags) addProgramFlags(c *cobra.Command) {
	fl := c.Flags()
	fl.SetInterspersed(false)
	fl.StringVarP(&f.class, "class", "c", "", "the class with the main method, if the jar's manifest names none or another")
	fl.StringArrayVarP(&f.libraries, "classpath", "C", nil, "a further jar, or a directory of jars, to upload with the job; may be repeated")
	fl.IntVarP(&f.parallelism, "parallelism", "p", 1, "the default parallelism")
	fl.StringArrayVarP(&f.define, "define", "D", nil, "a setting of Flink, as KEY=VALUE; may be repeated")
	fl.BoolVarP(&f.allowNonRestored, "allow-non-restored-state", "n", false, "drop state that the job no longer uses")
}

func runJarCommand() *cobra.Command {
	f := newJarFlags()
	c := &cobra.Command{
		Use: runJarName + " [flags] FILE.jar [ARGUMENTS]", Short: "Run a Flink job jar; the same as run FILE.jar", Hidden: true,
		Args: cobra.MinimumNArgs(1), RunE: f.runJar,
	}
	f.addProgramFlags(c)
	fl := c.Flags()
	fl.BoolVarP(&f.detached, "detached", "d", false, "on a cluster: submit each job, print its id, and do not wait for its end")
	fl.StringVarP(&f.fromSavepoint, "from-savepoint", "s", "", "savepoint of Flink to resume from; on a cluster, also one of Weir")
	fl.BoolVar(&f.local, "local", false, "run on this machine, without a cluster")
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "print the engine's log")
	fl.StringVar(&f.replace, "replace", "", "on a cluster: running job to upgrade; it stops with a savepoint, from which the jar resumes")
	f.upgrading.add(fl, "replace")
	dependOn(fl, "replace", upgradeFlagNames...)
	for _, name := range append([]string{"detached", "replace"}, upgradeFlagNames...) {
		_ = fl.SetAnnotation(name, clusterOnly, nil) // the flag was made above
	}
	f.connect.add(c)
	return c
}

func (f *jarFlags) runJar(c *cobra.Command, args []string) error {
	if err := errors.Join(checkPlace(c.Flags(), f.local), f.check(), f.checkCluster(nil)); err != nil {
		return err
	}
	program, err := f.program(c, args)
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(program.Dir) }() // it is in the temporary directory
	if f.replace != "" {
		return f.connect.with(c, func(s *session) error { return f.replaceJar(c, s, program) })
	}
	return withJarSQL(c, f, &program, nil, func() error {
		if f.local {
			return f.runLocally(c, program)
		}
		return f.connect.with(c, func(s *session) error { return f.runOnCluster(s, program) })
	})
}

// program returns that of a command line. The caller removes its Dir.
func (f *jarFlags) program(c *cobra.Command, args []string) (jars.Program, error) {
	given, _, err := f.submission(nil, "", false)
	if err != nil {
		return jars.Program{}, err
	}
	program := jars.Program{
		Jar: args[0], Class: f.class, Arguments: args[1:], Settings: given.Settings, Detached: f.detached, ConfDir: jars.ConfDir(),
		Savepoint: f.fromSavepoint, AllowNonRestored: f.allowNonRestored, Stdout: c.OutOrStdout(), Stderr: c.ErrOrStderr(),
	}
	if c.Flags().Changed("parallelism") {
		program.Parallelism = f.parallelism
	}
	if program.Libraries, err = libraryPaths(f.libraries); err != nil {
		return jars.Program{}, err
	}
	program.Dir, err = os.MkdirTemp("", "weir-plan-")
	return program, err
}

// withJarSQL calls run. In a binary with SQL, the program has an engine for its table environments meanwhile. Unless plan is nil,
// the engine gives its jobs to plan, and starts none.
var withJarSQL = func(_ *cobra.Command, _ *jarFlags, _ *jars.Program, _ func(web.Submission) error, run func() error) error {
	return run()
}

func noteIgnored(to io.Writer, job jars.Job) {
	if len(job.Ignored) > 0 {
		fmt.Fprintln(to, "note: these settings have no effect on a jar:", strings.Join(job.Ignored, ", "))
	}
}

// runOnCluster returns when the program has ended. Jobs that it has not waited for keep running.
func (f *jarFlags) runOnCluster(s *session, program jars.Program) error {
	if _, err := s.TaskManagers(s.ctx); err != nil && client.StatusOf(err) == 0 { // fail before the program starts
		return err
	}
	program.NodeBackend = s.nodeBackend()
	following := *s
	ctx, leave := context.WithCancel(s.ctx)
	following.ctx = ctx
	err := program.Run(s.ctx, func(job jars.Job) (jars.Running, error) { return f.submit(&following, job) })
	leave()
	for _, j := range f.followed {
		<-j.done
	}
	if len(f.followed) > 0 && s.ctx.Err() != nil { // Ctrl-C has ended the program, and left the job running
		return nil
	}
	return err
}

// nodeBackend returns the state backend of the nodes, which decides how the state of a program that names none behaves.
func (s *session) nodeBackend() string {
	all, err := s.Settings(s.ctx)
	if err != nil {
		s.say("note: cannot read the nodes' state backend, so state behaves as on the heap unless the job names another: %v", err)
	}
	if i := slices.IndexFunc(all, func(s web.Setting) bool { return s.Key == jobconfig.StateBackend }); i >= 0 {
		return all[i].Value
	}
	return ""
}

func (f *jarFlags) submit(s *session, job jars.Job) (jars.Running, error) {
	noteIgnored(s.errOut, job)
	submitted := make(chan string, 1)
	followed := followJob(func() error {
		var id string
		err := f.submitAndFollow(s, nil, func() (_ string, sub web.Submission, err error) {
			if sub, err = f.upload(s, job); err != nil {
				return "", sub, err
			}
			if id, err = s.Submit(s.ctx, sub); err == nil && !f.detached {
				submitted <- id
			}
			return id, sub, err
		})
		if err == nil && f.detached { // after its ID was printed
			submitted <- id
			var j web.Job
			if j, err = s.Await(s.ctx, id, nil); err == nil && j.State != "FINISHED" && j.State != "STOPPED" {
				err = fmt.Errorf("job %s is %s: %s", id, j.State, j.Reason)
			}
		}
		close(submitted)
		return cmp.Or(err, s.ctx.Err())
	})
	id, ok := <-submitted
	if !ok {
		<-followed.done
		return nil, followed.err
	}
	f.followed = append(f.followed, followed)
	return clusterJarJob{followed, s.Client, id}, nil
}

// upload sends a job's files, and returns its submission.
func (f *jarFlags) upload(s *session, job jars.Job) (web.Submission, error) {
	sub := web.Submission{
		Program: registry.Jar, Params: registry.JarParams(job), Parallelism: job.Parallelism, Settings: job.Settings, Detached: f.detached,
		FromSavepoint: job.Savepoint, AllowNonRestored: job.AllowNonRestored, Key: client.NewKey(),
	}
	for _, file := range job.Files {
		in, err := os.Open(file.Path)
		if err == nil {
			err = errors.Join(s.UploadFile(s.ctx, file.Digest, in, file.Size), in.Close())
		}
		if err != nil {
			return sub, fmt.Errorf("upload %s: %w", file.Path, err)
		}
	}
	return sub, nil
}

// replaceJar puts the program's only job in the place of a running one, whose parallelism is the default.
func (f *jarFlags) replaceJar(c *cobra.Command, s *session, program jars.Program) error {
	old, err := s.replacedJob(f.replace, f.upgrading)
	if err != nil {
		return err
	}
	if program.Settings[jobconfig.Parallelism] == "" {
		program.Parallelism = cmp.Or(program.Parallelism, old.Parallelism)
	}
	program.NodeBackend = s.nodeBackend()
	var jobs []web.Submission
	collect := func(next web.Submission) error {
		jobs = append(jobs, next)
		return nil
	}
	err = withJarSQL(c, f, &program, collect, func() error {
		job, err := program.Plan(s.ctx)
		if err != nil || job.Plan == "" { // a Table program may have only SQL jobs
			return err
		}
		noteIgnored(s.errOut, job)
		next, err := f.upload(s, job)
		return errors.Join(err, collect(next))
	})
	if err != nil {
		return fmt.Errorf("%s: %w", unchanged(old), err)
	}
	return s.replaceByPlanned(old, jobs, web.ChangeRequest{Rescales: true}, f.upgrading)
}

// runLocally returns when the program and all its jobs have ended. If the program fails, its jobs are cancelled.
func (f *jarFlags) runLocally(c *cobra.Command, program jars.Program) error {
	defer jars.StopIdle()
	var jobs []localJarJob
	err := program.Run(context.Background(), func(job jars.Job) (jars.Running, error) {
		started, err := f.startLocally(c.ErrOrStderr(), job, filepath.Join(program.Dir, fmt.Sprint("checkpoints-", len(jobs))))
		if err == nil {
			jobs = append(jobs, started)
		}
		return started, err
	})
	for _, j := range jobs {
		if err != nil {
			j.x.Cancel()
		}
		if <-j.done; !j.seen {
			err = cmp.Or(err, j.err)
		}
	}
	return err
}

// startLocally keeps the checkpoints of state on disk in dir, because they may exceed the memory too.
func (f *jarFlags) startLocally(errOut io.Writer, job jars.Job, dir string) (localJarJob, error) {
	if noteIgnored(errOut, job); job.Savepoint != "" {
		return localJarJob{}, usageError{fmt.Errorf("%s is no savepoint of Flink; one of Weir needs a cluster: leave out --local", job.Savepoint)}
	}
	builtin, err := registry.Named(nil, registry.Jar)
	if err != nil {
		return localJarJob{}, err
	}
	flags, started := f.runFlags, make(chan *local.Execution)
	flags.parallelism, flags.define, flags.params, flags.started = job.Parallelism, nil, []string{registry.JarPlan + "=" + job.Plan}, started
	for key, value := range job.Settings {
		flags.define = append(flags.define, key+"="+value)
	}
	if cmp.Or(job.Settings[jobconfig.StateBackend], backends[0]) != backends[0] {
		flags.scratchDir = dir
	}
	followed := followJob(func() error { return flags.run(errOut, errOut, builtin) })
	select {
	case x := <-started:
		return localJarJob{followed, x}, nil
	case <-followed.done:
		return localJarJob{}, followed.err
	}
}

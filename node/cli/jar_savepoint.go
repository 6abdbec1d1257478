package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/registry"
)

// The values of --type. As on Flink, the native format is the engine's own.
const (
	nativeType    = "native"
	canonicalType = "canonical"
)

// flinkSuffix turns the path of a savepoint into that of its copy for Flink.
const flinkSuffix = "-flink"

// conversionFlags are those of the commands that write savepoints for Flink.
type conversionFlags struct {
	command *cobra.Command
	store   settingFlags
	format  string
	jars    []string
}

func (f *conversionFlags) addStore(c *cobra.Command) {
	f.command = c
	c.Flags().StringVar(&f.store.config, "config", "", "YAML settings file of a node, for converting a savepoint that is in S3 or encrypted")
}

// addType is for the commands that take a savepoint.
func (f *conversionFlags) addType(c *cobra.Command) {
	f.addStore(c)
	c.Flags().StringVar(&f.format, "type", nativeType, "native, or canonical to also write a savepoint that Flink resumes; for job jars")
	c.Flags().StringArrayVar(&f.jars, "jar", nil, "with --type canonical: a jar of the job, or a directory of them, that is not where it "+
		"was at submission; may be repeated")
}

// take calls savepoint, and converts the result if --type asks for that. forFlink is "" otherwise. dir is the target
// directory that the user has given.
func (f *conversionFlags) take(s *session, job, dir string, savepoint func() (string, error)) (at, forFlink string, err error) {
	switch format := strings.ToLower(f.format); {
	case format == nativeType && (len(f.jars) > 0 || f.store.config != ""):
		return "", "", usageError{errors.New("--jar and --config need --type canonical")}
	case format == nativeType:
		at, err = savepoint()
		return at, "", err
	case format != canonicalType:
		return "", "", usageError{fmt.Errorf("--type %s: use native or canonical", f.format)}
	}
	exporter, root, err := f.prepare(s, job, dir)
	if err != nil {
		return "", "", fmt.Errorf("job %s keeps running, without a savepoint: %w", job, err)
	}
	defer exporter.Close()
	if at, err = savepoint(); err != nil {
		return "", "", err
	}
	path := inRoot(root, at)
	from, err := openCheckpoint(f.command, &f.store, path)
	if err == nil {
		err = f.convert(exporter, from, path+flinkSuffix)
	}
	if err != nil {
		return "", "", fmt.Errorf("the savepoint %s is complete, and Weir can resume from it, but its conversion for Flink has failed: "+
			"%w; repeat that with node convert-savepoint", path, err)
	}
	return at, path + flinkSuffix, nil
}

// inRoot resolves a location against the checkpoint store.
func inRoot(root, at string) string {
	at = strings.TrimPrefix(at, "file://")
	if !filesystem.IsURL(at) && !filepath.IsAbs(at) {
		at = strings.TrimSuffix(strings.TrimPrefix(root, "file://"), "/") + "/" + at
	}
	return strings.TrimSuffix(at, "/")
}

// prepare checks that this machine can convert the job's savepoint. It also returns the location of the checkpoint store.
func (f *conversionFlags) prepare(s *session, job, dir string) (*jars.Exporter, string, error) {
	j, err := s.Job(s.ctx, job)
	if err != nil {
		return nil, "", err
	}
	if submittedAs(j).Program != registry.Jar {
		return nil, "", errors.New("only the DataStream job of a jar can resume on Flink: leave out --type canonical")
	}
	all, err := s.Checkpoints(s.ctx, job)
	if err != nil {
		return nil, "", err
	}
	root := inRoot(all.Settings.Storage, "")
	if !filesystem.IsURL(root) && !filesystem.IsURL(dir) && !filepath.IsAbs(dir) {
		if _, err := os.Stat(root); err != nil {
			return nil, "", fmt.Errorf("the conversion runs on this machine, which lacks the checkpoint store: %w; name a directory that "+
				"it shares with the nodes", err)
		}
	}
	paths, err := libraryPaths(f.jars)
	if err != nil {
		return nil, "", err
	}
	exporter, err := jars.NewExporter(s.ctx, j.Config.Params[registry.JarPlan], paths, nil, s.errOut)
	return exporter, root, err
}

// convert writes into a directory that is new or empty.
func (f *conversionFlags) convert(exporter *jars.Exporter, from *inspect.Checkpoint, dir string) error {
	to, err := f.openTarget(dir)
	if err != nil {
		return err
	}
	if files, err := to.List(""); err != nil || len(files) > 0 {
		return cmp.Or(err, fmt.Errorf("%s is not empty: name a new directory", dir))
	}
	guessed, err := exporter.Export(from, to)
	if len(guessed) > 0 {
		fmt.Fprintf(f.command.ErrOrStderr(), "warning: Weir 0.4 did not store the kinds of the states %q. They are written as value, list or "+
			"map states, by their types. If one is of another kind, Flink fails with \"Incompatible key/value state types\": then resume "+
			"the job on this release, and convert a new savepoint\n", guessed)
	}
	return err
}

func (f *conversionFlags) openTarget(dir string) (checkpoint.Store, error) {
	dir = strings.TrimPrefix(dir, "file://")
	if !filesystem.IsURL(dir) {
		return checkpoint.NewDir(dir)
	}
	set, err := f.store.read(f.command)
	if err != nil {
		return nil, err
	}
	return checkpoint.OpenURL(filesystem.Canonical(dir), set.FileSystems())
}

func convertSavepointCommand() *cobra.Command {
	var f conversionFlags
	program := newJarFlags()
	c := &cobra.Command{
		Use: "convert-savepoint [flags] PATH DIR FILE.jar [ARGUMENTS]", Short: "Convert a savepoint of a job jar for Flink",
		Long: "Convert the savepoint or checkpoint at PATH into a canonical savepoint of Flink in DIR, which is not encrypted. Both are\n" +
			"local directories or s3://bucket/directory. No cluster is needed. The jar's main method is called up to its first job, which\n" +
			"does not run. So give the options and arguments that the job was submitted with.",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) < 3 {
				return usageError{errors.New("specify the savepoint, a new directory and the job's jar; see node convert-savepoint --help")}
			}
			if err := f.convertExisting(program, args[0], args[1], args[2:]); err != nil {
				return fmt.Errorf("cannot convert %s: %w", args[0], err)
			}
			_, err := fmt.Fprintln(c.OutOrStdout(), args[1])
			return err
		},
	}
	fl := c.Flags()
	fl.SetInterspersed(false)
	fl.StringVarP(&program.class, "class", "c", "", "the class with the main method, if the jar's manifest names none or another")
	fl.StringArrayVarP(&program.libraries, "classpath", "C", nil, "a further jar of the job, or a directory of jars; may be repeated")
	fl.IntVarP(&program.parallelism, "parallelism", "p", 1, "the job's parallelism at submission; the default is the savepoint's highest")
	fl.Lookup("parallelism").DefValue = "0" // so that the help shows none
	fl.StringArrayVarP(&program.define, "define", "D", nil, "a setting of Flink, as KEY=VALUE; may be repeated")
	f.addStore(c)
	return c
}

func (f *conversionFlags) convertExisting(program *jarFlags, path, dir string, jar []string) error {
	from, err := openCheckpoint(f.command, &f.store, strings.TrimPrefix(path, "file://"))
	if err == nil && from.Newest {
		err = from.CheckNewest()
	}
	if err != nil {
		return err
	}
	var settings map[string]string
	job, err := program.firstJob(f.command, jar, func(p *jars.Program) {
		settings, p.Stdout = p.Settings, p.Stderr
		if p.Parallelism == 0 && settings[jobconfig.Parallelism] == "" {
			for _, v := range from.Vertices {
				p.Parallelism = max(p.Parallelism, v.Parallelism)
			}
		}
	})
	if err != nil {
		return err
	}
	if job.graphs != nil {
		return errors.New("a Table program cannot resume on Flink")
	}
	exporter, err := jars.NewExporter(f.command.Context(), job.Plan, nil, settings, f.command.ErrOrStderr())
	if err != nil {
		return err
	}
	defer exporter.Close()
	return f.convert(exporter, from, dir)
}

//go:build !weir_lean || weir_sql

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/timerwake"
	"github.com/weirstream/weir/jars/tablebridge"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web/client"
)

// sqlFlags are the flags of node sql.
type sqlFlags struct {
	local      bool
	files      []string
	init       []string
	text       string
	output     string
	settings   []string
	verbose    bool
	noFormulas bool
	cpuProfile string
	planTo     string
	connect    connectFlags

	check            []string
	against, upgrade string
	allowNonRestored bool
	upgrading        upgradeFlags

	catalog *remoteCatalog // nil with --local

	// those of Flink's client that have no meaning here
	ignored []string
}

func sqlCommand() *cobra.Command {
	var f sqlFlags
	c := &cobra.Command{
		Use: "sql", Short: "Run SQL statements from a file, the command line or an interactive shell", GroupID: groupJobs,
		Long: "Run Flink SQL. Statements end with a semicolon. A script stops at the first error; earlier statements stay in\n" +
			"effect. Without -f and -e, statements are read from standard input, or from an interactive shell on a\nterminal.\n\n" +
			"On a cluster, an INSERT runs there and continues after the command exits, while a SELECT runs in this process.\n" +
			"With --local everything runs in this process, and table definitions last until the command exits.",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 1 && args[0] == "embedded" { // Flink's client takes this word
				return nil
			}
			return noArgs(c, args)
		},
		RunE: func(c *cobra.Command, _ []string) error {
			return profiled(f.cpuProfile, func() error { return f.run(c) })
		},
	}
	f.add(c)
	c.AddCommand(sqlGatewayCommand(&f), sqlTestCommand(), sqlInferCommand())
	return c
}

func (f *sqlFlags) add(c *cobra.Command) {
	fl := c.PersistentFlags()
	fl.BoolVar(&f.local, "local", false, "run all jobs in this process, without a cluster")
	fl.StringArrayVarP(&f.init, "init", "i", nil, "file of statements to run first, such as table definitions and settings")
	fl.StringArrayVarP(&f.settings, "define", "D", nil, "a setting, as KEY=VALUE; may be repeated")
	fl = c.Flags()
	fl.StringArrayVarP(&f.files, "file", "f", nil, "file of statements to run; may be repeated")
	fl.StringVarP(&f.text, "execute", "e", "", "statements to run")
	fl.StringVar(&f.output, "output", "", "result format: "+strings.Join(results.Modes, ", "))
	fl.BoolVar(&f.noFormulas, "no-formulas", false, "with --output csv: write a ' before strings that a spreadsheet would run as formulas")
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "report the outcome of each statement")
	for _, name := range []string{"jar", "library", "pyFiles", "pyArchives", "history", "session", "update"} {
		short := map[string]string{"jar": "j", "library": "l", "history": "", "session": "s"}[name]
		fl.StringArrayVarP(&f.ignored, name, short, nil, "an option of Flink's SQL client that has no effect")
		_ = fl.MarkHidden(name) // it was made above
	}
	fl.StringVar(&f.cpuProfile, "cpuprofile", "", "write a CPU profile of this process to a file, for go tool pprof")
	_ = fl.MarkHidden("cpuprofile") // for bench/batch
	f.addUpgrade(c)
	f.connect.add(c)
}

func (f *sqlFlags) run(c *cobra.Command) error {
	if len(f.check) > 0 || f.upgrade != "" {
		return f.change(c)
	}
	if f.against != "" {
		return usageError{errors.New("--against needs --check FILE")}
	}
	if f.noFormulas && !strings.EqualFold(f.output, "csv") {
		return usageError{errors.New("--no-formulas needs --output csv; for a table, set its option 'csv.no-formulas'")}
	}
	out := c.OutOrStdout()
	if f.output != "" {
		if _, err := results.New(f.output, out, results.Options{}); err != nil {
			return usageError{err}
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg, err := f.config(ctx, c)
	if err != nil {
		return err
	}
	rows := showProgress(&cfg)
	cfg.Output = func(s sql.Settings, bounded bool) (results.Output, error) { return f.outputOf(rows, s, bounded) }
	for _, path := range f.ignored {
		cfg.Unused(path + " is for Flink's client, and not needed here")
	}
	if f.verbose {
		cfg.Notes = func(text string) { fmt.Fprintln(c.ErrOrStderr(), text) }
	}
	in, typed := c.InOrStdin().(*os.File)
	typed = typed && isTerminal(in) && len(f.files) == 0 && f.text == ""
	if typed {
		cfg.Notes = func(text string) { fmt.Fprintln(out, text) }
	}
	s := sql.New(cfg)
	scripts, err := f.scripts(c.InOrStdin(), typed)
	if err != nil {
		return err
	}
	for _, script := range scripts {
		if err := s.Run(ctx, script); errors.Is(err, sql.ErrQuit) {
			return nil
		} else if errors.Is(err, context.Canceled) {
			return errors.New("the script was interrupted")
		} else if err != nil {
			return err
		}
	}
	if typed {
		stop() // Ctrl-C is the shell's
		return newShell(s, f.catalog, in, out).run(context.Background())
	}
	if f.local {
		return s.Wait(ctx)
	}
	return nil
}

// showProgress draws a progress bar for bounded jobs, if the standard error is a terminal. It returns the writer for results.
func showProgress(cfg *sql.Config) io.Writer {
	if !isTerminal(cfg.Err) {
		return cfg.Out
	}
	status := &statusLine{terminal: cfg.Err}
	switch e := cfg.Engine.(type) {
	case *sqlengine.Local:
		e.Progress = status.show
	case *sqlengine.Cluster:
		e.Progress = status.show
	}
	cfg.Out, cfg.Err = status.above(cfg.Out), status.above(cfg.Err)
	return cfg.Out
}

// defined are the settings of -D.
func (f *sqlFlags) defined() (sql.Settings, error) {
	s := sql.Settings{}
	for _, d := range f.settings {
		k, v, ok := strings.Cut(d, "=")
		if !ok {
			return s, usageError{fmt.Errorf("-D %s: write it as KEY=VALUE", d)}
		}
		s[strings.TrimSpace(k)] = v
	}
	return s, nil
}

// config is what sessions need, here or on a cluster.
func (f *sqlFlags) config(ctx context.Context, c *cobra.Command) (sql.Config, error) {
	heapgoal.Set()
	timerwake.Start()
	settings, err := f.defined()
	cfg := sql.Config{Out: c.OutOrStdout(), Err: c.ErrOrStderr(), Settings: settings}
	if err != nil {
		return cfg, err
	}
	cfg.Unused = func(text string) { fmt.Fprintln(c.ErrOrStderr(), "note:", text) }
	cfg.Dropped, cfg.Jars = cfg.Unused, tablebridge.InOwnJVM(nil, cfg.Err)
	if f.local {
		if text := ignoredVariables(); text != "" {
			cfg.Unused(text)
		}
		cfg.Store, cfg.Engine = catalog.NewMemory(), &sqlengine.Local{Warnings: cfg.Err}
		return cfg, nil
	}
	cl, err := f.connect.client(cfg.Err)
	if err != nil {
		return cfg, err
	}
	if _, err := cl.Health(ctx); err != nil {
		return cfg, fmt.Errorf("%w; with --local statements run without a cluster", f.connect.secretAdvice(err))
	}
	f.catalog = &remoteCatalog{ctx: ctx, client: cl}
	cfg.Store, cfg.Engine, cfg.Detach = f.catalog, SQLSession(ctx, cl).Engine, true
	if f.planTo != "" {
		err = sqlengine.PlanOnly(&cfg, sqlengine.AppendTo(f.planTo))
	}
	return cfg, err
}

// remoteCatalog is the catalog of a cluster. Its requests end with ctx, which the shell replaces for each statement.
type remoteCatalog struct {
	ctx    context.Context
	client *client.Client
}

// Load implements catalog.Store.
func (r *remoteCatalog) Load(under string) (map[string]string, error) {
	return sqlengine.Catalog(r.ctx, r.client).Load(under)
}

// Put implements catalog.Store.
func (r *remoteCatalog) Put(key, old, text string) error {
	return sqlengine.Catalog(r.ctx, r.client).Put(key, old, text)
}

// PutRenamed implements catalog.Renamer.
func (r *remoteCatalog) PutRenamed(from, key, text string) error {
	return catalog.PutRenamed(sqlengine.Catalog(r.ctx, r.client), from, key, text)
}

// use makes later requests end with ctx. r may be nil.
func (r *remoteCatalog) use(ctx context.Context) {
	if r != nil {
		r.ctx = ctx
	}
}

// outputOf is what --output says, else the session's setting, else what fits.
func (f *sqlFlags) outputOf(out io.Writer, s sql.Settings, bounded bool) (results.Output, error) {
	mode := f.output
	if mode == "" {
		mode = strings.ToLower(s[sql.KeyResultMode])
	}
	if mode == "" || mode == "table" && !bounded {
		mode = "table"
		if !bounded {
			mode = "tableau" // a table is drawn when it is complete
		}
	}
	display := s.Display()
	display.NoFormulas = f.noFormulas
	return results.New(mode, out, display)
}

// scripts are the texts of -i, -f and -e, or of the standard input.
func (f *sqlFlags) scripts(in io.Reader, typed bool) ([]string, error) {
	var all []string
	for _, name := range append(append([]string(nil), f.init...), f.files...) {
		b, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		all = append(all, string(b))
	}
	if f.text != "" {
		all = append(all, f.text)
	}
	if len(f.files) > 0 || f.text != "" || typed {
		return all, nil
	}
	b, err := io.ReadAll(in)
	return append(all, string(b)), err
}

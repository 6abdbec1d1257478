package cli

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/version"
)

// starter has the files of a new project. It is a package of this module too, so that it is compiled and tested.
//
//go:embed starter
var starter embed.FS

const (
	weirModule = "github.com/weirstream/weir"
	// packagedSource is where the archives, the deb and the rpm have Weir's source, relative to the directory of the binary.
	packagedSource = "../share/weir/src"
)

// clone is the directory in which "make install" has built this binary. The linker sets it.
var clone string

// modulePath matches the module paths that a new project may have.
var modulePath = regexp.MustCompile(`^[A-Za-z0-9_]([\w.~-]*[\w~-])?(/[A-Za-z0-9_]([\w.~-]*[\w~-])?)*$`)

func newCommand() *cobra.Command {
	var module, source string
	c := &cobra.Command{
		Use: "new DIR", Short: "Create a Go project with a job and its test",
		Long: "Create a Go project with a job, a test and sample input. DIR must be empty or absent.\n" +
			"The project uses the Weir that this binary came from: a downloaded version, a clone, or the source in an installed package.",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usageError{fmt.Errorf("give one directory: %s DIR", c.CommandPath())}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			module = cmp.Or(module, filepath.Base(dir))
			if err := checkModulePath(module); err != nil {
				return usageError{err}
			}
			from, err := findWeir(source, version.Info(), sourceCandidates(dir))
			if err != nil {
				return usageError{err}
			}
			if err := createProject(dir, module, from, c.ErrOrStderr()); err != nil {
				return err
			}
			_, err = fmt.Fprintf(c.OutOrStdout(), "Created %s, which uses Weir %s. Next:\n\n  cd %s\n  go test\n  go run . run totals --local\n",
				args[0], cmp.Or(from.version, "in "+from.dir), quoted(args[0]))
			return err
		},
	}
	c.Flags().StringVar(&module, "module", "", "module path of the project (default: the name of DIR)")
	c.Flags().StringVar(&source, "source", "", "directory with a clone of Weir to build against")
	_ = c.MarkFlagDirname("source") // the flag was made above
	return c
}

func checkModulePath(module string) error {
	reserved := []string{"all", "cmd", "go", "main", "std", "tool", "toolchain", "work", weirModule}
	if !modulePath.MatchString(module) || slices.Contains(reserved, module) {
		return fmt.Errorf("%q cannot be the path of a Go module: choose one with --module, such as example.com/orders", module)
	}
	return nil
}

// weirOrigin is where a project gets Weir from: a directory, or a version that the go command downloads.
type weirOrigin struct{ dir, version string }

// findWeir chooses the origin of Weir for a project. given is the value of --source, and info describes this binary.
func findWeir(given string, info *debug.BuildInfo, candidates []string) (weirOrigin, error) {
	if given != "" {
		dir, err := filepath.Abs(given)
		if err != nil || !isWeirSource(dir) {
			return weirOrigin{}, fmt.Errorf("--source %s: this directory has no go.mod of %s", given, weirModule)
		}
		return weirOrigin{dir: dir}, nil
	}
	var built debug.Module
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path == weirModule {
			built = *m
		}
	}
	if built.Replace != nil {
		candidates, built = append([]string{built.Replace.Path}, candidates...), debug.Module{}
	}
	if built.Sum != "" { // the go command has downloaded it
		return weirOrigin{version: built.Version}, nil
	}
	for _, dir := range candidates {
		if filepath.IsAbs(dir) && isWeirSource(dir) {
			return weirOrigin{dir: dir}, nil
		}
	}
	if strings.HasPrefix(built.Version, "v") && !strings.HasSuffix(built.Version, "+dirty") {
		return weirOrigin{version: built.Version}, nil
	}
	return weirOrigin{}, errors.New("cannot find the source of Weir: name your clone with --source DIR")
}

// sourceCandidates are the directories that may have Weir's source, the likeliest first.
func sourceCandidates(project string) (dirs []string) {
	upwards := func(dir string) {
		for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			dirs = append(dirs, dir)
		}
	}
	if exe, err := os.Executable(); err == nil { // there are other candidates
		if resolved, err := filepath.EvalSymlinks(exe); err == nil { // there are other candidates
			exe = resolved
		}
		dirs = append(dirs, filepath.Join(filepath.Dir(exe), packagedSource))
		upwards(filepath.Dir(exe))
	}
	if clone != "" {
		dirs = append(dirs, clone)
	}
	if _, file, _, ok := runtime.Caller(0); ok && filepath.IsAbs(file) { // relative with -trimpath
		upwards(filepath.Dir(file))
	}
	if wd, err := os.Getwd(); err == nil { // there are other candidates
		upwards(wd)
	}
	upwards(project)
	return dirs
}

func isWeirSource(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	return err == nil && slices.ContainsFunc(strings.Split(string(text), "\n"), func(line string) bool {
		return strings.TrimSpace(line) == "module "+weirModule
	})
}

// createProject writes the project. It overwrites nothing, and removes what it has written if it fails.
func createProject(dir, module string, from weirOrigin, log io.Writer) (err error) {
	files, err := projectFiles(module, from)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	absent := errors.Is(err, fs.ErrNotExist)
	switch {
	case err != nil && !absent:
		return usageError{fmt.Errorf("cannot create a project in %s: %w", dir, err)}
	case slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != ".git" }):
		return usageError{fmt.Errorf("%s is not empty: choose a new directory", dir)}
	}
	defer func() {
		if err == nil {
			return
		}
		for name := range files {
			_ = os.Remove(filepath.Join(dir, name)) // it may not have been written
		}
		if absent {
			_ = os.Remove(dir) // the first error is returned
		}
	}()
	err = os.MkdirAll(dir, 0o777)
	for name, content := range files {
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), content, 0o666)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot create a project in %s: %w", dir, err)
	}
	if from.version == "" {
		return nil
	}
	fmt.Fprintf(log, "Resolving the dependencies of Weir %s\n", from.version)
	tidy := exec.Command("go", "mod", "tidy")
	var out strings.Builder
	tidy.Dir, tidy.Stderr = dir, io.MultiWriter(log, &out) // go prints each module that it downloads
	if err := tidy.Run(); err != nil {
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		return fmt.Errorf("cannot download Weir %s: name a clone of it with --source DIR\ngo mod tidy: %w\n%s", from.version, err, lines[len(lines)-1])
	}
	return nil
}

// projectFiles are the contents of a new project, by file name.
func projectFiles(module string, from weirOrigin) (map[string][]byte, error) {
	files := map[string][]byte{
		".gitignore": []byte("/" + filepath.Base(module) + "\n/out/\n/weir-data/\n/weir-kafka/\n"),
		"go.sum":     nil,
	}
	entries, err := starter.ReadDir("starter")
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if files[e.Name()], err = starter.ReadFile("starter/" + e.Name()); err != nil {
			return nil, err
		}
	}
	if from.version != "" {
		// Without a go directive, go mod tidy does not prune the module graph, and downloads the go.mod files of thousands of unused
		// versions. It raises the directive to the one of Weir.
		files["go.mod"] = fmt.Appendf(nil, "module %s\n\ngo 1.21\n\nrequire %s %s\n", module, weirModule, from.version)
		return files, nil
	}
	own, err := os.ReadFile(filepath.Join(from.dir, "go.mod"))
	if err != nil {
		return nil, err
	}
	files["go.mod"] = goModFor(module, from.dir, string(own))
	files["go.sum"], err = os.ReadFile(filepath.Join(from.dir, "go.sum"))
	return files, err
}

// goModFor is the go.mod of a project that uses the Weir in dir, whose own go.mod is weirMod. It repeats Weir's
// requirements, so that the project builds without go mod tidy.
func goModFor(module, dir, weirMod string) []byte {
	var goVersion string
	var required []string
	inBlock := false
	for line := range strings.Lines(weirMod) {
		line, _, _ = strings.Cut(line, "//")
		switch f := strings.Fields(line); {
		case slices.Equal(f, []string{"require", "("}):
			inBlock = true
		case slices.Equal(f, []string{")"}):
			inBlock = false
		case len(f) == 2 && inBlock, len(f) == 3 && f[0] == "require":
			required = append(required, strings.Join(f[len(f)-2:], " "))
		case len(f) == 2 && f[0] == "go":
			goVersion = f[1]
		}
	}
	slices.Sort(required)
	var b bytes.Buffer
	fmt.Fprintf(&b, "module %s\n\ngo %s\n\nrequire %s v0.0.0\n\nreplace %[3]s => %q\n\nrequire (\n", module, goVersion, weirModule, dir)
	for _, r := range required {
		fmt.Fprintf(&b, "\t%s // indirect\n", r)
	}
	b.WriteString(")\n")
	return b.Bytes()
}

package worker

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/subprocess"
	"github.com/weirstream/weir/python"
)

// Flink's settings for Python workers.
const (
	keyPython       = "python.executable"
	keyPythonPath   = "python.pythonpath"
	keyPythonFiles  = "python.files"
	keyArchives     = "python.archives"
	keyRequirements = "python.requirements"
)

// A Python program tells its engine how it runs itself, so that local workers find the same modules.
const (
	clientPythonEnv = "WEIR_CLIENT_PYTHON"
	clientPathEnv   = "WEIR_CLIENT_PATH" // its sys.path, which begins with the program's directory
)

func init() {
	Register("PYTHON", Language{
		Settings: []string{keyPython, keyPythonPath, keyPythonFiles, keyArchives, keyRequirements},
		Files: func(settings map[string]string) []string {
			paths := slices.Concat(list(settings[keyPythonFiles], ","), list(settings[keyRequirements], "#"))
			for _, archive := range list(settings[keyArchives], ",") {
				path, _, _ := strings.Cut(archive, "#")
				paths = append(paths, path)
			}
			return paths
		},
		Command: pythonCommand,
	})
}

func list(text, separator string) (items []string) {
	for item := range strings.SplitSeq(text, separator) {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

func pythonCommand(s *Stage) (*exec.Cmd, error) {
	dir, err := extractArchives(s)
	if err != nil {
		return nil, err
	}
	client := os.Getenv(clientPythonEnv)
	interpreter := cmp.Or(s.Settings[keyPython], client, "python3")
	// Otherwise it is not in an archive, and LookPath reports the rest.
	if _, err := os.Lstat(filepath.Join(dir, interpreter)); err == nil && dir != "" {
		interpreter = filepath.Join(dir, interpreter)
	}
	found, err := exec.LookPath(interpreter)
	if err == nil {
		found, err = filepath.Abs(found)
	}
	if err != nil {
		return nil, connectors.Permanent(fmt.Errorf("cannot start Python for a function: %v; install Python 3.14 or newer where the job "+
			"runs, or set %s", err, keyPython))
	}
	path, err := importPath(s, found, interpreter == client)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(found, "-c", "import sys; sys.path[:] = filter(None, sys.path); from weir._worker.main import main; main()")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONPATH="+strings.Join(path, string(os.PathListSeparator)))
	return cmd, nil
}

// extractArchives returns the working directory of the workers, which has the archives; "" without any.
func extractArchives(s *Stage) (dir string, _ error) {
	for _, archive := range list(s.Settings[keyArchives], ",") {
		path, target, _ := strings.Cut(archive, "#")
		if dir, target = filepath.Join(s.Dir, "work"), cmp.Or(target, filepath.Base(path)); !filepath.IsLocal(target) {
			return "", connectors.Permanent(fmt.Errorf("%s: the directory %q must be a relative path with no .. in it", keyArchives, target))
		}
		local, err := s.File(path)
		if err != nil {
			return "", err
		}
		if err := s.Once(keyArchives+archive, func() error { return extract(local, filepath.Join(dir, target)) }); err != nil {
			return "", fmt.Errorf("%s: cannot extract %s as a zip or tar archive: %v", keyArchives, path, err)
		}
	}
	return dir, nil
}

// importPath returns the entries of PYTHONPATH. Only the client's own interpreter can use the client's packages.
func importPath(s *Stage, interpreter string, asClient bool) ([]string, error) {
	var path []string
	for _, file := range list(s.Settings[keyPythonFiles], ",") {
		local, err := s.File(file)
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(local, ".py") {
			local = filepath.Dir(local)
		}
		if path = append(path, local); isPackage(local) {
			path = append(path, filepath.Dir(local))
		}
	}
	if s.Settings[keyRequirements] != "" {
		target := filepath.Join(s.Dir, "requirements")
		if err := s.Once(keyRequirements, func() error { return installRequirements(s, interpreter, target) }); err != nil {
			return nil, err
		}
		path = append(path, target)
	}
	path = append(path, filepath.SplitList(s.Settings[keyPythonPath])...)
	client := filepath.SplitList(os.Getenv(clientPathEnv))
	if asClient {
		return append(path, client...), nil
	}
	own := filepath.Join(s.Dir, "package")
	err := s.Once(own, func() error {
		_, err := python.Extract(own)
		return err
	})
	return slices.Concat([]string{own}, path, client[:min(1, len(client))], filepath.SplitList(os.Getenv("PYTHONPATH"))), err
}

func isPackage(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "__init__.py"))
	return err == nil
}

// installRequirements runs pip on "requirements.txt" or "requirements.txt#directory", which installs only from that directory.
func installRequirements(s *Stage, interpreter, target string) error {
	args := []string{"-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--upgrade", "--target", target}
	for i, file := range list(s.Settings[keyRequirements], "#") {
		local, err := s.File(file)
		if err != nil {
			return err
		}
		if i == 0 {
			args = append(args, "-r", local)
		} else {
			args = append(args, "--no-index", "--find-links", local)
		}
	}
	if out, err := exec.CommandContext(s.Context, interpreter, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: pip has failed: %v\n%s", keyRequirements, err, out[max(0, len(out)-subprocess.TailBytes):])
	}
	return nil
}

package worker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// Language says how to start the workers of one LANGUAGE of CREATE FUNCTION.
type Language struct {
	// Settings are the keys of the session's settings that Command reads. They travel with the job.
	Settings []string
	// Files lists the files and directories in those settings, which are uploaded with the job. It may be nil.
	Files func(settings map[string]string) []string
	// Command returns the command of one worker, without its standard streams.
	Command func(s *Stage) (*exec.Cmd, error)
}

var languages = map[string]Language{}

// Register makes a language known, by its name in upper case. Call it from an init function.
func Register(name string, l Language) { languages[name] = l }

func languageOf(f *ast.CreateFunction) string { return cmp.Or(f.Language, "JAVA") }

// Runs reports whether there are workers for the language of a function.
func Runs(f *ast.CreateFunction) bool { return languages[languageOf(f)].Command != nil }

// The settings that apply to all languages.
const (
	keyTimeout = "table.exec.function.timeout"
	// keyFiles is written by Functions.Replay: the uploaded files by their paths on the client, as JSON.
	keyFiles = "weir.function-files"
	// defaultTimeout is how long a worker may take to start or to answer. It allows for loading a large model.
	defaultTimeout = 5 * time.Minute
)

func isCommon(key string) bool {
	return key == keyTimeout || key == keyFiles || key == "table.local-time-zone" || strings.HasPrefix(key, "pipeline.global-job-parameters")
}

// Reads reports whether a setting configures workers.
func Reads(key string) bool {
	for _, l := range languages {
		if slices.Contains(l.Settings, key) {
			return true
		}
	}
	return isCommon(key)
}

// launch is all that a worker depends on. Functions with equal launches share workers.
type launch struct {
	Language string
	Settings map[string]string
	Jars     []string

	key      string
	timeout  time.Duration
	uploaded map[string]File
	listed   bool // some of Jars are from pipeline.jars
}

// newLaunch is given the jars of ADD JAR. Those and pipeline.jars serve a function for the JVM that names none, as far as they exist:
// scripts for Flink also list the jars of connectors there.
func newLaunch(f *ast.CreateFunction, settings map[string]string, jars []string) (*launch, error) {
	l := &launch{Language: languageOf(f), Settings: map[string]string{}, Jars: f.Jars, timeout: defaultTimeout}
	if len(l.Jars) == 0 && l.Language != "PYTHON" {
		listed := list(settings[keyJars], ";")
		l.Jars = slices.DeleteFunc(slices.Concat(jars, listed), func(path string) bool {
			_, err := os.Stat(localPath(path))
			return err != nil
		})
		l.listed = slices.ContainsFunc(l.Jars, func(path string) bool { return slices.Contains(listed, path) })
	}
	for key, value := range settings {
		if isCommon(key) || slices.Contains(languages[l.Language].Settings, key) {
			l.Settings[key] = value
		}
	}
	key, err := json.Marshal(l)
	if text := settings[keyTimeout]; text != "" && err == nil {
		if l.timeout, err = types.ParseDuration(text); err != nil {
			return nil, fmt.Errorf("%s is %q: %w", keyTimeout, text, err)
		}
	}
	if text := settings[keyFiles]; text != "" && err == nil {
		if err = json.Unmarshal([]byte(text), &l.uploaded); err != nil {
			return nil, fmt.Errorf("%s: %w", keyFiles, err)
		}
	}
	l.key = string(key)
	return l, err
}

// JarPaths returns the jars of ADD JAR and of pipeline.jars as local paths, which may not exist.
func JarPaths(added []string, settings map[string]string) []string {
	all := slices.Concat(added, list(settings[keyJars], ";"))
	for i := range all {
		all[i] = localPath(all[i])
	}
	return all
}

// paths are the files that its workers need.
func (l *launch) paths() []string {
	if files := languages[l.Language].Files; files != nil {
		return slices.Concat(l.Jars, files(l.Settings))
	}
	return slices.Clone(l.Jars)
}

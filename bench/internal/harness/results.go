package harness

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"
)

// These paths are relative to the root of the repository.
const (
	resultsDir  = "bench/results"
	resultsFile = resultsDir + "/results.json"
)

// Run says where figures come from.
type Run struct {
	ID         string   `json:"id"`
	Command    string   `json:"command"`
	Date       string   `json:"date"`
	Commit     string   `json:"commit"`
	Machine    string   `json:"machine"`
	Conditions []string `json:"conditions,omitempty"`
}

// newReport begins a run of this program on this machine.
func newReport() *Report {
	now, program := time.Now().UTC(), os.Args[0]
	if build, ok := debug.ReadBuildInfo(); ok {
		program = "go run ." + strings.TrimPrefix(build.Path, build.Main.Path)
	}
	r := &Report{Run: Run{ID: path.Base(program) + "@" + now.Format("20060102T150405.000"), Date: now.Format(time.DateOnly)}}
	r.Command = program
	for _, arg := range os.Args[1:] {
		if arg == "" || strings.Contains(arg, " ") {
			arg = fmt.Sprintf("%q", arg)
		}
		r.Command += " " + arg
	}
	r.Machine = fmt.Sprintf("%d cores", runtime.NumCPU())
	if cpu := field("/proc/cpuinfo", "model name"); cpu != "" {
		r.Machine += " of " + cpu
	}
	var kib float64
	if _, err := fmt.Sscan(field("/proc/meminfo", "MemTotal"), &kib); err == nil {
		r.Machine += ", " + Bytes.Format(1024*kib)
	}
	r.Machine += fmt.Sprintf(", %s/%s, %s", runtime.GOOS, runtime.GOARCH, runtime.Version())
	if load, err := os.ReadFile("/proc/loadavg"); err == nil {
		r.Machine += fmt.Sprintf(", load average %s", bytes.Fields(load)[0])
	}
	return r
}

// recordInRepository makes Save write to the repository around the working directory, and notes its commit.
func (r *Report) recordInRepository() error {
	root, err := Root()
	if err != nil {
		return err
	}
	commit, err := Output(exec.Command("git", "-C", root, "rev-parse", "--short=8", "HEAD"))
	if err != nil {
		return err
	}
	changes, err := Output(exec.Command("git", "-C", root, "status", "--porcelain", "--", ".", ":!*.md", ":!"+resultsDir))
	if err != nil {
		return err
	}
	if changes != "" {
		r.Notef("The working tree had uncommitted changes.")
	}
	r.root, r.Commit = root, commit
	return nil
}

// Save records the figures so far, if the run is recorded. Main calls it at the end, and a long run may call it earlier.
func (r *Report) Save() error {
	if r.root == "" || len(r.Figures) == 0 {
		return nil
	}
	all, err := readResults(r.root)
	if err != nil {
		return err
	}
	all.merge(r)
	data, err := all.encode()
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(r.root, resultsFile), data, 0o644); err != nil {
		return err
	}
	return Publish(r.root)
}

// results is the content of the results file.
type results struct {
	Runs    []Run
	Figures Figures
}

func readResults(root string) (all results, err error) {
	data, err := os.ReadFile(filepath.Join(root, resultsFile))
	if err != nil {
		return all, err
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(&all); err != nil {
		return all, fmt.Errorf("%s: %w", resultsFile, err)
	}
	return all, nil
}

// merge replaces figures by those of r (I2), and drops the runs that have none left.
func (all *results) merge(r *Report) {
	for _, f := range r.Figures {
		f.Run = r.ID
		all.Figures.put(f)
	}
	used := all.Figures.distinct(func(f Figure) string { return f.Run })
	all.Runs = append(slices.DeleteFunc(all.Runs, func(old Run) bool { return old.ID == r.ID || !slices.Contains(used, old.ID) }), r.Run)
}

// encode gives each run and each figure a line, so that a diff shows what was measured again.
func (all *results) encode() ([]byte, error) {
	runs, err := jsonLines(all.Runs)
	if err != nil {
		return nil, err
	}
	figures, err := jsonLines(all.Figures)
	return fmt.Appendf(nil, "{\"runs\": [\n%s\n], \"figures\": [\n%s\n]}\n", runs, figures), err
}

func jsonLines[T any](all []T) (_ []byte, err error) {
	lines := make([][]byte, len(all))
	for i, v := range all {
		if lines[i], err = json.Marshal(v); err != nil {
			return nil, err
		}
	}
	return bytes.Join(lines, []byte(",\n")), nil
}

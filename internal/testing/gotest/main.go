// Command gotest runs go test for the Makefile. It shows progress, prints the output of failed tests only, and ends
// with what was skipped and where the time went. It imports only the standard library, so it starts at once.
//
//	gotest [-record FILE | -after FILE [-larger]] [-slowest N] -- [flags of go test] PACKAGE...
//
// With -record, a run with -short notes which tests it has run completely. A later run with -after leaves those out,
// so that CI runs each test once. With -larger it runs only those of them that do more without -short. Packages are named by
// paths that begin with "./", and come last.
//
// Reading order: main.go, report.go (events and the summary), actions.go (the go command's times), rest.go (which
// tests remain after a short run), tool.go (how tests are compiled).
package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// heartbeat is the longest time without a line of output.
const heartbeat = 10 * time.Second

func main() {
	if len(os.Args) > 2 && os.Args[1] == toolFlag {
		fmt.Fprintln(os.Stderr, "gotest:", execTool(os.Args[2:]))
		os.Exit(1)
	}
	record := flag.String("record", "", "write the tests that have passed without skipping anything to this file")
	after := flag.String("after", "", "leave out the tests in this file, unless a server changes what they do")
	onlyLarger := flag.Bool("larger", false, "with -after: run only the tests that it would leave out, and that -short makes smaller")
	slowest := flag.Int("slowest", 3, "how many of the slowest packages and tests to name")
	flag.Parse()
	selects := notRun
	if *onlyLarger {
		selects = larger
	}
	if err := run(flag.Args(), *record, *after, selects, *slowest); err != nil {
		fmt.Fprintln(os.Stderr, "gotest:", err)
		os.Exit(1)
	}
}

func run(args []string, record, after string, selects selection, slowest int) error {
	first := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "./") })
	if first < 0 {
		return errors.New("name at least one package, such as ./operators")
	}
	flags := slices.Clone(args[:first])
	dirs, err := testedDirs(args[first:])
	if err != nil {
		return err
	}
	if after != "" {
		var pattern string
		if dirs, pattern, err = remaining(dirs, after, selects); err != nil {
			return err
		}
		flags = append(flags, "-run", pattern)
	}
	if len(dirs) == 0 {
		return errors.New("there is no test to run")
	}
	work, err := os.MkdirTemp("", "weir-gotest-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	graph := filepath.Join(work, "actions.json")
	self, err := os.Executable()
	if err != nil {
		return err
	}
	command := []string{"test", "-json", "-debug-actiongraph=" + graph, "-toolexec=" + toolCommand(self, len(dirs), runtime.GOMAXPROCS(0))}
	r := newReport(os.Stdout, len(dirs), time.Now)
	failure := goTest(slices.Concat(command, flags, prefixed(dirs)), r)
	r.summary(slowest, timesIn(graph, slowest))
	if failure != nil || record == "" {
		return failure
	}
	return writeRecord(record, r.complete())
}

func prefixed(dirs []string) (paths []string) {
	for _, dir := range dirs {
		paths = append(paths, "./"+dir)
	}
	return paths
}

// testedDirs returns the folders of the packages that have tests, in the order of the patterns, in which go test starts them.
func testedDirs(patterns []string) (dirs []string, err error) {
	const format = "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"
	list := exec.Command("go", append([]string{"list", "-find", "-f", format}, patterns...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	for path := range strings.FieldsSeq(string(out)) {
		dirs = append(dirs, dirOf(path))
	}
	return dirs, err
}

// goTest runs the go command, and passes its events to r.
func goTest(args []string, r *report) error {
	c := exec.Command("go", args...)
	c.Stderr = os.Stderr
	out, err := c.StdoutPipe()
	if err != nil {
		return err
	}
	if err := c.Start(); err != nil {
		return err
	}
	lines := make(chan []byte)
	go readLines(out, lines) // ends with the command's output
	r.progress()
	for ticks := time.Tick(time.Second); ; {
		select {
		case line, open := <-lines:
			if !open {
				return c.Wait()
			}
			r.take(line)
		case <-ticks:
			if r.silence() >= heartbeat {
				r.progress()
			}
		}
	}
}

func readLines(from io.Reader, to chan<- []byte) {
	defer close(to)
	for in := bufio.NewReader(from); ; {
		line, err := in.ReadBytes('\n')
		if len(line) > 0 {
			to <- line
		}
		if err != nil {
			return
		}
	}
}

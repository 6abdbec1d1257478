package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// toolFlag is the first argument when the go command calls this program in place of one of its tools (-toolexec).
const toolFlag = "-tool"

// toolEnv lets the compiler collect garbage less often, which saves an eighth of its time on large packages. The limit
// leaves room above the live heap of the largest, which is about 1 GiB.
var toolEnv = []string{"GOGC=400", "GOMEMLIMIT=3GiB"}

// serialFlag follows toolFlag if each tool is to use one thread.
const serialFlag = "-serial"

// packagesPerCore is the number from which separate packages keep all cores busy to the end. Threads within the compiler
// and the linker then gain nothing, and cost a tenth more CPU.
const packagesPerCore = 32

// toolCommand returns the value of -toolexec.
func toolCommand(self string, packages, cores int) string {
	command := "'" + self + "' " + toolFlag
	if packages >= packagesPerCore*cores {
		command += " " + serialFlag
	}
	return command
}

// execTool replaces this process by the compiler, assembler or linker.
func execTool(args []string) error {
	env := toolEnv
	if args[0] == serialFlag {
		args = slices.DeleteFunc(args[1:], func(arg string) bool { return strings.HasPrefix(arg, "-c=") })
		env = append(env, "GOMAXPROCS=1")
	}
	if filepath.Base(args[0]) == "compile" {
		plain, err := withoutInlining(args[1:])
		if err != nil {
			return err
		}
		if plain {
			args = slices.Insert(args, 1, "-l")
		}
	}
	return syscall.Exec(args[0], args, slices.Concat(env, os.Environ()))
}

// withoutInlining reports whether the compiler's arguments are the tests of a package that has no benchmarks. A test
// that builds jobs instantiates thousands of generic functions, and inlining them nearly doubles the time to compile it.
//
// The go command does not see this flag, so a plain `go test` shares the result. That is why a package with benchmarks
// is compiled as usual.
func withoutInlining(args []string) (bool, error) {
	first := slices.IndexFunc(args, func(arg string) bool { return strings.HasSuffix(arg, "_test.go") })
	if first < 0 {
		return false, nil
	}
	dir := filepath.Dir(args[first])
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false, err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), "_test.go") {
			continue
		}
		source, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil || bytes.Contains(source, []byte("\nfunc Benchmark")) {
			return false, err
		}
	}
	return true, nil
}

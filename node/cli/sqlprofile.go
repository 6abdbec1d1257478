//go:build !weir_lean || weir_sql

package cli

import (
	"errors"
	"os"
	"runtime/pprof"
)

// profiled calls run, and writes a CPU profile of it to path unless that is empty.
func profiled(path string, run func() error) error {
	if path == "" {
		return run()
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	if err = pprof.StartCPUProfile(file); err == nil {
		err = run()
		pprof.StopCPUProfile()
	}
	return errors.Join(err, file.Close())
}

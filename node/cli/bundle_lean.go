//go:build weir_lean

package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/registry"
)

func (*runFlags) runPipeline(*cobra.Command, string) error {
	return errors.New("this binary has no pipelines: build it without -tags weir_lean")
}

// bundledCommands are none in a lean binary. They need no code of a job, so any full binary can run them.
func bundledCommands([]registry.Job, Start) []*cobra.Command { return nil }

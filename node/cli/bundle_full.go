//go:build !weir_lean

package cli

import (
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/registry"
)

// bundledCommands are the commands that link a connector, operate a pipeline, or deploy a cluster.
func bundledCommands(jobs []registry.Job, start Start) []*cobra.Command {
	return []*cobra.Command{
		cleanupCommand(), kafkaCommand(), pipelineCommand(pipelineDropSlotCommand()), verifyCommand(),
		standaloneCommand(jobs, start), yarnCommand(jobs, start),
	}
}

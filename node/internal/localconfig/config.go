package localconfig

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/scheduler"
)

const debloatPrefix = "taskmanager.network.memory.buffer-debloat."

// OfNode reports whether key is a setting of nodes that a local job can take, because it has no node.
func OfNode(key string) bool {
	return key == jobconfig.ManagedMemory || strings.HasPrefix(key, debloatPrefix)
}

// IsBufferTimeout reports whether key is one of the settings of the latency budget.
func IsBufferTimeout(key string) bool {
	return key == jobconfig.BufferTimeout || key == jobconfig.BufferTimeoutOn
}

// New returns base with the values that set has for the given keys. What no key concerns stays as it is, so that
// the defaults of package local apply, and not those of a node. set may be nil without keys.
// base.StateBackend may be any settings.Backend.
func New(base local.Config, set *settings.Settings, given []string) local.Config {
	cfg := base
	if slices.Contains(given, jobconfig.StateBackend) && set.Checkpointing.Incremental && base.CheckpointInterval > 0 { // forst implies it
		given = append(slices.Clip(given), jobconfig.Incremental)
	}
	for _, key := range given {
		switch {
		case key == jobconfig.StateBackend:
			cfg.StateBackend = string(set.StateBackend)
		case key == jobconfig.ManagedMemory:
			cfg.StateMemory = set.ManagedMemory
		case IsBufferTimeout(key):
			cfg.BufferTimeout = cmp.Or(set.BufferTimeout.Budget(), local.NoBufferTimeout)
		case strings.HasPrefix(key, debloatPrefix):
			cfg.Debloat = set.Debloat.Config()
		case strings.HasPrefix(key, jobconfig.RestartPrefix):
			cfg.Restart = &set.Restart
		case strings.HasPrefix(key, jobconfig.CheckpointPrefix):
			cfg.Checkpointing, cfg.FailOnDamage = new(set.Checkpointing), set.OnDamage == scheduler.FailOnDamage
			if !slices.Contains(given, jobconfig.CheckpointInterval) {
				cfg.Checkpointing.Interval = flow.Duration(base.CheckpointInterval)
			}
		}
	}
	if settings.Backend(cfg.StateBackend).OnDisk() {
		cfg.StateDir = os.TempDir()
	} else {
		cfg.StateBackend = ""
	}
	return cfg
}

package sqlengine

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/node/settings"
	sql "github.com/weirstream/weir/sql/session"
)

// A cluster takes what scripts for Flink set.
func TestFlinkSettings(t *testing.T) {
	own, unused := jobSettings(sql.Settings{
		"execution.checkpointing.interval": "3s", "execution.checkpointing.mode": "EXACTLY_ONCE", "execution.checkpointing.dir": "file:///checkpoints",
		backendKey: "forst", "pipeline.name": "x",
	})
	node, err := settings.Read(settings.Sources{})
	if err != nil {
		t.Fatal(err)
	}
	job, err := node.ForJob(own)
	if err != nil || job.Checkpointing.Interval != 3000 || job.StateBackend != settings.Pebble || !job.Checkpointing.Incremental {
		t.Errorf("%v: %v", own, err)
	}
	if want := []string{"execution.checkpointing.dir", "execution.checkpointing.mode"}; !slices.Equal(unused, want) {
		t.Errorf("unused are %q, want %q", unused, want)
	}
}

package node

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
)

func TestCheckpointSizeCountsTheListOfFiles(t *testing.T) {
	bubble.Test(t, testCheckpointSizeCountsTheListOfFiles)
}

func testCheckpointSizeCountsTheListOfFiles(t *testing.T) {
	const files = 200
	dir := t.TempDir()
	for i := range files {
		nodetest.Put(t, filepath.Join(dir, fmt.Sprint(i)), fmt.Sprintln(i))
	}
	n := startNode(t, nil, "execution.checkpointing.interval=100ms").leads(1)
	id := n.submit("sql", 1, map[string]string{"script": `
		CREATE TEMPORARY TABLE src (n INT)
			WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '` + dir + `', 'source.monitor-interval' = '1 h');
		CREATE TEMPORARY TABLE dst (n INT) WITH ('connector' = 'blackhole');
		INSERT INTO dst SELECT n FROM src`})
	n.await("a checkpoint has the files", func() bool {
		c, err := n.Checkpoints(n.ctx, id)
		if err != nil || c.Completed == nil {
			return false
		}
		m, err := checkpoint.Load(n.p.Storage.Store, id, flow.CheckpointID(c.Completed.ID))
		if err != nil || len(m.Sources[0].Enumerator) < 10*files { // it was replaced, or is too early
			return false
		}
		if list := int64(len(m.Sources[0].Enumerator)); c.Completed.Size < list {
			t.Errorf("%d bytes are reported, and the list alone has %d", c.Completed.Size, list)
		}
		return true
	})
}

func TestWhyNamesAMissingCheckpoint(t *testing.T) { bubble.Test(t, testWhyNamesAMissingCheckpoint) }

func testWhyNamesAMissingCheckpoint(t *testing.T) {
	const interval = "execution.checkpointing.interval=100ms"
	n := startNode(t, []Job{crossedJob()}, interval, "execution.checkpointing.dir="+t.TempDir()).leads(1)
	id := n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("a checkpoint is recorded", func() bool {
		j, _ := n.p.Metadata.Records.Job(flow.JobID(id))
		return len(j.Checkpoints) > 0
	})
	empty := t.TempDir()
	n.restart(interval, "execution.checkpointing.dir="+empty).why(id, `(?s)it is restarting.*waiting for checkpoint chk-\d+.*`+empty)
}

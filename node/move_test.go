package node

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/testing/wait"
)

// outgrowingScript keeps 8 KB for each of 15,000 keys, and then visits each key again. It has one result.
const outgrowingScript = `
CREATE TEMPORARY TABLE source (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '10000',
  'fields.n.kind' = 'sequence', 'fields.n.start' = '0', 'fields.n.end' = '1000000000');
CREATE TEMPORARY TABLE sink (n BIGINT, total BIGINT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'debezium-json',
  'sink.rolling-policy.file-size' = '1b');
INSERT INTO sink SELECT COUNT(*), SUM(k) FROM (
  SELECT n %% 15000 AS k, COUNT(*) AS seen, MIN(REPEAT(MD5(CAST(n %% 15000 AS STRING)), 250)) AS kept
  FROM source WHERE n < 30000 GROUP BY n %% 15000)
WHERE seen = 2 AND kept = REPEAT(MD5(CAST(k AS STRING)), 250) HAVING COUNT(*) = 15000`

func TestStateThatOutgrowsTheHeapMovesToDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("fills the memory of a node process")
	}
	t.Parallel()
	for name, warn := range map[string]string{"in time": "0.5", "after memory has run out": "1"} {
		t.Run(name, func(t *testing.T) {
			n := startNodeProcess(t, []string{"GOMEMLIMIT=128MiB"}, "taskmanager.numberOfTaskSlots=1",
				"execution.checkpointing.interval=1s", "weir.memory.guard.warn-fraction="+warn)
			output, started := t.TempDir(), map[string]string{}
			_, out, errOut := node(t, nil, "sql", "--output", "json", "-e", fmt.Sprintf(outgrowingScript, output), "--data-dir", n.dir)
			if json.Unmarshal([]byte(out), &started) != nil {
				t.Fatalf("no job id: %s%s", out, errOut)
			}
			const moved = "the state moves from the heap to the backend pebble"
			wait.Until(t, "the job moves", func() bool { return strings.Contains(n.log.String(), moved) })
			wait.Until(t, "a checkpoint is incremental", func() bool {
				shared, _ := filepath.Glob(filepath.Join(n.dir, "checkpoints", started["job id"], "shared", "*.state"))
				return len(shared) > 0
			})
			moves := strings.Count(n.log.String(), moved)
			if name == "in time" { // the next leader must know of the move
				n.kill()
				n.again(t)
			}
			wait.Until(t, "the exact result", func() bool {
				parts, _ := filepath.Glob(filepath.Join(output, "part-*"))
				if len(parts) == 0 {
					return false
				}
				text, _ := os.ReadFile(parts[0])
				return strings.Contains(string(text), `{"n":15000,"total":112492500}`)
			})
			if strings.Count(n.log.String(), moved) != moves {
				t.Error("the job has moved again")
			}
		})
	}
}

func growingJob() Job { return wideJob(20_000, 10_000, new(atomic.Bool), new(atomic.Bool)) }

func TestAProgramMovesToDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("submits a program")
	}
	defer heapgoal.SetLimit(heapgoal.Limit())
	heapgoal.SetLimit(4 << 30) // 64 MiB for each slot
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=64").leads(64)
	if code, out, errOut := node(t, nil, "run", marked(t, markGrows), "--detached", "--parallelism", "1", "--data-dir", n.dir); code != 0 {
		t.Fatalf("status %d\n%s%s", code, out, errOut)
	}
	n.await("state is on the disk", func() bool {
		tables, _ := filepath.Glob(filepath.Join(n.dir, "state", "*", "*.sst"))
		return len(tables) > 0
	})
}

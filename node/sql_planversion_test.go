package node

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// A job keeps the plan that its state needs, without being told: from a savepoint, also if dropping state is allowed, and in an upgrade.
func TestSQLJobKeepsItsPlanVersion(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("restarts jobs several times")
	}
	const rows = 5000
	for version, kind := range map[string]string{"1": "WindowAggregate", "": "PaneWindowAggregate"} {
		bubble.Run(t, kind, func(t *testing.T) {
			a, out := startNode(t, nil).leads(1), t.TempDir()
			file := nodetest.Put(t, filepath.Join(t.TempDir(), "job.sql"), fmt.Sprintf(`SET 'execution.checkpointing.interval' = '100ms';
CREATE TABLE made (id BIGINT, ts AS TO_TIMESTAMP_LTZ(id, 3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen',
  'rows-per-second' = '1000', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '%d');
CREATE TABLE counts (n BIGINT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv');
INSERT INTO counts SELECT COUNT(DISTINCT id / 2)
FROM TABLE(HOP(TABLE made, DESCRIPTOR(ts), INTERVAL '1' HOUR, INTERVAL '2' HOUR)) GROUP BY window_start, window_end;`, rows, out))
			submit := func(args ...string) string {
				code, text, errOut := node(t, nil, append([]string{"sql", "--output", "json", "-f", file, "--data-dir", a.dir}, args...)...)
				id := regexp.MustCompile(`sql-[0-9a-f]+`).FindString(text)
				if code != 0 || id == "" {
					t.Fatalf("status %d: %s%s", code, text, errOut)
				}
				j, err := a.Job(a.ctx, id)
				if err != nil {
					t.Fatal(err)
				}
				g, err := a.Graph(a.ctx, web.Submission{Program: "sql", Params: j.Config.Params})
				if plan, _ := json.Marshal(g.Description); err != nil || !strings.Contains(string(plan), `"`+kind+"-") {
					t.Fatalf("no %s in %s: %v", kind, plan, err)
				}
				return id
			}
			var settings []string
			if version != "" {
				settings = []string{"-D", "table.optimizer.streaming-plan-version=" + version}
			}
			id := submit(settings...)
			a.await("it has state", func() bool {
				c, err := a.Checkpoints(a.ctx, id)
				return err == nil && c.Completed != nil && c.Completed.ID > 2
			})
			savepoint, err := a.Stop(a.ctx, id, web.Stop{})
			if err != nil {
				t.Fatal(err)
			}
			id = submit("-D", "execution.state-recovery.path="+savepoint, "-D", "execution.state-recovery.ignore-unclaimed-state=true")
			a.await("it runs", func() bool { return a.state(id) == "RUNNING" })
			id = submit("--upgrade", id)
			a.await("it ends", func() bool { return a.state(id).Terminal() })

			var got []string
			parts, _ := filepath.Glob(filepath.Join(out, "[^._]*"))
			for _, part := range parts {
				text, err := os.ReadFile(part)
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, strings.Fields(string(text))...)
			}
			if want := slices.Repeat([]string{fmt.Sprint(rows/2 + 1)}, 2); !slices.Equal(got, want) {
				t.Errorf("the windows have %v values, want %v", got, want)
			}
		})
	}
}

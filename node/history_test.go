package node

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

// TestHistoryOutlivesTheLeader: after a kill -9 of the leader each node, the new process too, tells what the others measured before it.
func TestHistoryOutlivesTheLeader(t *testing.T) { bubble.Test(t, testHistoryOutlivesTheLeader) }

func testHistoryOutlivesTheLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("its virtual time takes much CPU")
	}
	q := startTrio(t)
	var id string
	wait.Until(t, "the job is submitted", func() bool {
		id, _ = q.c.Submit(t.Context(), web.Submission{Program: "sql", Key: strings.Repeat("1", 32), Parallelism: 6, Params: map[string]string{"script": `
			CREATE TABLE made (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '60');
			CREATE TABLE gone (n INT) WITH ('connector' = 'blackhole');
			INSERT INTO gone SELECT n FROM made`}})
		return id != ""
	})
	var h web.History
	measured := func(n *nodeProcess, query string) bool {
		resp, err := httpClient(t, nil).Get("http://" + strings.TrimPrefix(n.at.HTTP, "http://") + "/weir/v1/history?span=600&" + query)
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		h = web.History{}
		has := func(series string) bool {
			return slices.ContainsFunc(h.Series, func(s web.Series) bool { return s.ID == series && slices.Max(s.In) >= 0 })
		}
		return json.NewDecoder(resp.Body).Decode(&h) == nil && has(id) && has(id+"/"+web.CheckpointSeries)
	}
	for _, n := range q.nodes {
		wait.Until(t, "a node has rates and checkpoints", func() bool { return measured(n, "local") })
	}
	before := fmt.Sprintf("to=%d", h.To)
	q.killLeader()
	for _, n := range q.nodes {
		wait.Until(t, "a node tells of the time before", func() bool { return measured(n, before) })
	}
}

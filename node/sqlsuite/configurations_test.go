package sqlsuite

import (
	"github.com/weirstream/weir/state/disk"
)

// configuration is one way to run a query. All must give the same answer.
type configuration struct {
	name string
	// mode is the runtime mode. A case opts out by the name, by the mode, or by one of the groups.
	mode   string
	groups []string
	run    func(*run) (*result, error)
}

const (
	streaming, batch = "streaming", "batch"
	// The groups: with several subtasks, and with a restore.
	parallel, restore = "parallel", "restore"
)

// heap is the state backend without a disk.
const heap = ""

// configurations begins with the cheapest.
var configurations = []configuration{
	{"streaming-1", streaming, nil, oneSubtask},
	{"batch-1", batch, nil, oneSubtask},
	{"streaming-nodes", streaming, []string{parallel}, onThreeNodes},
	{"batch-nodes", batch, []string{parallel}, onThreeNodes},
	{"pebble", streaming, []string{parallel}, withoutMemory(disk.Pebble)},
	{"runs", streaming, []string{parallel}, withoutMemory(disk.Runs)},
	{"batch-spill", batch, []string{parallel}, spilling},
	{"restore-heap", streaming, []string{parallel, restore}, restoredHalfway(heap, 1, 3)},
	{"restore-pebble", streaming, []string{parallel, restore}, restoredHalfway(disk.Pebble, 3, 2)},
	{"restore-runs", streaming, []string{parallel, restore}, restoredHalfway(disk.Runs, 2, 1)},
	{"streaming-no-shortcuts", streaming, nil, withoutShortcuts},
	{"batch-no-rewrites", batch, []string{parallel}, withoutRewrites},
	{"mini-batch", streaming, []string{parallel}, withMiniBatches},
	{"batch-v1", batch, []string{parallel}, withFirstBatchPlanner},
	{"traced", streaming, []string{parallel}, withTraces},
	{"traced-batch", batch, []string{parallel}, withTraces},
	{"materialized", streaming, []string{parallel}, asMaterializedTable},
	{"postgres", batch, nil, throughPostgres},
	{"gateway", streaming, nil, throughGateway},
}

// names are those by which a case can refer to the configuration, the most specific first.
func (c configuration) names() []string { return append(append([]string{c.name}, c.groups...), c.mode) }

// find returns the text of the opt-out that applies, or "".
func (c configuration) find(optOuts map[string]string) string {
	for _, name := range c.names() {
		if text := optOuts[name]; text != "" {
			return text
		}
	}
	return ""
}

package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/node/nodetest"
)

// hoardingJob keeps a MiB for each of its first 600 records.
func hoardingJob() Job {
	var kept [][]byte
	return nodetest.Numbers(func(int64) {
		if len(kept) < 600 {
			kept = append(kept, make([]byte, 1<<20))
		}
	})
}

// A job that outgrows its share of memory loses its worker process, and is told why.
func TestWorkerOutOfMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("hands a program to a node")
	}
	defer heapgoal.SetLimit(heapgoal.Limit())
	heapgoal.SetLimit(4 << 30)
	a := startNode(t, nil, "taskmanager.numberOfTaskSlots=64", "restart-strategy.type=none").leads(64)
	code, out, errOut := node(t, nil, "run", marked(t, markHoards), "--param", "output="+t.TempDir(), "--param", "count=200000", "--data-dir", a.dir)
	if code == 0 || !strings.Contains(out+errOut, "its slots on this node have 64.0 MiB") {
		t.Errorf("status %d\n%s%s", code, out, errOut)
	}
}

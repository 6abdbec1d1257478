package engine

import (
	"cmp"
	"path/filepath"
	"runtime"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/settings"
)

// How the memory limit is divided, in percent. State has movedPercent by default.
const (
	queryPercent, minQueryPercent = 25, 5
	// budgetPercent is for state and queries together. The rest is for data in flight and for garbage.
	budgetPercent = 70
)

const (
	// diskPerMemory is the default for the temporary files of queries, as a multiple of the memory limit.
	diskPerMemory = 8
	// assumedLimit, in bytes, is for a system whose memory size is unknown.
	assumedLimit = 2 << 30
)

// queryBudget returns the bytes of memory and of disk for all queries, beside a budget for state.
func queryBudget(set settings.Queries, limit, state int64) (memory, disk int64) {
	limit = cmp.Or(limit, assumedLimit)
	memory = min(limit*queryPercent/100, max(limit*budgetPercent/100-state, limit*minQueryPercent/100))
	return cmp.Or(set.Memory, memory), cmp.Or(set.Disk, diskPerMemory*limit)
}

// newQueries makes the supervisor of a node's queries. None may begin before Start.
func (e *Engine) newQueries(encrypt bool) *queries.Supervisor {
	limit, _ := proc.MemoryLimit()
	_, state, _ := e.Cold.Memory()
	memory, disk := queryBudget(e.Set.Queries, limit, state)
	room := newHeapRoom(limit, e.Set.MemoryGuard.Fail, proc.HeapObjects, runtime.GC)
	return queries.New(queries.Config{
		Memory: memory, Disk: disk, QueueTime: e.Set.Queries.QueueTime, Dir: filepath.Join(e.Set.DataDir, StateDir), Encrypt: encrypt,
		Fits: room.fits, Spawn: func(q actors.Query) func() { return e.Root.StartQuery(q) }, Log: e.Log,
	})
}

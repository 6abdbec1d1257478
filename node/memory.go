package node

import (
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/node/memguard"
)

// suspectFile, in the data directory, names the job that holds the most while memory is short.
const suspectFile = "memory-suspect.json"

// heapShare is the percentage of a hard limit that Go's heap may take. The rest is for code, the kernel and other processes.
const heapShare = 85

// memoryLimit returns the most bytes that this process should take, and what sets that; 0 if nothing is known.
func memoryLimit() (bytes int64, from string) {
	bytes, from = hardMemoryLimit()
	soft := heapgoal.Limit()
	switch {
	case soft == math.MaxInt64 || bytes > 0 && soft > bytes:
		return bytes, from
	case os.Getenv("GOMEMLIMIT") != "":
		return soft, "GOMEMLIMIT"
	}
	return soft, "weir.memory.size"
}

// hardMemoryLimit is the heap's share of the limit at which the system would kill the process.
func hardMemoryLimit() (bytes int64, from string) {
	bytes, _ = machineMemory()
	from = "most of the machine's or container's memory"
	if data := dataLimit(); data > 0 && (bytes == 0 || data < bytes) {
		bytes, from = data, "most of ulimit -d"
	}
	return bytes / 100 * heapShare, from
}

func liveHeap() int64 {
	m := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(m)
	return int64(m[0].Value.Uint64())
}

// openMemoryGuard starts the guard of a node's own process. A worker process has one job, and guardMemory.
func (p *process) openMemoryGuard() error {
	limit, from := memoryLimit()
	guard := memguard.New(memguard.Config{
		Limit: limit, LimitFrom: from, Warn: p.set.MemoryGuard.Warn, Fail: p.set.MemoryGuard.Fail,
		Live: liveHeap, Collect: debug.FreeOSMemory,
		File: filepath.Join(p.dir.Path(), suspectFile), Accounts: &p.env.Heap, Log: p.log,
	})
	p.ended.Go(func() {
		defer guard.Close()
		tick := time.NewTicker(memguard.Interval)
		defer tick.Stop()
		for {
			select {
			case <-p.ctx.Done():
				return
			case <-tick.C:
				guard.Step()
			}
		}
	})
	return nil
}

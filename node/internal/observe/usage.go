package observe

import (
	"math"
	runtimemetrics "runtime/metrics"
	"sync"
	"time"

	"github.com/weirstream/weir/internal/cores"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/traffic"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/timeservice"
)

// usage is what the process takes of its machine.
type usage struct {
	heap, committed, limit  float64 // bytes
	cpu                     float64 // seconds
	load                    float64 // cores that were busy in the recent time
	goroutines, threads     float64
	collections, collecting float64 // garbage collections, and the CPU seconds they took
	machine, free           int64   // bytes of the machine, or of what the process' group may take
	cores                   int
}

// usageMeter reads usage. Loads are measured between looks that are loadNanos apart at least. The zero value is ready.
type usageMeter struct {
	mu      sync.Mutex // guards all below
	at      int64      // nanoseconds
	cpu     float64
	load    float64
	started bool
}

const loadNanos = int64(time.Second)

func (m *usageMeter) read(clock timeservice.Clock) usage {
	u := readUsage()
	m.mu.Lock()
	defer m.mu.Unlock()
	switch now := clock.Nanos(); {
	case !m.started:
		m.at, m.cpu, m.started = now, u.cpu, true
	case now-m.at >= loadNanos:
		m.load = (u.cpu - m.cpu) / (float64(now-m.at) / float64(time.Second))
		m.at, m.cpu = now, u.cpu
	}
	u.load = m.load
	return u
}

func readUsage() usage {
	samples := []runtimemetrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/sched/goroutines:goroutines"}, {Name: "/gc/cycles/total:gc-cycles"}, {Name: "/cpu/classes/gc/total:cpu-seconds"},
		{Name: "/sched/threads/total:threads"},
	}
	runtimemetrics.Read(samples)
	number := func(i int) float64 {
		switch v := samples[i].Value; v.Kind() {
		case runtimemetrics.KindUint64:
			return float64(v.Uint64())
		case runtimemetrics.KindFloat64:
			return v.Float64()
		}
		return 0
	}
	u := usage{
		heap: number(0), committed: number(1) - number(2), goroutines: number(3), collections: number(4), collecting: number(5),
		threads: number(6),
		cpu:     proc.CPUTime().Seconds(), cores: cores.Count(),
	}
	u.machine, u.free = proc.MachineMemory()
	u.limit = float64(u.machine)
	if l := heapgoal.Limit(); l != math.MaxInt64 {
		u.limit = float64(l)
	}
	return u
}

func (u *usage) add(set *metrics.Set, scope string, labels []metrics.Label) {
	add := func(name, help string, v float64) { set.Define(scope, name, help).Add(v, labels) }
	add("Status.JVM.Memory.Heap.Used", "Bytes of objects on the heap.", u.heap)
	add("Status.JVM.Memory.Heap.Committed", "Bytes of memory that the process has obtained from the operating system.", u.committed)
	add("Status.JVM.Memory.Heap.Max", "Memory limit of the process, in bytes.", u.limit)
	add("Status.JVM.CPU.Load", "Recent CPU load as a fraction of all cores, 0 to 1.", u.load/float64(max(1, u.cores)))
	add("Status.JVM.CPU.Time", "CPU time used by the process, in nanoseconds.", u.cpu*1e9)
	add("Status.JVM.Threads.Count", "Operating system threads.", u.threads)
	add("Status.JVM.GarbageCollector.All.Count", "Number of garbage collections.", u.collections)
	add("Status.JVM.GarbageCollector.All.Time", "CPU time used by garbage collection, in milliseconds; "+
		"collection is concurrent.", u.collecting*1e3)
	own(set, scope, "goroutines", "Number of goroutines.").Add(u.goroutines, labels)
	addTraffic(set, scope, labels)
}

// addTraffic adds what this process has exchanged with object stores, for checkpoints, remote state and connectors.
func addTraffic(set *metrics.Set, scope string, labels []metrics.Label) {
	add := func(name, help string, v int64) { own(set, scope, name, help).Add(float64(v), labels) }
	c := &traffic.Stores
	add("object_store_reads", "GET and HEAD requests of the process to S3, GCS and Azure.", c.Reads.Load())
	add("object_store_writes", "Other requests of the process to S3, GCS and Azure.", c.Writes.Load())
	add("object_store_received_bytes", "Bytes that the process has downloaded from S3, GCS and Azure.", c.Received.Load())
	add("object_store_sent_bytes", "Bytes that the process has uploaded to S3, GCS and Azure.", c.Sent.Load())
}

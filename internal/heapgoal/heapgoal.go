package heapgoal

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// floor is about the least heap, in bytes, that is collected.
	floor = 64 << 20
	// highest bounds the percentage: it holds for a moment longer when what is alive has grown.
	highest = 800
	// most is how many times of what is alive the heap may grow to, as long as that is below seven tenths of the limit.
	most = 4
	// normal is Go's own percentage.
	normal = 100
	// step is what percentages are a multiple of: to set one stops the world for a moment.
	step = 50
	// least is what Go takes for alive where that is less.
	least = 4 << 20
)

// Set has the heap grow further before it is collected, for the rest of the process. GOGC in the environment has its way instead.
func Set() {
	if _, set := os.LookupEnv("GOGC"); !set {
		ceiling.Store(Limit())
		active.Store(true)
		k := &keeper{limit: uint64(Limit()), percent: normal, pages: hugePages{advise: adviseHeap}, collapse: startCollapser()}
		k.collected()
	}
}

type keeper struct {
	limit    uint64 // math.MaxInt64 for none
	percent  int
	stats    debug.GCStats
	pages    hugePages
	collapse func() // wakes the collapser
}

// collected is called behind every collection.
func (k *keeper) collected() {
	m := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"},
		{Name: "/memory/classes/total:bytes"}, {Name: "/gc/gomemlimit:bytes"},
	}
	metrics.Read(m)
	if p := percent(m[0].Value.Uint64(), m[1].Value.Uint64()+m[2].Value.Uint64(), k.limit); p != k.percent {
		k.percent = p
		debug.SetGCPercent(p)
	}
	adjust()
	debug.ReadGCStats(&k.stats)
	k.pages.collected(k.stats.LastGC, m[3].Value.Uint64(), m[4].Value.Uint64(), held.Load() != nil)
	k.collapse()
	// What nobody refers to is cleaned up behind the next collection.
	runtime.AddCleanup(new([16]byte), (*keeper).collected, k)
}

// percent is how much a heap with live bytes may grow. Go takes it of the other bytes as well that it goes through: stacks and globals.
func percent(live, other, limit uint64) int {
	goal := max(2*live, floor)
	if limit < math.MaxInt64 {
		goal = max(goal, min(most*live, limit/10*7))
	}
	p := (goal - live) * 100 / max(live+other, least)
	return int(min(max(p/step*step, normal), highest))
}

package batch

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// This file measures the memory that the accumulators of a hash aggregation refer to, in a query that runs within a
// node's shared budget. The accumulators of LISTAGG or COUNT(DISTINCT) grow with their rows and cannot spill, so the
// node must know their size to end the query before memory runs out.
//
// Measuring all groups is expensive. So most measurements take a sample of the groups, and extrapolate it to the whole
// table:
//
//	estimate = last measurement of all groups + (this sample - least sample since that measurement)
//
// All groups are measured again when the difference in parentheses exceeds the limit that trustedGrowth sets.

const (
	// A measurement is due whenever the input has grown by the shared budget divided by measuresPerBudget.
	measuresPerBudget = 32
	// sampledGroups is the most groups that are measured together.
	sampledGroups = 1024
	// trustedGrowth is the most growth that a sample alone may claim, as a multiple of collectionMeter.every.
	trustedGrowth = 4
	// growthPerByte caps the estimate, as a multiple of the bytes of input.
	growthPerByte = 4
)

// collectionMeter decides when to measure. Its fields are bytes.
type collectionMeter struct {
	every        int64 // 0 in a job, which is never measured
	input, after int64 // all input that the table has got, and the value of that at the last measurement
	total, least int64 // the last measurement of all groups, and the least result of a sample since then
}

// groupSample shows some groups to the heap meter.
type groupSample struct {
	groupType func() reflect.Type
	groups    []sampledGroup
}

type sampledGroup struct {
	accumulators unsafe.Pointer `heap:"typed"`
}

// HeapType implements heapsize.Typed.
func (s *groupSample) HeapType() reflect.Type { return s.groupType() }

// measureCollected must be called after n rows of b were aggregated. When a measurement is due, it estimates the memory
// of the table with its accumulators, and takes from the scratch space whatever the operator has not reserved yet.
func (g *hashAggregate) measureCollected(b *column.Batch, n int) {
	m, t := &g.meter, &g.table
	if m.every == 0 {
		return
	}
	m.input += int64(n) * (g.rowBytes + int64(b.TextBytesPerRow()*len(g.spec.Aggregates)))
	if m.input-m.after < m.every {
		return
	}
	m.after = m.input
	collected := min(m.estimate(t), growthPerByte*m.input)
	g.collected = max(g.collected, collected)
	if missing := int64(t.n)*g.groupBytes + t.textBytes + collected - g.reserved; missing > 0 {
		g.reserved += missing
		g.space.Take(missing)
	}
}

// estimate returns the bytes that the accumulators of t refer to. Extrapolation overstates a hot key that is in the
// sample, so all groups are measured when the sample shows much growth.
func (m *collectionMeter) estimate(t *groupTable) int64 {
	groups := make([]int32, min(t.n, sampledGroups))
	for i := range groups {
		groups[i] = int32(int64(i) * int64(t.n) / int64(len(groups)))
	}
	sampled := collectedBy(t, groups) * int64(t.n) / int64(len(groups))
	m.least = min(m.least, sampled)
	if sampled-m.least > trustedGrowth*m.every {
		m.total, m.least = 0, sampled
		rowRanges(t.n, func(groups []int32) {
			for some := range slices.Chunk(groups, sampledGroups) {
				m.total += collectedBy(t, some)
			}
		})
	}
	return m.total + sampled - m.least
}

// collectedBy measures the bytes that the accumulators of some groups refer to.
func collectedBy(t *groupTable, groups []int32) int64 {
	sample := &groupSample{groupType: func() reflect.Type { return t.groupType }, groups: make([]sampledGroup, len(groups))}
	for i, a := range t.accumulators(nil, groups) {
		sample.groups[i].accumulators = a
	}
	return max(operators.HeapBytes(sample)-int64(len(groups))*int64(t.groupType.Size()+unsafe.Sizeof(sampledGroup{})), 0)
}

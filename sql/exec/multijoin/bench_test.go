package multijoin

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// discarded is an output that drops the results.
type discarded struct{ frame flow.Records[column.Batch] }

func (d *discarded) Empty(int) flow.Batch   { d.frame.Reset(); return &d.frame }
func (d *discarded) Ship(int, flow.Element) {}

// BenchmarkChain loads four tables, each of which refers to the previous one, and then updates a fifth of the last.
func BenchmarkChain(b *testing.B) {
	child := func(parent int) opspec.MultiJoinInput {
		return opspec.MultiJoinInput{Parent: parent, Keys: []int{2}, ParentKeys: []int{0}}
	}
	spec := complete(opspec.MultiJoinInput{Unique: true}, child(0), child(1), child(2))
	spec.Inputs = opspec.Rerooted(spec.Inputs, 3)
	for i := range spec.Inputs {
		spec.Inputs[i].Unique = i < 3
	}
	r, sizes := rand.New(rand.NewPCG(1, 0)), []int{50, 5000, 50_000, 200_000}
	batches := make([][]*column.Batch, len(sizes))
	for i, size := range sizes {
		row := func(id int) string { return fmt.Sprintf("%d %048d %d 0", id, r.Int64(), r.IntN(sizes[max(i-1, 0)])) }
		var changes []exectest.Change
		for id := range size {
			changes = append(changes, exectest.Inserted(row(id)))
		}
		for id := 0; i == len(sizes)-1 && id < size; id += 5 {
			changes = append(changes, exectest.Deleted(changes[id].Row), exectest.Inserted(row(id)))
		}
		for part := range slices.Chunk(changes, column.BatchRows) {
			batches[i] = append(batches[i], exectest.BatchOf(columnTypes, part...))
		}
	}
	for b.Loop() {
		m := newModel(b, r, spec)
		m.output = &discarded{}
		m.start(1, nil, false)
		o := m.subtasks[0].op
		for i, in := range o.inputs {
			for _, batch := range batches[i] {
				o.collect(in, batch)
				for o.Saturated() || o.phase != idle {
					o.Work()
				}
			}
		}
	}
}

// BenchmarkSelective joins 20 refunds with 100,000 orders, and those with ten rates that change after each batch of orders or after all.
func BenchmarkSelective(b *testing.B) {
	const orders, refunds, rates = 100_000, 20, 10
	spec := complete(opspec.MultiJoinInput{}, on(0, id, id), on(0, refA, id))
	for i := range spec.Inputs {
		spec.Inputs[i].Unique, spec.Inputs[i].Distinct = true, true
	}
	batchOf := func(from, n int, change func(row string) exectest.Change, note string) *column.Batch {
		var changes []exectest.Change
		for i := from; i < from+n; i++ {
			changes = append(changes, change(rowOf(i, note, i%rates, 0)))
		}
		return exectest.BatchOf(columnTypes, changes...)
	}
	var batches []*column.Batch
	for i := 0; i < orders; i += 1000 {
		batches = append(batches, batchOf(i, 1000, exectest.Inserted, ""))
	}
	for name, every := range map[string]int{"during": 4, "after": len(batches)} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				m := newModel(b, rand.New(rand.NewPCG(1, 0)), spec)
				m.output = &discarded{}
				m.start(1, nil, false)
				o, version := m.subtasks[0].op, 0
				round := func() {
					for o.Work(); o.phase != idle; {
						o.Work()
					}
				}
				update := func() {
					o.collect(o.inputs[2], batchOf(0, rates, exectest.Deleted, fmt.Sprint(version)))
					version++
					o.collect(o.inputs[2], batchOf(0, rates, exectest.Inserted, fmt.Sprint(version)))
					round()
				}
				o.collect(o.inputs[1], batchOf(0, refunds, exectest.Inserted, ""))
				o.collect(o.inputs[2], batchOf(0, rates, exectest.Inserted, "0"))
				for i, batch := range batches {
					o.collect(o.inputs[0], batch)
					if i%4 == 3 {
						round()
					}
					if (i+1)%every == 0 {
						update()
					}
				}
				for range 20 {
					update()
				}
				b.ReportMetric(float64(o.visits)/orders, "visits/order")
			}
		})
	}
}

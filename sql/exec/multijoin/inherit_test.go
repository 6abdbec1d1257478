package multijoin

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/exec/opspec"
)

// successor returns another random join. Most of its inputs take over the rows of some input of m, with other columns.
func (m *model) successor() *model {
	r, inputs := m.random, m.subtasks[0].op.inputs
	next := newModel(m.t, r, randomSpec(r, true))
	next.retracts, next.predecessor = true, &opspec.Predecessor{UID: m.uid(), Inputs: m.spec.Inputs, Replays: r.IntN(2) == 0}
	for to := range next.tables {
		if r.IntN(6) == 0 {
			continue
		}
		heir := opspec.Heir{From: r.IntN(len(inputs)), To: to, Columns: [][]int{{0, 1, 2, 3}, {3, 1, 0, 2}, {2, 1, 2, 2}}[r.IntN(3)]}
		next.predecessor.Heirs = append(next.predecessor.Heirs, heir)
		for _, row := range m.rows[heir.From] {
			in, fields := inputs[heir.From], strings.Fields(row)
			if !slices.ContainsFunc(in.required, func(cell int) bool { return fields[in.format.columns[cell]] == "-" }) {
				row = strings.Join([]string{fields[heir.Columns[0]], fields[1], fields[heir.Columns[2]], fields[heir.Columns[3]]}, " ")
				next.rows[to] = append(next.rows[to], row)
				next.tables[to][row]++
			}
		}
	}
	return next
}

func TestAJoinTakesOverTheRowsOfAnother(t *testing.T) {
	for seed := range *seeds / 4 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 2))
			setLimits(t, []int64{8, pageLoad}[seed%2], 2+r.IntN(20), 1+r.IntN(10), []uint32{7 << 29, hashMask}[r.IntN(2)])
			setTolerance(t, 0)
			m := newModel(t, r, randomSpec(r, true))
			m.retracts = true
			run := func(changes int) [][]byte {
				for range changes {
					m.changeAtRandom(4, 6)
					for range r.IntN(60) {
						m.step()
					}
				}
				return m.checkpoint(m.barrier())
			}
			m.requireAtRandom()
			m.setTTL(hour)
			m.restart(1+r.IntN(3), nil, r.IntN(3) == 0)
			snapshots := run(30)
			m = m.successor()
			m.requireAtRandom()
			m.restart(1+r.IntN(3), snapshots, r.IntN(3) == 0)
			for _, emitted := range m.results {
				if m.predecessor.Replays {
					clear(emitted)
				}
			}
			m.restart(1+r.IntN(3), run(r.IntN(5)), r.IntN(3) == 0) // this restore finds no rows of the predecessor
			run(10)
			m.retractAll()
			m.finish()
		})
	}
}

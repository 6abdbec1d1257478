package multijoin

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
)

// hour is the time to live in these tests. The pauses between rounds advance the clock by far less.
const hour flow.Time = 3_600_000

func (m *model) setTTL(ttl flow.Time) {
	for i := range m.spec.Inputs {
		m.spec.Inputs[i].TTL = ttl
	}
}

// pass lets time pass without input.
func (m *model) pass(d flow.Time) {
	m.settle()
	m.clock.Set(m.clock.Now() + d)
	m.settle()
}

// Each phase inserts rows, of which those of the last two phases are alive. Some seeds begin with rows that have no time of arrival.
func TestRowsExpire(t *testing.T) {
	for seed := range *seeds / 4 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 1))
			setLimits(t, []int64{8, pageLoad}[seed%2], 2+r.IntN(20), 1+r.IntN(10), []uint32{7 << 29, hashMask}[r.IntN(2)])
			setTolerance(t, 0)
			m := newModel(t, r, randomSpec(r, false))
			m.requireAtRandom()
			m.setTTL(hour * flow.Time(r.IntN(2)))
			m.restart(1+r.IntN(3), nil, r.IntN(3) == 0)
			var previous [][]string
			for phase := range 5 {
				for range 15 {
					m.changeAtRandom(4, 4)
					m.settle()
				}
				if snapshots := m.checkpoint(m.barrier()); phase == 0 || r.IntN(2) == 0 {
					m.setTTL(hour)
					m.restart(1+r.IntN(3), snapshots, r.IntN(3) == 0)
				}
				m.pass(hour * 3 / 4)
				for input, rows := range previous {
					for _, row := range rows {
						m.tables[input].apply(exectest.Deleted(row))
					}
				}
				previous, m.rows = m.rows, make([][]string, len(m.tables))
				for i := range m.results {
					m.results[i] = m.share(m.result(), i)
				}
			}
			m.pass(hour)
			m.retractAll() // there is nothing to retract, and no state
		})
	}
}

func TestAnUpdateRenewsARowAndKeepsItsOuterPartner(t *testing.T) {
	const line = "7 line 3 1"
	ins, del := exectest.Inserted, exectest.Deleted
	m := newModel(t, rand.New(rand.NewPCG(1, 0)), star(true))
	m.setTTL(hour)
	m.start(1, nil, false)
	log := m.logged()
	m.send(0, ins(line))
	m.send(2, ins("3 pen - -"), ins("4 cup - -"))
	for range 4 {
		m.oneRound()
		m.pass(hour * 3 / 4)
		m.send(0, del(line), ins(line))
	}
	m.send(2, del("3 pen - -"), ins("3 ink - -"))
	m.oneRound()
	m.send(0, ins("7 late 4 1"))
	m.pass(2 * hour)
	const joined = line + " - - - - 3 "
	want := []string{"+I " + joined + "pen - -", "-D " + joined + "pen - -", "+I " + joined + "ink - -", "+I 7 late 4 1 - - - - - - - -"}
	if !slices.Equal(*log, want) {
		t.Errorf("%q, want %q", *log, want)
	}
	m.pass(hour / 4)
	m.retractAll()
}

// testdata/arrivals.state must not be written again. It has the line "7 old 3 1" from the first hour's start, and "7 new 3 1" and the
// purchase "7 web" from its middle.
func TestFixtureWithTimesOfArrival(t *testing.T) {
	snapshot, err := os.ReadFile("testdata/arrivals.state")
	if err != nil {
		t.Fatal(err)
	}
	m := newModel(t, rand.New(rand.NewPCG(1, 0)), star(false))
	m.setTTL(hour)
	m.start(2, [][]byte{snapshot}, false)
	log := m.logged()
	m.pass(hour * 5 / 4)
	m.send(2, exectest.Inserted("3 pen - -"))
	m.settle()
	if want := []string{"+I 7 new 3 1 7 web - - 3 pen - -"}; !slices.Equal(*log, want) {
		t.Errorf("%q, want %q", *log, want)
	}
}

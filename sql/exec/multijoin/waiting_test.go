package multijoin

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/state"
)

// The columns of the tables in these tests: an ID, a note, and two references.
const id, refA, refB = 0, 2, 3

func rowOf(id int, note any, a, b int) string { return fmt.Sprint(id, " n", note, " ", a, " ", b) }

// on describes an input whose column key equals the column parentKey of its parent.
func on(parent, parentKey, key int) opspec.MultiJoinInput {
	return opspec.MultiJoinInput{Parent: parent, ParentKeys: []int{parentKey}, Keys: []int{key}}
}

func left(in opspec.MultiJoinInput) opspec.MultiJoinInput {
	in.Outer = true
	return in
}

// table fills an input for a size n. The references of row i are a(i) and b(i).
type table struct {
	rows func(n int) int
	a, b func(i int) int
}

func all(n int) int { return n }
func few(int) int   { return 2 }
func none(int) int  { return 0 }

func per(k int) func(int) int { return func(i int) int { return i / k } }

// selectiveJoin has few results, however large its tables are. change makes the changes of one round.
type selectiveJoin struct {
	joins  []opspec.MultiJoinInput
	tables []table
	change func(m *model, round int)
	terms  []term
}

// update changes the note of the row with an ID, which is a key of the input.
func (m *model) update(input, id int) {
	old := m.rows[input][id]
	m.rows[input][id] = strings.Replace(old, " n", " nn", 1)
	m.change(input, exectest.Deleted(old), exectest.Inserted(m.rows[input][id]))
}

// toggle deletes the row with an ID, or inserts it again.
func (m *model) toggle(input, id int) {
	if row := m.rows[input][id]; m.tables[input][row] > 0 {
		m.change(input, exectest.Deleted(row))
	} else {
		m.change(input, exectest.Inserted(row))
	}
}

func updates(inputs ...int) func(*model, int) {
	return func(m *model, round int) { m.update(inputs[round%len(inputs)], 0) }
}

func toggles(inputs ...int) func(*model, int) {
	return func(m *model, round int) { m.toggle(inputs[round%len(inputs)], 0) }
}

func selectiveJoins() map[string]selectiveJoin {
	small, hot := table{few, none, none}, table{all, none, none}
	type joins = []opspec.MultiJoinInput
	refunds := joins{on(0, id, id), on(1, refA, id)} // with orders, and those with rates
	return map[string]selectiveJoin{
		"the first input selects":  {refunds, []table{small, hot, small}, updates(2), nil},
		"the second input selects": {joins{on(0, id, id), on(0, refA, id)}, []table{hot, small, small}, updates(2), nil},
		"the last input selects":   {joins{on(0, refA, id), on(0, id, id)}, []table{hot, small, small}, updates(1), nil},
		"left joins":               {joins{left(refunds[0]), left(refunds[1])}, []table{small, hot, small}, updates(2), nil},
		"padding comes and goes":   {joins{refunds[0], left(refunds[1])}, []table{small, hot, small}, toggles(2), nil},
		"a partner comes and goes": {refunds, []table{small, hot, small}, toggles(2), nil},
		"two partners take turns": {
			joins{on(0, id, id), on(0, refA, id), on(0, refB, id)}, []table{hot, small, small, small}, toggles(2, 3, 3, 2, 2, 3), nil,
		},
		"all joins have one key": {
			joins{on(0, refA, id), on(0, refA, id)}, []table{hot, {none, none, none}, small}, updates(2), nil,
		},
		"a chain of six": {
			joins{on(0, id, id), on(1, refA, id), on(2, refA, id), on(3, refA, id), on(4, refA, id)},
			[]table{small, {all, per(2), none}, {all, per(2), none}, {all, per(2), none}, hot, small}, updates(5), nil,
		},
		"a chain of left joins": {
			joins{left(on(0, id, id)), left(on(1, refA, id)), left(on(2, refA, id))},
			[]table{small, {all, per(3), none}, hot, small}, toggles(3), nil,
		},
		"the dead ends are below a shared row": {
			joins{on(0, id, refA), on(1, id, id), on(0, id, id)}, []table{small, hot, small, small}, updates(3, 0), nil,
		},
		// Input 2 has the partner of all rows of input 1, but lacks its own in input 3.
		"a partner without results changes": {
			joins{on(0, id, refA), on(1, refB, id), on(2, refA, id)}, []table{small, hot, small, {none, none, none}}, updates(0, 2), nil,
		},
		"two partners without results change": {
			joins{on(0, id, refA), on(1, refB, id), on(2, refA, id), on(3, refA, id)}, []table{small, hot, small, small, {none, none, none}},
			func(m *model, _ int) { m.update(0, 0); m.update(2, 0); m.update(3, 0) }, nil,
		},
		// Only row 0 of the large table passes these conditions.
		"a condition on the same key": {
			joins{on(0, refA, id), on(0, refA, id)}, []table{{all, none, per(1)}, small, small}, updates(2), []term{{0, 1}},
		},
		"a condition below a shared row": {
			joins{on(0, id, refA), on(0, refA, id)}, []table{small, {all, none, per(1)}, small}, toggles(2), []term{{1, 0}},
		},
		"a condition selects": {refunds, []table{hot, {all, none, per(1)}, small}, updates(2), []term{{1, 0}}},
		"the large table changes too": {
			refunds, []table{small, hot, small}, func(m *model, round int) { m.update(1, round%20); m.update(2, 0) }, nil,
		},
	}
}

func (m *model) visits() (n int64) {
	for _, s := range m.subtasks {
		n += s.op.visits
	}
	return n
}

// load returns a model that has stored the tables for a size n. Its join has the given root, unless that input is outer.
func (j selectiveJoin) load(t *testing.T, n, root, parallelism int, onDisk bool) *model {
	m := newModel(t, rand.New(rand.NewPCG(1, 0)), complete(append([]opspec.MultiJoinInput{{}}, j.joins...)...))
	if !m.spec.Inputs[root].Outer {
		m.spec.Inputs = opspec.Rerooted(m.spec.Inputs, root)
	}
	for i := range m.spec.Inputs {
		in := &m.spec.Inputs[i]
		in.Unique, in.Distinct = in.Keys[0] == id, true
	}
	m.require(j.terms...)
	m.restart(parallelism, nil, onDisk)
	for input, table := range j.tables {
		var changes []exectest.Change
		for i := range table.rows(n) {
			m.rows[input] = append(m.rows[input], rowOf(i, "", table.a(i), table.b(i)))
			changes = append(changes, exectest.Inserted(m.rows[input][i]))
		}
		m.change(input, changes...)
		m.settle()
	}
	return m
}

// The rows that a change visits do not grow with the rows that have no results. It takes a bounded number of visits for each stored row
// to get there. The joins of three tables without conditions also show that a restore does not repeat those.
func TestVisitsDoNotGrowWithExcludedRows(t *testing.T) {
	const small, large, learning, measured = 40, 200, 36, 12
	setTolerance(t, maxTolerance)
	for name, j := range selectiveJoins() {
		for root := range j.tables {
			t.Run(fmt.Sprint(name, "/root ", root), func(t *testing.T) {
				visits := func(n int) int64 {
					m := j.load(t, n, root, 1+root%3, root == 1)
					for round := range learning {
						j.change(m, round)
						m.settle()
					}
					m.restart(1+(root+1)%3, m.checkpoint(m.barrier()), root == 0)
					var before int64
					for round := -measured; round < measured; round++ {
						if round == 0 {
							before = m.visits()
						}
						j.change(m, learning+measured+round)
						m.settle()
					}
					defer m.finish()
					if j.terms == nil && len(j.tables) == 3 && before > int64(20*len(j.tables)*measured) {
						t.Errorf("%d visits after the restore of %d rows", before, n)
					}
					return m.visits() - before
				}
				if a, b := visits(small), visits(large); b > a+5*measured {
					t.Errorf("%d visits with %d rows, and %d with %d", a, small, b, large)
				}
			})
		}
	}
}

// One round brings many changes that each lead to all rows of a hot key. Those rows are evicted while it runs.
func TestEvictionWithinARound(t *testing.T) {
	const n = 400
	setLimits(t, 64, 100, 100, hashMask)
	setTolerance(t, maxTolerance)
	j := selectiveJoin{
		joins:  []opspec.MultiJoinInput{on(0, id, id), on(1, refA, refA)},
		tables: []table{{few, none, none}, {all, none, none}, {none, none, none}},
	}
	for root := range j.tables {
		m := j.load(t, n, root, 1+root, false)
		var changes []exectest.Change
		for i := range n {
			changes = append(changes, exectest.Inserted(rowOf(i, "", 0, 0)))
		}
		m.change(2, changes...)
		m.finish()
		if m.visits() > 100*n {
			t.Errorf("root %d: %d visits for two tables of %d rows", root, m.visits(), n)
		}
	}
}

// All rows of a hot key wait for one partner. When it comes, they return in steps of bounded size.
func TestReleaseOfAHotKey(t *testing.T) {
	const n, budget = 1500, 50
	setLimits(t, pageLoad, budget, 100, hashMask)
	setTolerance(t, 0)
	j := selectiveJoin{
		joins:  []opspec.MultiJoinInput{on(0, refA, id), on(0, refB, id)},
		tables: []table{{all, none, none}, {few, none, none}, {none, none, none}},
	}
	m := j.load(t, n, 0, 3, true)
	if pages := m.waitingPages(); pages < 10 {
		t.Fatalf("%d pages of waiting rows", pages)
	}
	m.rows[2] = []string{rowOf(0, "", 0, 0)}
	m.toggle(2, 0)
	for m.step() {
		for _, s := range m.subtasks {
			for _, p := range s.op.peers {
				if len(p.inbox) > 0 && len(p.inbox[0].moves) > n/3 {
					t.Fatalf("a message has %d moves", len(p.inbox[0].moves))
				}
			}
		}
	}
	m.checkpoint(m.barrier())
	m.retractAll()
}

func (m *model) waitingPages() (n int) {
	for _, s := range m.subtasks {
		for _, side := range s.op.sides {
			if side.waiting != nil {
				n += side.waiting.table.Rows.Count()
			}
		}
	}
	return n
}

// Tables that load one after the other leave no row waiting, although most visits find no result until the last has come.
func TestLoadingEvictsNothing(t *testing.T) {
	setTolerance(t, maxTolerance)
	m := selectiveJoin{
		joins:  []opspec.MultiJoinInput{on(0, refA, id), on(0, refB, id), on(0, id, id)},
		tables: []table{{all, none, none}, {few, none, none}, {few, none, none}, {all, none, none}},
	}.load(t, 100, 0, 1, false)
	if pages := m.waitingPages(); pages > 0 {
		t.Errorf("%d pages of waiting rows", pages)
	}
}

// Updates that visit the same rows in vain again and again evict them, although the table that lacks their partners is still loading.
func TestUpdatesDuringALoadEvictRows(t *testing.T) {
	const perRound, dangling = 30, 50
	setTolerance(t, maxTolerance)
	m := selectiveJoin{
		joins:  []opspec.MultiJoinInput{on(0, id, id), on(1, refA, id)},
		tables: []table{{few, none, none}, {few, none, none}, {few, none, none}},
	}.load(t, 0, 1, 1, false)
	defer m.retractAll()
	next := 1000
	insert := func(input, n int) {
		var changes []exectest.Change
		for range n {
			row := rowOf(next, "", 0, 0)
			m.rows[input], changes, next = append(m.rows[input], row), append(changes, exectest.Inserted(row)), next+1
		}
		m.change(input, changes...)
	}
	insert(1, dangling)
	m.settle()
	for range 10 {
		insert(0, perRound)
		m.settle()
		m.update(2, 0)
		m.settle()
	}
	if m.waitingPages() == 0 {
		t.Error("no row waits")
	}
}

// The first change after a load does not visit and evict the rows that have lacked a partner all along.
func TestRowsOfASparseJoinWaitFromTheStart(t *testing.T) {
	const perRound = 20
	setTolerance(t, 2*perRound)
	j := selectiveJoin{
		joins:  []opspec.MultiJoinInput{on(0, id, id), on(1, refA, id)},
		tables: []table{{few, none, none}, {none, none, none}, {few, none, none}},
	}
	for root := range j.tables {
		visits := func(n int) int64 {
			m := j.load(t, 0, root, 1+root, false)
			for from := 0; from < n; from += perRound {
				var changes []exectest.Change
				for i := range perRound {
					m.rows[1] = append(m.rows[1], rowOf(from+i, "", 0, 0))
					changes = append(changes, exectest.Inserted(m.rows[1][from+i]))
				}
				m.change(1, changes...)
				m.settle()
			}
			defer m.retractAll()
			before := m.visits()
			m.update(2, 0)
			m.settle()
			return m.visits() - before
		}
		if small, large := visits(500), visits(2000); large > small {
			t.Errorf("root %d: %d visits after a small load, and %d after a large one", root, small, large)
		}
	}
}

// Release 0.5 ignores the tables of waiting rows. A snapshot that has some must have a format that makes it refuse the rest.
func TestWaitingRowsAreFenced(t *testing.T) {
	setTolerance(t, 0)
	for _, last := range []table{{none, none, none}, {few, none, none}} {
		m := selectiveJoin{
			joins:  []opspec.MultiJoinInput{on(0, refA, id), on(0, id, id)},
			tables: []table{{all, none, none}, {few, none, none}, last},
		}.load(t, 10, 0, 1, false)
		m.update(1, 0)
		snapshots := m.checkpoint(m.barrier())
		isFence := func(s state.Section) bool {
			return s.Name == "input3.rows" && strings.Contains(s.Format, fencedRowsFormat)
		}
		if sections := m.open(snapshots)[0].Sections(); m.waitingPages() == 0 || !slices.ContainsFunc(sections, isFence) {
			t.Errorf("%d pages of waiting rows, and the sections %v", m.waitingPages(), sections)
		}
		m.restart(2, snapshots, false)
		m.finish()
	}
}

// An attempt processes the changes of one input one by one, and fails. The next gets them in one round. A sink whose key is the whole
// row then has exactly the result, whichever rows were waiting.
func TestReplayOfRandomChanges(t *testing.T) {
	setTolerance(t, 0)
	for seed := range 3 * *seeds {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		m, sink := newModel(t, r, randomSpec(r, true)), map[string]bool{}
		m.spec.Rewrites = true
		m.emitted = func(_ int, element any) {
			if c, ok := element.(exectest.Change); ok && c.Op.Retracts() {
				delete(sink, c.Row)
			} else if ok {
				sink[c.Row] = true
			}
		}
		toggle := func(input int, table bag) exectest.Change { // keeps the rows distinct
			c := exectest.Inserted(rowOf(r.IntN(3), r.IntN(2), r.IntN(3), input%2))
			if table[c.Row] > 0 {
				c = exectest.Deleted(c.Row)
			} else if rows := slices.Sorted(maps.Keys(table)); len(rows) > r.IntN(5) {
				c = exectest.Deleted(rows[r.IntN(len(rows))])
			}
			return c
		}
		m.start(1, nil, false)
		for range 8 * len(m.tables) {
			input := r.IntN(len(m.tables))
			m.change(input, toggle(input, m.tables[input]))
			m.oneRound()
		}
		snapshots, input := m.checkpoint(m.barrier()), r.IntN(len(m.tables))
		changes := make([]exectest.Change, 2+r.IntN(6))
		for i := range changes {
			changes[i] = toggle(input, m.tables[input])
			m.tables[input].apply(changes[i])
		}
		for _, c := range changes[:1+r.IntN(len(changes))] {
			m.send(input, c)
			m.oneRound()
		}
		m.start(1, snapshots, false)
		m.send(input, changes...)
		m.oneRound()
		got, want := slices.Sorted(maps.Keys(sink)), slices.Sorted(maps.Keys(m.result()))
		if !slices.Equal(got, want) {
			t.Errorf("seed %d: after %v of input %d the sink has\n%q, want\n%q", seed, changes, input, got, want)
		}
	}
}

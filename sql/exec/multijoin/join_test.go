package multijoin

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

var seeds = flag.Int("seeds", 40, "how many random joins TestAgainstNestedLoops runs")

// All inputs have these columns. A key is one of keyChoices on each side, so its types agree.
var (
	columnTypes = []types.Type{exectest.Integer, exectest.Text, exectest.Integer, exectest.Integer}
	keyChoices  = [][][]int{{{0}, {2}, {3}}, {{0}, {2}, {3}}, {{1}}, {{0, 1}, {2, 1}}}
)

// bag is a multiset of rows.
type bag map[string]int

func (b bag) apply(c exectest.Change) {
	if c.Op.Retracts() {
		b[c.Row]--
	} else {
		b[c.Row]++
	}
	if b[c.Row] == 0 {
		delete(b, c.Row)
	}
}

func complete(inputs ...opspec.MultiJoinInput) opspec.MultiJoinSpec {
	inputs[0].Parent, inputs[0].Keys = opspec.NoParent, inputs[1].ParentKeys
	for i := range inputs {
		inputs[i].Types = columnTypes
	}
	last := inputs[len(inputs)-1]
	return opspec.MultiJoinSpec{
		Inputs: inputs, Output: rowdata.UpTo(len(inputs) * len(columnTypes)), PartitionInput: last.Parent, PartitionKeys: last.ParentKeys,
	}
}

// randomSpec returns a tree of two to six inputs. Unique and Distinct are random, since the result must not depend on them.
func randomSpec(r *rand.Rand, outer bool) opspec.MultiJoinSpec {
	inputs := []opspec.MultiJoinInput{{Unique: r.IntN(2) == 0, Distinct: r.IntN(2) == 0}}
	for range 1 + r.IntN(5) {
		keys, parent := keyChoices[r.IntN(len(keyChoices))], r.IntN(len(inputs))
		inputs = append(inputs, opspec.MultiJoinInput{
			Parent: parent, Keys: keys[r.IntN(len(keys))], ParentKeys: keys[r.IntN(len(keys))],
			Outer: inputs[parent].Outer || outer && r.IntN(2) == 0, Unique: r.IntN(2) == 0, Distinct: r.IntN(2) == 0,
		})
	}
	return complete(inputs...)
}

// nestedLoops joins tables one after the other, as SQL defines it.
func nestedLoops(spec opspec.MultiJoinSpec, tables []bag) bag {
	result := maps.Clone(tables[0])
	for i, in := range spec.Inputs[1:] {
		next, right := bag{}, map[string][]string{}
		for row := range tables[i+1] {
			right[row] = strings.Fields(row)
		}
		for left, n := range result {
			parent, matched := strings.Fields(left)[in.Parent*len(columnTypes):], false
			for row, values := range right {
				equal := true
				for k, c := range in.Keys {
					equal = equal && values[c] != "-" && values[c] == parent[in.ParentKeys[k]]
				}
				if equal {
					next[left+" "+row], matched = n*tables[i+1][row], true
				}
			}
			if in.Outer && !matched {
				next[left+strings.Repeat(" -", len(columnTypes))] = n
			}
		}
		result = next
	}
	return result
}

// model feeds a cluster, and checks its output.
type model struct {
	*cluster
	written  opspec.MultiJoinSpec // the join as SQL has it, whose root is input 0
	terms    []term               // of its condition
	tables   []bag
	rows     [][]string // of tables, in a slice to choose from
	retracts bool
	results  []bag // by subtask
	// expected has the join of the input before each barrier and each watermark.
	expected map[flow.Element]bag
	last     flow.CheckpointID
}

func newModel(t testing.TB, r *rand.Rand, spec opspec.MultiJoinSpec) *model {
	m := &model{cluster: &cluster{t: t, random: r, spec: spec, clock: timeservice.NewManual(1)}, expected: map[flow.Element]bag{}}
	m.written = spec
	m.emitted, m.rows = m.check, make([][]string, len(spec.Inputs))
	for range spec.Inputs {
		m.tables = append(m.tables, bag{})
	}
	return m
}

// term is the condition that the column refB of one input is not greater than that of another. A NULL fails it.
type term [2]int

func (t term) column(i int) int { return t[i]*len(columnTypes) + refB }

func filterOf(terms []term) func(*opspec.Runtime) opspec.Filter {
	if len(terms) == 0 {
		return nil
	}
	return func(*opspec.Runtime) opspec.Filter {
		return func(b *column.Batch, rows []int32) []int32 {
			return slices.DeleteFunc(slices.Clone(rows), func(i int32) bool {
				return slices.ContainsFunc(terms, func(t term) bool {
					x, y := &b.Columns[t.column(0)], &b.Columns[t.column(1)]
					return x.Null(int(i)) || y.Null(int(i)) || x.Ints[i] > y.Ints[i]
				})
			})
		}
	}
}

// require sets the condition for the next start of the subtasks.
func (m *model) require(terms ...term) {
	m.terms, m.spec.Condition = terms, filterOf(terms)
	m.spec.PairCondition = func(a, b int) func(*opspec.Runtime) opspec.Filter {
		return filterOf(slices.DeleteFunc(slices.Clone(terms), func(t term) bool { return t != term{a, b} && t != term{b, a} }))
	}
}

// requireAtRandom sets a condition with a term for some of the joins.
func (m *model) requireAtRandom() {
	var terms []term
	for i, in := range m.written.Inputs {
		if i > 0 && m.random.IntN(3) == 0 {
			terms = append(terms, []term{{i, in.Parent}, {in.Parent, i}}[m.random.IntN(2)])
		}
	}
	m.require(terms...)
}

// result returns the join of the current tables.
func (m *model) result() bag {
	all := nestedLoops(m.written, m.tables)
	for _, t := range m.terms {
		maps.DeleteFunc(all, func(row string, _ int) bool {
			fields := strings.Fields(row)
			x, errX := strconv.ParseInt(fields[t.column(0)], 10, 64)
			y, errY := strconv.ParseInt(fields[t.column(1)], 10, 64)
			return errX != nil || errY != nil || x > y
		})
	}
	return all
}

// share returns the results that a subtask must emit: those of its keys of the last join.
func (m *model) share(all bag, subtask int) bag {
	last, own := m.written.Inputs[len(m.tables)-1], bag{}
	for row, n := range all {
		parent := strings.Join(strings.Fields(row)[last.Parent*len(columnTypes):][:len(columnTypes)], " ")
		if m.subtaskOf(exectest.Inserted(parent), columnTypes, last.ParentKeys) == subtask {
			own[row] = n
		}
	}
	return own
}

// restart restores the snapshots of the current tables at another parallelism.
func (m *model) restart(parallelism int, snapshots [][]byte, onDisk bool) {
	m.start(parallelism, snapshots, onDisk)
	m.results = nil
	all := m.result()
	for i := range parallelism {
		m.results = append(m.results, m.share(all, i))
	}
}

func (m *model) check(subtask int, element any) {
	got := m.results[subtask]
	switch e := element.(type) {
	case exectest.Change:
		got.apply(e)
		if got[e.Row] < 0 {
			m.t.Fatalf("subtask %d retracts %s, which it has not inserted", subtask, e.Row)
		}
	case flow.Barrier:
		if want := m.share(m.expected[e], subtask); !maps.Equal(got, want) {
			m.t.Fatalf("at %v subtask %d has\n%v\nwant\n%v", e, subtask, got, want)
		}
	case flow.Watermark:
		for row, n := range m.share(m.expected[e], subtask) {
			if got[row] < n {
				m.t.Fatalf("in subtask %d %v has overtaken %s", subtask, e, row)
			}
		}
	}
}

func (m *model) change(input int, changes ...exectest.Change) {
	for _, c := range changes {
		m.tables[input].apply(c)
	}
	m.send(input, changes...)
}

// changeAtRandom sends a few changes. Values are few, so there are duplicates, NULLs and keys with many rows.
func (m *model) changeAtRandom(values, most int) {
	r, input := m.random, m.random.IntN(len(m.tables))
	rows := &m.rows[input]
	for range 1 + r.IntN(4) {
		if len(*rows) > 0 && m.retracts && r.IntN(2*most) < len(*rows)+most/2 {
			i := r.IntN(len(*rows))
			row := (*rows)[i]
			*rows = slices.Delete(*rows, i, i+1)
			m.change(input, exectest.Change{Op: []operators.Op{operators.Delete, operators.UpdateBefore}[r.IntN(2)], Row: row})
		} else if len(*rows) < most {
			fields := make([]string, len(columnTypes))
			for k := range fields {
				fields[k] = []string{"-", "0", "-70", "9000000000", "1", "2"}[r.IntN(values)]
			}
			row := strings.Join(fields, " ")
			if len(*rows) > 0 && r.IntN(6) == 0 {
				row = (*rows)[0]
			}
			*rows = append(*rows, row)
			m.change(input, exectest.Inserted(row))
		}
	}
}

func (m *model) barrier() flow.CheckpointID {
	m.last++
	b := flow.Barrier{Checkpoint: m.last}
	m.expected[b] = m.result()
	m.broadcast(b)
	return m.last
}

// finish ends the input, and checks the final result.
func (m *model) finish() {
	m.broadcast(flow.Watermark{Time: flow.MaxTime})
	m.broadcast(flow.EndOfInput{})
	m.settle()
	all := m.result()
	for i, s := range m.subtasks {
		if want := m.share(all, i); !s.drained || !maps.Equal(m.results[i], want) {
			m.t.Fatalf("subtask %d (drained: %v) ends with\n%v\nwant\n%v", i, s.drained, m.results[i], want)
		}
	}
	m.checkpoint(m.barrier())
}

// setLimits replaces the limits of the package until the test ends.
func setLimits(t *testing.T, load int64, budget, queued int, mask uint32) {
	oldLoad, oldBudget, oldQueued, oldMask := pageLoad, stepBudget, maxQueued, hashMask
	t.Cleanup(func() { pageLoad, stepBudget, maxQueued, hashMask = oldLoad, oldBudget, oldQueued, oldMask })
	pageLoad, stepBudget, maxQueued, hashMask = load, budget, queued, mask
}

// setTolerance replaces maxTolerance until the test ends. Subtasks then open without any.
func setTolerance(t *testing.T, deadEnds int64) {
	oldFirst, oldMax := firstTolerance, maxTolerance
	t.Cleanup(func() { firstTolerance, maxTolerance = oldFirst, oldMax })
	firstTolerance, maxTolerance = 0, deadEnds
}

// Random joins get random changes in random interleavings, with checkpoints that complete, are aborted, or are restored at
// another parallelism and on another backend. At each barrier the output must be exactly the join of the input before it.
func TestAgainstNestedLoops(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 0))
			if seed%2 == 0 { // the mask leaves only the key group, so that keys collide
				setLimits(t, 8, 2+r.IntN(20), 1+r.IntN(10), []uint32{7 << 29, hashMask}[r.IntN(2)])
			}
			if seed%7 > 0 {
				setTolerance(t, int64(r.IntN(2)*r.IntN(4)))
			}
			grows := seed%5 == 0 // only then does a watermark promise results
			m := newModel(t, r, randomSpec(r, !grows))
			m.retracts, m.spec.Rewrites = !grows, seed%4 < 2
			if root := r.IntN(len(m.tables)); !m.spec.Inputs[root].Outer {
				m.spec.Inputs = opspec.Rerooted(m.spec.Inputs, root)
			}
			conditional := seed%3 == 1
			if conditional {
				m.requireAtRandom()
			}
			m.restart(1+r.IntN(4), nil, r.IntN(4) == 0)
			values, most := 3+r.IntN(4), max(16-2*len(m.tables), 5)
			for event := range 120 {
				m.changeAtRandom(values, most)
				switch r.IntN(30) {
				case 0:
					snapshots := m.checkpoint(m.barrier())
					edited := conditional && r.IntN(2) == 0
					if edited {
						m.requireAtRandom()
					}
					m.restart(1+r.IntN(4), snapshots, r.IntN(4) == 0)
					// The model now has results that the old condition had rejected. Until a round has released their rows, the join knows
					// that it has never emitted those, and does not retract them.
					if edited {
						m.checkpoint(m.barrier())
					}
				case 1:
					id := m.barrier()
					m.changeAtRandom(values, most)
					m.checkpoint(id)
				case 2:
					id := m.barrier()
					for range r.IntN(200) {
						m.step()
					}
					for _, s := range m.subtasks {
						s.aborts = append(s.aborts, id)
					}
				case 3, 4, 5:
					w := flow.Watermark{Time: flow.Time(event)}
					if grows {
						m.expected[w] = m.result()
					}
					m.broadcast(w)
				}
				for range r.IntN(2) * r.IntN(60) {
					m.step()
				}
			}
			if seed%6 < 2 && !grows {
				m.retractAll()
			}
			m.finish()
		})
	}
}

// retractAll checks that no state remains of retracted rows.
func (m *model) retractAll() {
	for input, rows := range m.rows {
		for _, row := range rows {
			m.change(input, exectest.Deleted(row))
		}
	}
	m.settle()
	for _, s := range m.subtasks {
		for _, side := range s.op.sides {
			for _, b := range []*buckets{side.active(), side.waiting} {
				if b != nil && b.table.Rows.Count() > 0 {
					m.t.Fatalf("subtask %d has %d pages of input %d", s.index, b.table.Rows.Count(), side.input.number)
				}
			}
		}
	}
}

// star joins input 0 with one table on its column 0, and with another on its column 2.
func star(outer bool) opspec.MultiJoinSpec {
	return complete(opspec.MultiJoinInput{},
		opspec.MultiJoinInput{Keys: []int{0}, ParentKeys: []int{0}, Outer: outer, Unique: true},
		opspec.MultiJoinInput{Keys: []int{0}, ParentKeys: []int{2}, Outer: outer, Unique: true})
}

// logged makes the model record the output.
func (m *model) logged() *[]string {
	var log []string
	m.emitted = func(_ int, element any) {
		if c, ok := element.(exectest.Change); ok {
			log = append(log, c.String())
		}
	}
	return &log
}

// oneRound delivers all waiting frames of a single subtask before it begins a round.
func (m *model) oneRound() {
	s := m.subtasks[0]
	for i := range m.spec.Inputs {
		for _, e := range s.lanes[i] {
			s.runner.Frame(&flow.Frame{Lane: i, Element: e, Origin: s})
		}
		s.lanes[i] = nil
	}
	m.settle()
}

func TestChangesOfOneRound(t *testing.T) {
	ins, del := exectest.Inserted, exectest.Deleted
	const line, padded = "7 line 3 1", "7 line 3 1 - - - - 3 pen - -"
	for name, c := range map[string]struct {
		changes [3][]exectest.Change
		want    []string
	}{
		"the example of the package comment": {
			[3][]exectest.Change{1: {ins("7 web - -")}, 2: {del("3 pen - -"), ins("3 ink - -")}},
			[]string{"-D " + padded, "+I 7 line 3 1 7 web - - 3 ink - -"},
		},
		"an update of no stored column": {[3][]exectest.Change{0: {del(line), ins(line)}, 2: {del("3 pen - -"), ins("3 pen - -")}}, nil},
		"a row that comes and goes":     {[3][]exectest.Change{1: {ins("7 web - -"), del("7 web - -")}}, nil},
		"an unknown row of the left":    {[3][]exectest.Change{0: {del("7 old 3 1")}}, []string{"-D 7 old 3 1 - - - - 3 pen - -"}},
		"an unknown row of the right":   {[3][]exectest.Change{2: {del("3 old - -")}}, nil},
		"an update of an unknown row": {
			[3][]exectest.Change{1: {del("7 web - -"), ins("7 web - -")}}, []string{"-D " + padded, "+I 7 line 3 1 7 web - - 3 pen - -"},
		},
	} {
		m := newModel(t, rand.New(rand.NewPCG(1, 0)), star(true))
		m.start(1, nil, false)
		log := m.logged()
		m.send(0, ins(line))
		m.send(2, ins("3 pen - -"))
		m.oneRound()
		for input, changes := range c.changes {
			m.send(input, changes...)
		}
		m.oneRound()
		if want := append([]string{"+I " + padded}, c.want...); !slices.Equal(*log, want) {
			t.Errorf("%s: %q, want %q", name, *log, want)
		}
	}
}

// An attempt writes the results of some changes to a sink by the line's name, and fails. The next one gets all changes in one round.
func TestReplayLeavesNoStaleRow(t *testing.T) {
	for name, script := range map[string]string{
		"a line comes and goes":       "0+7 c 3 1,0-7 c 3 1",
		"a line changes back":         "0-7 a 3 1,0+7 a 3 2,0-7 a 3 2,0+7 a 3 1",
		"a product changes back":      "2-3 pen - -,2+3 ink - -,2-3 ink - -,2+3 pen - -",
		"a product comes and goes":    "2+4 cup - -,2-4 cup - -",
		"and its line changes":        "2+4 cup - -,2-4 cup - -,0-7 b 4 1,0+7 b 4 2",
		"and its purchase changes":    "2+4 cup - -,2-4 cup - -,1-7 web - -,1+7 app - -",
		"a line briefly has partners": "0-7 b 4 1,0+7 b 3 1,0-7 b 3 1,0+7 b 5 1",
	} {
		changes := strings.Split(script, ",")
		for run := range 2 * len(changes) {
			m, sink := newModel(t, rand.New(rand.NewPCG(1, 0)), star(run%2 == 0)), map[string]string{}
			m.spec.Rewrites = true
			m.emitted = func(_ int, element any) {
				if c, ok := element.(exectest.Change); ok && c.Op.Retracts() {
					delete(sink, strings.Fields(c.Row)[1])
				} else if ok {
					sink[strings.Fields(c.Row)[1]] = c.Row
				}
			}
			round := func(send func(int, ...exectest.Change), changes ...string) {
				for _, c := range changes {
					send(int(c[0]-'0'), exectest.Change{Op: map[byte]operators.Op{'-': operators.Delete}[c[1]], Row: c[2:]})
				}
				m.oneRound()
			}
			m.start(1, nil, false)
			round(m.change, "0+7 a 3 1", "0+7 b 4 1", "1+7 web - -", "2+3 pen - -")
			snapshots := m.checkpoint(m.barrier())
			round(m.send, changes[:run/2+1]...)
			m.start(1, snapshots, false)
			round(m.change, changes...)
			got, want := slices.Sorted(maps.Values(sink)), slices.Sorted(maps.Keys(m.result()))
			if !slices.Equal(got, want) {
				t.Errorf("%s, run %d: the sink has %q, want %q", name, run, got, want)
			}
		}
	}
}

// One key has all rows. No page grows with them, and a change with that many results keeps the queues short. All its retractions
// precede its insertions.
func TestHotKey(t *testing.T) {
	const rows, budget, queued, parallelism = 4000, 50, 100, 3
	setLimits(t, pageLoad, budget, queued, hashMask)
	m := newModel(t, rand.New(rand.NewPCG(1, 0)), star(false))
	m.start(parallelism, nil, false)
	log := m.logged()
	m.send(1, exectest.Inserted("7 web - -"))
	m.send(2, exectest.Inserted("3 pen - -"))
	for i := range rows {
		m.send(0, exectest.Inserted(fmt.Sprint("7 line 3 ", i)))
	}
	m.settle()
	for _, s := range m.subtasks {
		for _, b := range []*buckets{s.op.inputs[0].rows, s.op.indexes[0].locators} {
			b.table.Read(0, 2*rows, func(_ *uint64, p *page) bool {
				if int64(len(p.entries)) > 4*pageLoad {
					t.Errorf("a page has %d bytes", len(p.entries))
				}
				return true
			})
		}
	}
	*log = nil
	m.send(2, exectest.Deleted("3 pen - -"), exectest.Inserted("3 ink - -"))
	for m.step() {
		for _, s := range m.subtasks {
			for _, l := range slices.Concat(s.op.levels[:]...) {
				if l.queued > queued+2*parallelism*budget {
					t.Fatalf("%d tuples wait at one level", l.queued)
				}
			}
		}
	}
	inserts := func(line string) bool { return line[0] == '+' }
	if first := slices.IndexFunc(*log, inserts); len(*log) != 2*rows || first != rows {
		t.Errorf("%d changes, of which number %d is the first insertion", len(*log), first)
	}
	m.rows = [][]string{nil, {"7 web - -"}, {"3 ink - -"}}
	for i := range rows {
		m.rows[0] = append(m.rows[0], fmt.Sprint("7 line 3 ", i))
	}
	m.retractAll()
}

// A message from another node may be damaged in any way.
func FuzzMessage(f *testing.F) {
	m := message{tuples: []*tuples{{rows: []string{"\x00a"}, heads: []tupleHead{{1, 2}}}}, updates: []indexUpdate{{3, 4, 5, insertion}}}
	m.moves = []move{{"\x00b", 1, 2, 3, moveCheck, inserted, 4}}
	data, _ := messageCodec{}.Append(nil, &m)
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, second message
		if _, err := (messageCodec{}).Read(data, &first); err != nil {
			return
		}
		once, _ := messageCodec{}.Append(nil, &first)
		_, err := messageCodec{}.Read(once, &second)
		if twice, _ := (messageCodec{}).Append(nil, &second); err != nil || !slices.Equal(once, twice) {
			t.Errorf("%x becomes %x: %v", once, twice, err)
		}
	})
}

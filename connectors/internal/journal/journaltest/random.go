package journaltest

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
)

var (
	seeds     = flag.Int("journal.seeds", 2, "the number of random histories")
	firstSeed = flag.Int("journal.first", 1, "the seed of the first")
)

// model is a source table. Its columns are as Table takes them, and a row has a value for each.
type model struct {
	id      uint64
	name    string
	columns []string
	rows    [][]string
	// shown has the rows that the target keeps while a new copy is made; nil at other times.
	shown []string
}

// history makes random changes of some tables.
type history struct {
	*rand.Rand
	prefix  string
	keyless bool
	// left has the names that renamed tables had, if the sink keeps their targets; otherwise it is nil.
	left    map[string]bool
	tables  []*model
	n       int // for names, IDs and keys
	batches []replica.Batch
}

func (h *history) next() int {
	h.n++
	return h.n
}

func (h *history) emit(kind replica.Kind, m *model) {
	h.batches = append(h.batches, Event(kind, Table(m.id, m.name, m.columns...)))
	for i := range m.columns {
		m.columns[i], _, _ = strings.Cut(m.columns[i], "=")
	}
}

func (h *history) change(op string, m *model, row []string) {
	var values []string
	for i, c := range m.columns {
		if c != "" {
			values = append(values, row[i])
		}
	}
	h.batches = append(h.batches, Rows(Table(m.id, m.name, m.columns...), op+strings.Join(values, "|")))
}

func (m *model) texts() []string {
	all := []string{}
	for _, row := range m.rows {
		values := map[string]string{}
		for i, c := range m.columns {
			if name, _, _ := strings.Cut(c, ":"); c != "" && row[i] != "null" {
				values[name] = row[i]
			}
		}
		all = append(all, rowText(values))
	}
	return all
}

func (h *history) create(name string) *model {
	m := &model{id: uint64(h.next()), name: name, columns: []string{"id:int*", "a:text", "b:int"}}
	if h.keyless && h.IntN(2) == 0 {
		m.columns[0] = "id:int"
	}
	h.emit(replica.Schema, m)
	return m
}

func (h *history) insert(m *model, key string) {
	row := []string{key}
	for range m.columns[1:] {
		row = append(row, []string{"null", "1", "2"}[h.IntN(3)])
	}
	copies := 1
	if !strings.HasSuffix(m.columns[0], "*") {
		copies += h.IntN(2)
	}
	for range copies {
		m.rows = append(m.rows, slices.Clone(row))
		h.change("+", m, row)
	}
}

func (h *history) changeRow(m *model) {
	if len(m.rows) == 0 || h.IntN(2) == 0 {
		h.insert(m, fmt.Sprint(h.next()))
		return
	}
	at, updates := h.IntN(len(m.rows)), h.IntN(2) == 0
	row := m.rows[at]
	m.rows = slices.Delete(m.rows, at, at+1)
	if !updates || !strings.HasSuffix(m.columns[0], "*") {
		h.change("-", m, row)
	}
	if updates {
		h.insert(m, row[0])
	}
}

func (h *history) changeColumn(m *model) {
	at := h.IntN(len(m.columns))
	name, kind, _ := strings.Cut(m.columns[at], ":")
	other := h.IntN(len(m.columns))
	switch choice := h.IntN(5); {
	case name == "" || choice == 0:
		initial := []string{"null", "7"}[h.IntN(2)]
		name = []string{"a", "b", "c"}[h.IntN(3)] // it may be that of a dropped column
		if slices.ContainsFunc(m.columns, func(c string) bool { return strings.HasPrefix(c, name+":") }) {
			name = fmt.Sprint("c", h.next())
		}
		m.columns = append(m.columns, strings.TrimSuffix(name+[]string{":int=", ":text="}[h.IntN(2)]+initial, "=null"))
		for i := range m.rows {
			m.rows[i] = append(m.rows[i], initial)
		}
	case choice == 1 && at > 0:
		m.columns[at] = ""
	case choice == 2 && m.columns[other] != "":
		otherName, otherKind, _ := strings.Cut(m.columns[other], ":")
		m.columns[at], m.columns[other] = otherName+":"+kind, name+":"+otherKind
	case choice == 3:
		m.columns[at] = strings.Replace(m.columns[at], ":int", ":bigint", 1)
	default:
		m.columns[at] = fmt.Sprint("r", h.next(), ":", kind)
	}
	h.emit(replica.Schema, m)
}

// reload begins a new copy, in which the first column may have another type, and be the key or not.
func (h *history) reload(m *model) {
	if m.shown == nil {
		m.shown = m.texts()
	}
	h.emit(replica.Reload, m)
	name, _, _ := strings.Cut(m.columns[0], ":")
	m.rows = nil
	if h.IntN(2) == 0 {
		m.columns[0] = name + []string{":int", ":text"}[h.IntN(2)]
		if !h.keyless || h.IntN(2) == 0 {
			m.columns[0] += "*"
		}
		h.emit(replica.Schema, m)
	}
}

// announceRenamed also copies the tables again if the sink renames no targets, as package pipeline does.
func (h *history) announceRenamed(tables ...*model) {
	for _, m := range tables {
		h.emit(replica.Schema, m)
	}
	if h.left == nil {
		return
	}
	for _, m := range tables {
		h.emit(replica.Reload, m)
		for _, row := range m.rows {
			h.change("+", m, row)
		}
		m.shown = nil
		h.emit(replica.SnapshotEnd, m)
	}
}

func (h *history) step() {
	at := h.IntN(len(h.tables))
	switch m, choice := h.tables[at], h.IntN(40); {
	case choice < 6:
		h.changeColumn(m)
	case choice < 7:
		m.rows = nil
		h.emit(replica.Truncate, m)
	case choice < 9:
		h.reload(m)
	case choice < 14:
		m.shown = nil
		h.emit(replica.SnapshotEnd, m)
	case choice < 15:
		if h.left != nil {
			h.left[m.name] = true
		}
		m.name = fmt.Sprint(h.prefix, h.next())
		h.announceRenamed(m)
	case choice < 16:
		other := h.tables[(at+1)%len(h.tables)]
		m.name, other.name = other.name, m.name
		h.announceRenamed(m, other)
	case choice < 17:
		h.emit(replica.Drop, m)
		h.tables[at] = h.create(m.name)
	default:
		h.changeRow(m)
	}
}

// Random follows seeded changes of rows, columns and tables with the behavior evolve. It kills the job before, within and after commits,
// and locks the tables of a Server at times. It compares the tables after each commit without a lock.
func (x Target) Random(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { x.random(t, seed) })
	}
}

func (x Target) random(t *testing.T, seed int) {
	h := &history{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), prefix: fmt.Sprintf("random%d_", seed), keyless: !x.NeedsKeys}
	if x.KeepsTables {
		h.left = map[string]bool{}
	}
	h.tables = []*model{h.create(h.prefix + "a"), h.create(h.prefix + "b")}
	j := x.Start(t, replica.Evolve)
	const checkpoints, steps = 10, 12
	locks := rand.New(rand.NewPCG(uint64(seed), 1))
	for n := range checkpoints {
		names := []string{h.tables[0].name, h.tables[1].name}
		for range steps {
			h.step()
		}
		for i := 0; n == checkpoints-1 && i < len(h.tables); i++ {
			h.tables[i].shown = nil
			h.emit(replica.SnapshotEnd, h.tables[i])
		}
		j.locked = map[string]bool{}
		for _, name := range names {
			j.locked[name] = x.Server != nil && n < checkpoints-1 && locks.IntN(3) == 0
		}
		j.Sink.Budget = -h.IntN(2)
		if h.IntN(3) == 0 { // this attempt's checkpoint never completes
			j.check(j.write(h.batches))
			must(j.prepare())
			j.Restart()
		}
		j.check(j.write(h.batches))
		j.check(j.checkpoint())
		h.batches, j.fuse = nil, 1+h.IntN(steps)
		kills := 0
		for err := j.commit(); err != nil; err = j.restart() {
			if !errors.Is(err, errKilled) {
				t.Fatal(err)
			}
			kills++ // the commit of a queue may need more requests
			j.fuse = kills/steps + 1 + h.IntN(steps)
		}
		j.fuse = 0
		if x.Server == nil && h.IntN(2) == 0 { // it has no fuse, so it is killed after a whole commit
			j.Restart()
		}
		if j.locked[names[0]] || j.locked[names[1]] {
			continue
		}
		j.CatchUp()
		j.Commit()
		for _, m := range h.tables {
			if m.shown == nil {
				x.Has(t, m.name, m.texts()...)
			} else {
				x.Has(t, m.name, m.shown...)
			}
		}
	}
	want := map[string]bool{h.tables[0].name: true, h.tables[1].name: true}
	maps.Copy(want, h.left)
	got := slices.DeleteFunc(x.Tables(t), func(name string) bool { return !strings.HasPrefix(name, h.prefix) })
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
		t.Errorf("the tables are %q, and not %v", got, want)
	}
}

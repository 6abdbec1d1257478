package matview

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

var (
	idAndName = []types.Type{types.Of(types.BigInt), types.Of(types.Varchar)}
	byName    = []rowdata.Order{{Column: 1, Desc: true}, {Column: 0}}
)

// tableRig runs the subtasks of a table of ids and names, beside a model of its rows.
type tableRig struct {
	t         *testing.T
	setup     operatortest.Setup
	serving   opspec.ServingSpec
	subtasks  []*operatortest.Harness
	snapshots []*operatortest.Snapshot
	id        flow.CheckpointID
	entries   map[string]map[string][]byte // of the last checkpoint, by state and key
	model     map[int64]string
}

func newTableRig(t *testing.T, setup operatortest.Setup, serving opspec.ServingSpec) *tableRig {
	r := &tableRig{t: t, setup: setup, serving: serving, model: map[int64]string{}}
	r.restore(1)
	return r
}

func (r *tableRig) restore(parallelism int) {
	r.subtasks = nil
	for i := range parallelism {
		s := r.setup
		s.Subtask, s.Parallelism, s.MaxParallelism, s.Restore = i, parallelism, 8, r.snapshots
		s.New = func() operators.Operator {
			return NewStore(opspec.SinkSpec{Types: idAndName, Names: []string{"id", "name"}, Upserts: []int{0}, Serving: &r.serving})
		}
		r.subtasks = append(r.subtasks, operatortest.Open(r.t, s))
	}
}

// write upserts rows, or deletes those with an empty name.
func (r *tableRig) write(rows map[int64]string) {
	batches := make([]column.Builder, len(r.subtasks))
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		key := rowdata.Form{types.Ints}.Append(nil, &column.Batch{Columns: []column.Column{{Ints: []int64{id}}}}, []int{0}, 0)
		b, op := &batches[flow.SubtaskOf(flow.KeyGroup(flow.HashBytes(key), 8), len(batches), 8)], operators.UpdateAfter
		if r.model[id] = rows[id]; rows[id] == "" {
			op = operators.Delete
			delete(r.model, id)
		}
		b.Types = idAndName
		b.Row(op, id, rows[id])
	}
	for i := range batches {
		if batches[i].Batch.N > 0 {
			operatortest.Push(r.subtasks[i], 0, batches[i].Take(), 0)
		}
	}
}

func (r *tableRig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *tableRig) checkpoint() (Stored, *LogReader) {
	entries := map[string]map[string][]byte{StoreState: {}, logState: {}, indexLayout{by: byName}.state(): {}}
	r.id, r.snapshots, r.entries = r.id+1, nil, entries
	for _, h := range r.subtasks {
		s := h.Snapshot()
		r.snapshots = append(r.snapshots, s)
		f, err := state.OpenSnapshot("snapshot", bytes.NewReader(s.Bytes()), int64(len(s.Bytes())))
		r.check(err)
		for name, into := range entries {
			r.check(f.Entries("operator", name, func(int) bool { return true }, func(_ state.Section, body []byte, _ state.Hashes) error {
				return EachStoredEntry(body, func(key, value []byte) error { into[string(key)] = value; return nil })
			}))
		}
	}
	find := func(name string, key []byte) ([]byte, error) { return entries[name][string(key)], nil }
	stored := Stored{r.id, len(r.subtasks), 8, find, func([][]byte) error { return nil }, new(NodeCache)}
	log, err := OpenLog(stored, "")
	r.check(err)
	return stored, log
}

func unpack(row string) (id int64, name string) {
	columns := make([]column.Column, 2)
	rowdata.FormOf(idAndName...).Unpack(row, columns, 0)
	return columns[0].Ints[0], columns[1].Texts[0]
}

// replay applies the changes after a position to the rows of that time, and compares them with the model.
func (r *tableRig) replay(log *LogReader, from Position, rows map[int64]string) error {
	r.t.Helper()
	rows = maps.Clone(rows)
	err := log.ReadAfter(from, func(changes string) error {
		EachChange([]byte(changes), func(op operators.Op, row string) {
			id, name := unpack(row)
			if op.Retracts() && rows[id] != name || !op.Retracts() && rows[id] != "" {
				r.t.Fatalf("%v of %d, %.20q meets %.20q", op, id, name, rows[id])
			}
			if rows[id] = name; op.Retracts() {
				delete(rows, id)
			}
		})
		return nil
	})
	if err == nil && !maps.Equal(rows, r.model) {
		r.t.Fatalf("the changes after %v give %d rows, which differ from the table's %d", from, len(rows), len(r.model))
	}
	return err
}

// checkIndex reads the names from high down to low, which is excluded, in both directions.
func (r *tableRig) checkIndex(stored Stored, high, low string) {
	r.t.Helper()
	want := slices.DeleteFunc(slices.Sorted(maps.Keys(r.model)), func(id int64) bool { return r.model[id] > high || r.model[id] <= low })
	slices.SortStableFunc(want, func(a, b int64) int { return cmp.Compare(r.model[b], r.model[a]) })
	sortKey := func(name string) []byte {
		encoder := rowdata.NewSortKeyEncoder(byName[:1], idAndName)
		return encoder.Append(nil, &column.Batch{Columns: []column.Column{{}, {Texts: []string{name}}}}, 0)
	}
	for _, reverse := range []bool{false, true} {
		index := &IndexScan{By: byName, Ranges: []IndexRange{{sortKey(high), sortKey(low)}}, Reverse: reverse, Top: math.MaxInt}
		scan, err := NewStoreScan(idAndName, StoreFilter{Index: index})
		r.check(err)
		r.check(scan.ReadIndex(stored, Budget{math.MaxInt, math.MaxInt}))
		var got []int64
		EachRow(scan.Rows, func(_ operators.Op, row string) { id, _ := unpack(row); got = append(got, id) })
		if !slices.Equal(got, want) {
			r.t.Fatalf("checkpoint %d, from %.20q to %.20q, reverse %v:\n got %v\nwant %v", r.id, high, low, reverse, got, want)
		}
		slices.Reverse(want)
	}
}

// Long names make the trees several levels deep. The table grows and shrinks, and is restored and rescaled.
func TestIndexAndLogFollowTheRows(t *testing.T) {
	for seed, setup := range []operatortest.Setup{{}, {Disk: true}, {Disk: true, Incremental: true, Memory: 200 << 10}} {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		name := func() string {
			return fmt.Sprint(random.IntN(200), strings.Repeat([]string{"\x00", "\xff", "x"}[random.IntN(3)], random.IntN(1<<random.IntN(14))))
		}
		r := newTableRig(t, setup, opspec.ServingSpec{LogBytes: 1 << 30, LogRetention: 1000})
		history := map[Position]map[int64]string{}
		for round := range 16 {
			for range random.IntN(3) {
				rows := map[int64]string{}
				for range random.IntN(900) {
					id := random.Int64N(800)
					if rows[id] = ""; round%8 < 5 {
						rows[id] = name()
					}
				}
				r.write(rows)
			}
			stored, log := r.checkpoint()
			for from, rows := range history {
				r.check(r.replay(log, from, rows))
			}
			history[log.End] = maps.Clone(r.model)
			if r.serving.Indexes != nil {
				r.checkIndex(stored, "a", "")
				r.checkIndex(stored, name(), name())
			}
			switch round {
			case 2, 7, 12:
				r.serving.Indexes = [][]rowdata.Order{byName, byName}
				r.restore(len(r.subtasks))
			case 10:
				r.serving.Indexes = nil
				r.restore(len(r.subtasks))
			case 4, 13:
				r.restore(3 - round%2)
				if _, next := r.checkpoint(); !errors.Is(r.replay(next, log.End, nil), ErrGap) {
					t.Fatal("a position has survived a rescale")
				}
				clear(history)
			}
		}
		all := maps.Clone(r.model)
		for id := range all {
			all[id] = ""
		}
		r.write(all)
		r.checkpoint()
		for _, h := range r.subtasks {
			h.Clock(1001)
		}
		r.checkpoint()
		for name, entries := range r.entries {
			if len(entries) > len(r.subtasks) {
				t.Errorf("the empty table has %d entries in %s, and needs only headers", len(entries), name)
			}
		}
	}
}

// A load bypasses the list of touched keys. Rows that it has inserted then change again before the checkpoint.
func TestLogOfALoad(t *testing.T) {
	r := newTableRig(t, operatortest.Setup{}, opspec.ServingSpec{LogBytes: 1 << 30, LogRetention: 1000})
	r.write(map[int64]string{-1: "old", -2: "old"})
	_, first := r.checkpoint()
	before := maps.Clone(r.model)
	for batch := range int64(3 * loadedKeys / 512) {
		rows := map[int64]string{}
		for id := range int64(512) {
			rows[512*batch+id] = "loaded"
		}
		r.write(rows)
		switch batch {
		case loadedKeys/512 + 1:
			r.write(map[int64]string{-1: "", 0: "changed"})
			r.write(map[int64]string{-1: "back"})
		case 2*loadedKeys/512 + 3:
			r.write(map[int64]string{-3: "", -4: "new"})
			r.write(map[int64]string{-4: "", 512 * batch: "changed"})
		}
	}
	_, second := r.checkpoint()
	r.check(r.replay(second, first.End, before))
}

func TestLogReportsEachGap(t *testing.T) {
	rename := func(r *tableRig, rows int, name string) {
		for id := range rows {
			r.write(map[int64]string{int64(id): name})
		}
	}
	for name, c := range map[string]struct {
		change func(r *tableRig)
		gap    bool
	}{
		"an idle table": {change: func(r *tableRig) { r.subtasks[0].Clock(5000) }},
		"a hot key": {change: func(r *tableRig) {
			for i := range 1000 {
				rename(r, 1, fmt.Sprint(i))
			}
		}},
		"at the retention":   {func(r *tableRig) { rename(r, 1, "c"); r.checkpoint(); r.subtasks[0].Clock(1000) }, false},
		"past the retention": {func(r *tableRig) { rename(r, 1, "c"); r.checkpoint(); r.subtasks[0].Clock(1001) }, true},
		"many keys":          {func(r *tableRig) { rename(r, 100, "c") }, true},
		"a large row":        {func(r *tableRig) { rename(r, 1, strings.Repeat("c", 5000)) }, true},
		"many checkpoints": {func(r *tableRig) {
			for i := range 50 {
				rename(r, 1, fmt.Sprint(i))
				r.checkpoint()
			}
		}, true},
	} {
		r := newTableRig(t, operatortest.Setup{}, opspec.ServingSpec{LogBytes: 4096, LogRetention: 1000})
		r.checkpoint()
		rename(r, 2, "b")
		_, first := r.checkpoint()
		rows := maps.Clone(r.model)
		c.change(r)
		_, second := r.checkpoint()
		if err := r.replay(second, first.End, rows); errors.Is(err, ErrGap) != c.gap {
			t.Errorf("%s: %v", name, err)
		}
		rows = maps.Clone(r.model)
		r.write(map[int64]string{1: "d"})
		_, third := r.checkpoint()
		r.check(r.replay(third, second.End, rows))
	}
}

// After the restore of a backup, a checkpoint with the same number may have other rows.
func TestPositionOfAnotherHistory(t *testing.T) {
	r := newTableRig(t, operatortest.Setup{}, opspec.ServingSpec{LogBytes: 4096, LogRetention: 1000})
	r.checkpoint()
	backup := r.snapshots
	r.write(map[int64]string{1: "a"})
	_, undone := r.checkpoint()
	r.id, r.snapshots = 1, backup
	r.restore(1)
	r.write(map[int64]string{1: "b"})
	if _, log := r.checkpoint(); !errors.Is(r.replay(log, undone.End, nil), ErrGap) {
		t.Error("the position is accepted")
	}
}

func FuzzParsePosition(f *testing.F) {
	f.Add("12-00ab34cd56ef7890", uint32(1), uint64(2))
	f.Fuzz(func(t *testing.T, text string, checkpoint uint32, digest uint64) {
		if p, err := ParsePosition(text); err == nil && p.String() != text {
			t.Errorf("%q is read as %v", text, p)
		}
		want := Position{flow.CheckpointID(checkpoint), digest}
		if got, err := ParsePosition(want.String()); got != want {
			t.Errorf("%v is read as %v, %v", want, got, err)
		}
	})
}

// The table takes changes and checkpoints while an index is built. Some rows get their former names back before a checkpoint.
func TestIndexIsBuiltBesideChanges(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs a large table")
	}
	const rows = 2 * stepEntries
	for _, setup := range []operatortest.Setup{{}, {Disk: true, Memory: 1 << 20}} {
		random, r := rand.New(rand.NewPCG(1, 2)), newTableRig(t, setup, opspec.ServingSpec{})
		for from := int64(0); from < rows; from += 1024 {
			some := map[int64]string{}
			for id := from; id < from+1024; id++ {
				some[id] = fmt.Sprint(id % 977)
			}
			r.write(some)
		}
		r.checkpoint()
		r.serving.Indexes = [][]rowdata.Order{byName}
		r.restore(1)
		layout, header, steps := indexLayout{byName, rowdata.FormOf(idAndName...)}, "", 0
		var stored Stored
		for ; header == "" && steps < 20; steps++ {
			changes, undo := map[int64]string{}, map[int64]string{}
			for range 500 {
				id := random.Int64N(rows + 2000)
				changes[id] = []string{"", "a", "5"}[random.IntN(3)]
				if id%2 == 0 {
					undo[id] = r.model[id]
				}
			}
			r.write(changes)
			r.subtasks[0].Clock(flow.Time(steps + 1))
			r.write(undo)
			stored, _ = r.checkpoint()
			header, _ = stored.page(layout.state(), 0, headerPage)
			if steps == 0 && setup.Disk {
				r.restore(1)
			}
		}
		if header == "" || steps < 2 {
			t.Fatalf("after %d steps, the header is %q", steps, header)
		}
		var h treeHeader
		cutInts(header, h.fields()...)
		cursors, err := (&indexRead{IndexScan: &IndexScan{}, state: layout.state(), stored: stored, roots: []int64{h.root}}).cursors(IndexRange{})
		r.check(err)
		entries, x := 0, index{indexLayout: layout}
		for c := &cursors[0]; c.entry != ""; r.check(c.advance()) {
			key := layout.keyOf(c.entry)
			if row, copies := rowOfEntry(nil, r.entries[StoreState][key]); copies != 1 || x.entryOf(key, string(row)) != c.entry {
				t.Fatalf("the index has %q for the row %q", c.entry, row)
			}
			entries++
		}
		if pages := len(r.entries[layout.state()]); entries != len(r.model) || int64(entries) != h.entries || int64(pages) > h.last+1 {
			t.Errorf("the table has %d rows, and the index %d entries in %d pages: %+v", len(r.model), entries, pages, h)
		}
	}
}

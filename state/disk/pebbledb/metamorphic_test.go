package pebbledb_test

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/state/disk/pebbledb"
	"github.com/weirstream/weir/timeservice"
)

var (
	seeds = flag.Int("seeds", 7, "how many seeds TestMetamorphic plays")
	first = flag.Int("seed", 0, "the first of them")
)

const (
	lifetime = 50 // ms
	groups   = 16
)

// model is what a key has, in plain Go.
type model struct {
	value, sum *stamped
	list       []stamped
	entries    []stamped // of the map, in the order of insertion
	row        *int64    // of a table without a time to live
	timers     []flow.Time
}

// tally counts what games have done.
type tally struct{ operations, fired, snapshots, partial, aborted, crashes, rescales, adopted, diskReads, remoteBytes int }

type stamped struct {
	k  string
	v  int64
	at flow.Time
}

// game does the same to state in memory, to state on a disk, and to models.
type game struct {
	t     *testing.T
	rng   *rand.Rand
	clock *timeservice.Manual
	ttl   bool
	event bool // the time to live is in event time, which clock stands for
	*tally
	keys   map[string]*model
	worlds []*world

	checkpoint flow.CheckpointID   // the newest
	store      *pebbledb.FakeStore // has the files of all worlds, each in a directory of its name
}

// world is the subtasks of one operator.
type world struct {
	game   *game
	name   string
	cold   func() *state.Cold // nil: all in memory
	tasks  []*task
	native bool // snapshots have runs, and each is complete in itself
	// Snapshots keep only what has changed, if incremental: since the one that was the last to be complete.
	incremental bool
	last        flow.CheckpointID
}

type task struct {
	state.Scope
	cold   *state.Cold
	b      *state.KeyedBackend[string]
	key    string
	value  state.Value[int64]
	list   state.List[int64]
	table  state.Map[string, int64]
	sum    state.Reducing[int64]
	rows   *state.Table[string, int64]
	timers *timeservice.Timers[string, struct{}]
	saved  state.TimerState[string, struct{}]
}

func (t *task) StateBackend() *state.Backend { return &t.b.Backend }
func (t *task) StateScope() *state.Scope     { return &t.Scope }

func (t *task) at(k string) *task {
	t.key = k
	t.b.At(&t.Scope, flow.HashString(k), &t.key)
	return t
}

// open makes n subtasks, from snapshots if there are some. If kept, each goes on as the one that wrote its file.
func (w *world) open(n int, all *state.Restore, kept bool) {
	w.close()
	order := w.game.rng.Perm(4) // of the declarations
	for i := range n {
		from := all
		if kept {
			from = &state.Restore{Files: all.Files, Kept: true, Own: all.Files[i], Shared: w.last}
		}
		own := flow.Range(i, n, groups)
		key, err := codec.KeyFor[string]()
		w.must(err)
		clock, withTTL := w.game.clock, state.WithTTL
		if w.game.event {
			clock, withTTL = timeservice.NewManual(0), state.WithEventTimeTTL
		}
		t := &task{b: state.NewBackend(key, own, groups, clock), rows: state.NewKeyedTable(key, codec.MustFor[int64](), own, groups)}
		if w.cold != nil {
			t.cold = w.cold()
			t.cold.ReadFrom(w.game.store.Remote(nil))
			t.cold.Wrote(w.last, w.lineage(all))
			t.b.Cool(t.cold)
			t.rows.Rows.Cool(t.cold)
		}
		t.b.AdvanceTo(w.game.clock.Now())
		t.timers = timeservice.NewTimers[string, struct{}](key.Compare, nil)
		c := timeservice.TimerCodec[string, struct{}]{Key: key.Codec, Hash: key.Hash}
		sec := state.Section{Operator: "op", Name: "timers", Kind: state.Keyed, Format: c.Fingerprint()}
		t.saved = state.TimerState[string, struct{}]{Timers: t.timers, Codec: c, Section: sec, Groups: own, MaxGroups: groups}
		state.CoolTimers(t.cold, "op", "timers", t.timers, c)
		w.must(t.saved.Restore(from))
		w.must(t.b.Restore(from, "op"))
		w.must(t.rows.Rows.Restore(from, "op", "rows"))
		var opts []state.Option
		if w.game.ttl {
			opts = append(opts, withTTL(state.TTL{Duration: lifetime * time.Millisecond}))
		}
		declarations := []func(){
			func() { t.value = state.NewValue[int64](t, "value", opts...) },
			func() { t.list = state.NewList[int64](t, "list", opts...) },
			func() { t.table = state.NewMap[string, int64](t, "map", opts...) },
			func() { t.sum = state.NewReducing(t, "sum", func(into, v *int64) { *into += *v }, opts...) },
		}
		for _, d := range order {
			declarations[d]()
		}
		w.must(t.b.Err())
		w.tasks = append(w.tasks, t)
	}
}

func (w *world) close() {
	for _, t := range w.tasks {
		if t.cold != nil {
			for r, remote := range state.WithRemote(t.cold.Readings()) {
				w.game.diskReads += int(r.DiskReads)
				w.game.remoteBytes += int(remote)
			}
			w.game.adopted += t.cold.Adopted()
			w.must(t.cold.Close())
		}
	}
	w.tasks = nil
}

func (w *world) must(err error) {
	if err != nil {
		w.game.t.Fatalf("%s: %v", w.name, err)
	}
}

func (w *world) of(k string) *task {
	return w.tasks[flow.SubtaskOf(flow.KeyGroup(flow.HashString(k), groups), len(w.tasks), groups)].at(k)
}

func (w *world) freeze() (all []*state.Snapshot) {
	for _, t := range w.tasks {
		s := &state.Snapshot{Compress: w.game.rng.IntN(2) == 0}
		if w.incremental {
			t.cold.Share(s, w.game.checkpoint, w.last)
		} else if w.native {
			t.cold.Native(s)
		}
		if t.cold != nil {
			t.cold.Replaces(s)
		}
		t.b.Snapshot(s, "op")
		t.rows.Rows.Snapshot(s, state.Section{Operator: "op", Name: "rows"})
		t.saved.Snapshot(s)
		all = append(all, s)
	}
	return all
}

func (w *world) read(all []*state.Snapshot) *state.Restore {
	r := &state.Restore{}
	for i, s := range all {
		var out bytes.Buffer
		name := fmt.Sprint(w.game.checkpoint, "-", i)
		s.Name = w.name + "/" + name
		_, _, err := s.WriteFile(&out)
		w.must(err)
		w.game.store.Put(s.Name, out.Bytes())
		if w.incremental && w.game.rng.IntN(8) > 0 { // or the next barrier comes before the subtask hears of it
			w.tasks[i].cold.Wrote(w.game.checkpoint, append([]state.SharedFile{{Name: name, Size: int64(out.Len())}}, s.Older()...))
			w.game.partial += min(len(s.Older()), 1)
		}
		f := w.uploaded(name)
		older, err := f.Older()
		w.must(err)
		var files []*state.SnapshotFile
		for _, o := range older {
			files = append(files, w.uploaded(o.Name))
		}
		f.Follow(files)
		r.Files = append(r.Files, f)
	}
	return r
}

// lineage is the files of the last complete checkpoint, which is from. Those of all other checkpoints are deleted.
func (w *world) lineage(from *state.Restore) (files []state.SharedFile) {
	if w.last == 0 {
		return nil
	}
	for i, f := range from.Files {
		name := fmt.Sprint(w.last, "-", i)
		older, err := f.Older()
		w.must(err)
		for _, f := range append(older, state.SharedFile{Name: name, Size: int64(len(w.game.store.Get(w.name + "/" + name)))}) {
			if !slices.Contains(files, f) {
				files = append(files, f)
			}
		}
	}
	w.game.store.Delete(func(name string) bool {
		name, own := strings.CutPrefix(name, w.name+"/")
		return own && !slices.ContainsFunc(files, func(f state.SharedFile) bool { return f.Name == name })
	})
	return files
}

func (w *world) uploaded(name string) *state.SnapshotFile {
	b := w.game.store.Get(w.name + "/" + name)
	f, err := state.OpenSnapshot(w.name+"/"+name, bytes.NewReader(b), int64(len(b)))
	w.must(err)
	return f
}

// show is all that a key has.
func (t *task) show() string {
	var s strings.Builder
	v, has := t.value.Lookup(t)
	sum, summed := t.sum.Get(t)
	fmt.Fprint(&s, v, has, sum, summed, slices.Collect(t.list.All(t)), t.list.Len(t), t.table.Len(t))
	for k, v := range t.table.All(t) {
		if got, ok := t.table.Get(t, k); ok && got == v {
			fmt.Fprint(&s, " ", k, "=", v)
		}
	}
	if row := t.rows.Get(flow.HashString(t.key), &t.key); row != nil {
		fmt.Fprint(&s, " row ", *row)
	}
	return s.String()
}

// expire drops what is over.
func (g *game) expire(m *model) {
	if !g.ttl {
		return
	}
	dead := func(s stamped) bool { return s.at+lifetime <= g.clock.Now() }
	for _, p := range []**stamped{&m.value, &m.sum} {
		if *p != nil && dead(**p) {
			*p = nil
		}
	}
	m.list, m.entries = slices.DeleteFunc(m.list, dead), slices.DeleteFunc(m.entries, dead)
}

func (m *model) show() string {
	var s strings.Builder
	v, sum := stamped{}, stamped{}
	if m.value != nil {
		v = *m.value
	}
	if m.sum != nil {
		sum = *m.sum
	}
	list := make([]int64, 0)
	for _, e := range m.list {
		list = append(list, e.v)
	}
	fmt.Fprint(&s, v.v, m.value != nil, sum.v, m.sum != nil, list, len(list), len(m.entries))
	for _, e := range m.entries {
		fmt.Fprint(&s, " ", e.k, "=", e.v)
	}
	if m.row != nil {
		fmt.Fprint(&s, " row ", *m.row)
	}
	return s.String()
}

func (m *model) copy() *model {
	c := &model{list: slices.Clone(m.list), entries: slices.Clone(m.entries), timers: slices.Clone(m.timers)}
	if m.value != nil {
		v := *m.value
		c.value = &v
	}
	if m.sum != nil {
		v := *m.sum
		c.sum = &v
	}
	if m.row != nil {
		v := *m.row
		c.row = &v
	}
	return c
}

func (g *game) model(k string) *model {
	m := g.keys[k]
	if m == nil {
		m = &model{}
		g.keys[k] = m
	}
	g.expire(m)
	return m
}

// operation is a change of a key's state: to the model, and to a subtask.
type operation struct {
	name  string
	model func(m *model, k string, v int64, now flow.Time)
	task  func(t *task, k string, v int64)
}

var operations = []operation{
	{"set", func(m *model, _ string, v int64, now flow.Time) { m.value = &stamped{v: v, at: now} },
		func(t *task, _ string, v int64) { t.value.Set(t, v) }},
	{"clear", func(m *model, _ string, _ int64, _ flow.Time) { m.value = nil }, func(t *task, _ string, _ int64) { t.value.Clear(t) }},
	{"append", func(m *model, _ string, v int64, now flow.Time) { m.list = append(m.list, stamped{v: v, at: now}) },
		func(t *task, _ string, v int64) { t.list.Append(t, v) }},
	{"append many", func(m *model, _ string, v int64, now flow.Time) {
		for i := range v % 40 {
			m.list = append(m.list, stamped{v: v + i, at: now})
		}
	}, func(t *task, _ string, v int64) {
		for i := range v % 40 {
			t.list.Append(t, v+i)
		}
	}},
	{"clear list", func(m *model, _ string, _ int64, _ flow.Time) { m.list = nil }, func(t *task, _ string, _ int64) { t.list.Clear(t) }},
	{"put", func(m *model, k string, v int64, now flow.Time) {
		if i := slices.IndexFunc(m.entries, func(e stamped) bool { return e.k == k }); i >= 0 {
			m.entries[i].v, m.entries[i].at = v, now
			return
		}
		m.entries = append(m.entries, stamped{k, v, now})
	}, func(t *task, k string, v int64) { t.table.Put(t, k, v) }},
	{"delete", func(m *model, k string, _ int64, _ flow.Time) {
		m.entries = slices.DeleteFunc(m.entries, func(e stamped) bool { return e.k == k })
	}, func(t *task, k string, _ int64) { t.table.Delete(t, k) }},
	{"filter map", func(m *model, _ string, v int64, _ flow.Time) {
		m.entries = slices.DeleteFunc(m.entries, func(e stamped) bool { return e.v%3 == v%3 })
	}, func(t *task, _ string, v int64) {
		for k, value := range t.table.All(t) {
			if value%3 == v%3 {
				t.table.Delete(t, k)
			}
		}
	}},
	{"fill map", func(m *model, _ string, v int64, now flow.Time) {
		for n := range v % 12 {
			k := fmt.Sprint("e", n)
			if i := slices.IndexFunc(m.entries, func(e stamped) bool { return e.k == k }); i >= 0 {
				m.entries[i].v, m.entries[i].at = v+n, now
			} else {
				m.entries = append(m.entries, stamped{k, v + n, now})
			}
		}
	}, func(t *task, _ string, v int64) {
		for n := range v % 12 {
			t.table.Put(t, fmt.Sprint("e", n), v+n)
		}
	}},
	{"clear map", func(m *model, _ string, _ int64, _ flow.Time) { m.entries = nil }, func(t *task, _ string, _ int64) { t.table.Clear(t) }},
	{"add", func(m *model, _ string, v int64, now flow.Time) {
		if m.sum != nil {
			v += m.sum.v
		}
		m.sum = &stamped{v: v, at: now}
	}, func(t *task, _ string, v int64) { t.sum.Add(t, v) }},
	{"clear sum", func(m *model, _ string, _ int64, _ flow.Time) { m.sum = nil }, func(t *task, _ string, _ int64) { t.sum.Clear(t) }},
	{"upsert", func(m *model, _ string, v int64, _ flow.Time) { m.row = &v },
		func(t *task, _ string, v int64) {
			row, _ := t.rows.Upsert(flow.HashString(t.key), &t.key)
			*row = v
		}},
	{"remove", func(m *model, _ string, _ int64, _ flow.Time) { m.row = nil },
		func(t *task, _ string, _ int64) { t.rows.Delete(flow.HashString(t.key), &t.key) }},
}

// changeTimer registers or deletes a timer of a key. Many timers have the same time.
func (g *game) changeTimer(k string) {
	m, at := g.model(k), g.clock.Now()/64*64+flow.Time(64*g.rng.IntN(4))
	had, register := slices.Contains(m.timers, at), g.rng.IntN(3) > 0
	if m.timers = slices.DeleteFunc(m.timers, func(t flow.Time) bool { return t == at }); register {
		m.timers = append(m.timers, at)
	}
	for _, w := range g.worlds {
		change := w.of(k).timers.Delete
		if register {
			change = w.of(k).timers.Register
		}
		if changed := change(at, flow.HashString(k), k, struct{}{}); changed != (had != register) {
			g.t.Fatalf("%s: timer %d of %q: it was there: %v, registered: %v, changed: %v", w.name, at, k, had, register, changed)
		}
	}
}

// advance moves time on. Each subtask must fire its timers by time and key.
func (g *game) advance(now flow.Time) {
	g.clock.Set(now)
	var want []string
	for k, m := range g.keys {
		m.timers = slices.DeleteFunc(m.timers, func(at flow.Time) bool {
			if at <= now {
				want = append(want, fmt.Sprintf("%09d %s", at, k))
			}
			return at <= now
		})
	}
	slices.Sort(want)
	g.fired += len(want)
	for _, w := range g.worlds {
		var got []string
		for _, t := range w.tasks {
			t.b.AdvanceTo(now)
			from := len(got)
			for tm, ok := t.timers.PopDue(now); ok; tm, ok = t.timers.PopDue(now) {
				got = append(got, fmt.Sprintf("%09d %s", tm.Time, tm.Key))
			}
			if !slices.IsSorted(got[from:]) {
				g.t.Fatalf("%s fires out of order: %q", w.name, got[from:])
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			g.t.Fatalf("%s fires %q, want %q", w.name, got, want)
		}
	}
}

// step changes a random key, and looks at it and at another one.
func (g *game) step(keys int) {
	k := fmt.Sprint("key ", g.rng.IntN(keys))
	g.operations += 2
	g.changeTimer(k)
	op := operations[g.rng.IntN(len(operations))]
	entry, v := fmt.Sprint("e", g.rng.IntN(6)), g.rng.Int64N(1000)
	op.model(g.model(k), entry, v, g.clock.Now())
	for _, w := range g.worlds {
		op.task(w.of(k), entry, v)
	}
	for _, look := range []string{k, fmt.Sprint("key ", g.rng.IntN(keys))} {
		want := g.model(look).show()
		for _, w := range g.worlds {
			if got := w.of(look).show(); got != want {
				g.t.Fatalf("after %q of %q %s has %q for %q, want %q", op.name, k, w.name, got, look, want)
			}
		}
	}
	for _, w := range g.worlds {
		for _, t := range w.tasks {
			if t.cold != nil {
				t.cold.MakeRoom()
			}
			if g.rng.IntN(8) == 0 {
				t.b.Sweep(g.rng.IntN(600))
			}
		}
	}
	if g.rng.IntN(4) == 0 {
		g.advance(g.clock.Now() + flow.Time(g.rng.IntN(8)))
	}
}

// rescale goes on from a snapshot, which is written when more has happened, at another parallelism. Each world reads what the other has
// written.
func (g *game) rescale(keys int) {
	g.checkpoint++
	g.snapshots++
	var frozen [][]*state.Snapshot
	for _, w := range g.worlds {
		frozen = append(frozen, w.freeze())
	}
	then := map[string]*model{}
	for k, m := range g.keys {
		then[k] = m.copy()
	}
	for range g.rng.IntN(40) {
		g.step(keys)
	}
	var written []*state.Restore
	for i, w := range g.worlds {
		written = append(written, w.read(frozen[i]))
	}
	if g.rng.IntN(4) == 0 {
		g.aborted++
		g.store.Delete(func(name string) bool { return strings.Contains(name, fmt.Sprint("/", g.checkpoint, "-")) })
		return
	}
	for i, w := range g.worlds {
		w.last = g.checkpoint
		w.lineage(written[i])
		for _, t := range w.tasks {
			if t.cold != nil && g.rng.IntN(4) > 0 { // or the message is lost
				t.cold.Completed(g.checkpoint)
			}
		}
	}
	if g.rng.IntN(2) == 0 {
		return
	}
	n, other := 1+g.rng.IntN(4), g.rng.IntN(len(g.worlds)+1)%len(g.worlds)
	kept := other == 0 && g.rng.IntN(2) > 0
	if kept {
		n = len(g.worlds[0].tasks)
	}
	g.keys = then // all since the snapshot is lost, as in a crash
	if g.crashes++; n != len(g.worlds[0].tasks) {
		g.rescales++
	}
	for i, w := range g.worlds {
		if other != 0 {
			w.last = 0
		}
		w.open(n, written[(i+other)%len(written)], kept && w.incremental)
		if g.rng.IntN(4) == 0 { // a second crash, before the downloads have ended
			w.open(n, written[(i+other)%len(written)], kept && w.incremental)
		}
	}
	if g.rng.IntN(2) == 0 { // reading all keys would bring them into memory
		return
	}
	for _, k := range slices.Sorted(maps.Keys(g.keys)) {
		want := g.model(k).show()
		for _, w := range g.worlds {
			if got := w.of(k).show(); got != want {
				g.t.Fatalf("restored by %d subtasks %s has %q for %q, want %q", n, w.name, got, k, want)
			}
		}
	}
}

func playGame(t *testing.T, engine disk.Engine, seed uint64, count *tally) {
	rng := rand.New(rand.NewPCG(seed, 7))
	g := &game{t: t, rng: rng, clock: timeservice.NewManual(1000), ttl: seed%3 > 0, event: seed%3 == 2, tally: count, keys: map[string]*model{}}
	g.store = &pebbledb.FakeStore{FailEvery: int64(seed % 4 / 3 * 7)}
	memory := []int64{0, 6_000, 12_000, 20_000, 100_000, 50_000, 1 << 24}[seed%7]
	g.worlds = []*world{{game: g, name: "heap"}}
	onPebble := func(b *state.Budget) *state.Cold { return state.NewCold(engine.NewDisk(), b) }
	for i, open := range []func(*state.Budget) *state.Cold{onPebble, disk.InMemory} {
		backend := []string{disk.Pebble, disk.Runs}[i]
		cold := func() *state.Cold {
			c := open(state.NewBudget(memory))
			c.FileCost = []int64{0, 0, 300, c.FileCost}[rng.IntN(4)] // with 0 no table is too small for runs, and no file to be built on
			return c
		}
		g.worlds = append(g.worlds, &world{game: g, name: backend + ", incremental", cold: cold, incremental: true})
		if (int(seed)+i)%2 == 1 {
			g.worlds = append(g.worlds, &world{game: g, name: backend + ", native", cold: cold, native: true})
		} else {
			g.worlds = append(g.worlds, &world{game: g, name: backend, cold: cold})
		}
	}
	for _, w := range g.worlds {
		w.open(2, nil, false)
		defer w.close()
	}
	keys := 5 + rng.IntN(200)
	rounds := 24
	if testing.Short() {
		rounds = 6
	}
	for range rounds {
		for range rng.IntN(60) {
			g.step(keys)
		}
		g.rescale(keys)
	}
}

// TestMetamorphic plays random operations, timers, expiry, snapshots, crashes and rescales on all backends and in plain Go. All must
// agree at every step. Pebble restores lazily, and with odd seeds its disk is too small. For one seed in four the store often fails.
// More seeds: go test ./state/disk/pebbledb -run Metamorphic -v -seeds 1000
func TestMetamorphic(t *testing.T) {
	engines := []disk.Engine{pebbledb.Tiny(t, vfs.NewMem(), "state"), pebbledb.TinyWithin(t, vfs.NewMem(), "state", 8<<10)}
	var n tally
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed=", *first+seed), func(t *testing.T) { playGame(t, engines[(*first+seed)%2], uint64(*first+seed), &n) })
	}
	t.Logf("%d seeds, %d operations, %d timers fired, %d checkpoints (%d aborted, %d incremental files), %d crashes (%d rescaled, %d tables adopted), %d reads from disk",
		*seeds, n.operations, n.fired, n.snapshots, n.aborted, n.partial, n.crashes, n.rescales, n.adopted, n.diskReads)
	t.Logf("%d bytes were remote at a crash", n.remoteBytes)
	if min(n.remoteBytes, n.fired, n.partial, n.aborted, n.rescales, n.adopted, n.diskReads) == 0 && *seeds > 3 {
		t.Error("something was never tried")
	}
}

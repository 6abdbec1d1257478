package exec

import (
	"cmp"
	"slices"
	"sort"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
)

// TemporalSpec describes a join of rows with the version of a table that was valid at their time: input 0 has the rows,
// input 1 the versions, each valid from its time to that of the next of its key.
type TemporalSpec struct {
	// Left and Right are the inputs. Right.TTL is for how long a key is kept after the last row of either.
	Left, Right Side
	// Outer emits rows without a version as well.
	Outer bool
	// Condition is what else must be true of a row and its version; nil for nothing.
	Condition func(*Runtime) Filter
	// Now joins with the newest version at hand as rows come, whatever the time.
	Now bool
	// Stepwise keeps the output roughly in the order of time, however far a watermark advances.
	Stepwise bool
}

// versions is what is kept of a key: rows that wait for the watermark, and versions by time.
type versions struct {
	waiting backlog[version]
	known   []version
	seen    flow.Time
	round   uint64 // of its last visit: see rounds
}

func (v *versions) empty() bool { return v.waiting.len()+len(v.known) == 0 }

type version struct {
	time flow.Time
	row  string
	gone bool
}

func byTime(a, b version) int { return cmp.Compare(a.time, b.time) }

func appendVersions(buf []byte, all []version) []byte {
	buf = appendInt(buf, int64(len(all)))
	for _, v := range all {
		gone := int64(0)
		if v.gone {
			gone = 1
		}
		buf = appendInt(appendInt(appendText(buf, v.row), int64(v.time)), gone)
	}
	return buf
}

func readVersions(d *decoder) (all []version) {
	for range d.count() {
		v := version{row: d.text()}
		v.time, v.gone = flow.Time(d.int()), d.int() != 0
		all = append(all, v)
	}
	return all
}

type temporal struct {
	spec   TemporalSpec
	in     [2]operators.Input[column.Batch]
	out    Out
	ctx    *operators.Context
	rows   [2]Form
	keys   [2]Form
	all    [2][]int
	unit   [2]int64
	table  *table[versions]
	emit   *Builder
	test   Filter
	pair   *Builder
	pass   bool
	ttl    expiry
	dues   *agenda
	rounds rounds

	// Of the current batch.
	found  distincts
	packed []byte
}

// NewTemporal returns an operator as spec says. Its result has the columns of the left, then those of the right.
func NewTemporal(spec TemporalSpec) operators.Operator {
	return &temporal{spec: spec, out: Out{Form: FormOf(append(slices.Clone(spec.Left.Types), spec.Right.Types...)...)}}
}

// Ports implements operators.Operator.
func (o *temporal) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in[0], &o.in[1]}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *temporal) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	for s, side := range []*Side{&o.spec.Left, &o.spec.Right} {
		o.rows[s], o.all[s] = FormOf(side.Types...), upTo(len(side.Types))
		o.keys[s] = pick(o.rows[s], side.Keys)
		if !o.spec.Now {
			o.unit[s] = MillisUnit(side.Types[side.Rowtime])
		}
	}
	next := o.out.Next()
	both := append(slices.Clone(o.spec.Left.Types), o.spec.Right.Types...)
	o.emit = NewBuilder(both, func(b *column.Batch) { next(b, flow.MinTime) })
	if o.spec.Condition != nil {
		o.test = o.spec.Condition(runtimeOf(ctx))
		o.pair = NewBuilder(both, func(b *column.Batch) { o.pass = len(o.test(b, rowsOf(b))) > 0 })
	}
	o.table, err = openTable(ctx, "versions", o.coding())
	if err != nil {
		return err
	}
	o.dues = newKeyAgenda(ctx)
	o.ttl.open(ctx, o.spec.Right.TTL)
	const layout = "deletes" // indexes of older releases have no timers for the deletes that these kept
	if err = o.table.openIndexes(ctx, layout, o.restored, o.dues, o.ttl.keys); err != nil {
		return err
	}
	o.ttl.arm()
	o.in[0].Record, o.in[1].Record = o.left, o.right
	return nil
}

// restored registers the timers of a key: for its waiting rows, and for each version that ends another one or the key.
func (o *temporal) restored(key string, v *versions) {
	o.ttl.restored(key, v.seen)
	for _, r := range v.waiting.all() {
		o.dues.add(r.time, key)
	}
	for i, r := range v.known {
		if i > 0 || r.gone {
			o.dues.add(r.time, key)
		}
	}
}

func (o *temporal) coding() coding[versions] {
	return coding[versions]{
		name: "temporal1:" + o.rows[0].fingerprint() + ":" + o.rows[1].fingerprint(),
		append: func(buf []byte, v *versions) []byte {
			return appendVersions(appendVersions(appendSeen(buf, v.seen), v.waiting.all()), v.known)
		},
		read: func(d *decoder, v *versions) {
			*v = versions{seen: d.seen(), waiting: backlog[version]{recent: readVersions(d)}, known: readVersions(d)}
		},
	}
}

func (o *temporal) left(b *column.Batch, _ flow.Time) {
	if o.spec.Now {
		o.joinNow(b)
		return
	}
	rows, now := rowsOf(b), o.ttl.now()
	o.found.of(o.keys[0], b, o.spec.Left.Keys, rows)
	values := o.table.all(o.found.keys, o.found.hashes)
	for i, k := range o.found.place {
		row, key, v := o.probeRow(b, rows[i]), o.found.keys[k], values[k]
		row.time = o.timeOf(0, row.row)
		o.ttl.renew(key, &v.seen, now)
		v.waiting.add(row)
		o.dues.add(row.time, key)
	}
	o.table.sweep((*versions).empty)
}

func (o *temporal) probeRow(b *column.Batch, i int32) version {
	o.packed = o.rows[0].Append(o.packed[:0], b, o.all[0], int(i))
	return version{row: string(o.packed), gone: b.Op(int(i)).Retracts()}
}

// joinNow joins rows with the current versions, in processing time.
func (o *temporal) joinNow(b *column.Batch) {
	var buf []byte
	now := o.ttl.now()
	for _, i := range rowsOf(b) {
		buf = o.keys[0].Append(buf[:0], b, o.spec.Left.Keys, int(i))
		key := view(buf)
		var v versions
		if at := o.table.find(key); at != nil && !o.keys[0].anyNull(key) {
			if v = *at; at.seen != now {
				at, _ = o.table.at(key)
				o.ttl.renew(key, &at.seen, now)
			}
		}
		o.join(o.probeRow(b, i), v.known)
	}
	o.emit.Flush()
}

func (o *temporal) timeOf(s int, row string) flow.Time {
	side := []*Side{&o.spec.Left, &o.spec.Right}[s]
	return flow.Time(FloorDiv(o.rows[s].integer(row, side.Rowtime), o.unit[s]))
}

func (o *temporal) right(b *column.Batch, _ flow.Time) {
	var buf []byte
	now := o.ttl.now()
	for _, i := range rowsOf(b) {
		op := operators.Insert
		if b.Ops != nil {
			op = b.Ops[i]
		}
		if op == operators.UpdateBefore {
			continue // the version behind it says when this one ends
		}
		buf = o.keys[1].Append(buf[:0], b, o.spec.Right.Keys, int(i))
		key := string(buf)
		buf = o.rows[1].Append(buf[:0], b, o.all[1], int(i))
		r := version{row: string(buf), gone: op == operators.Delete}
		v, _ := o.table.at(key)
		if o.ttl.renew(key, &v.seen, now); o.spec.Now {
			if v.known = []version{r}; r.gone {
				o.table.drop(key)
			}
			continue
		}
		r.time = o.timeOf(1, r.row)
		at, found := slices.BinarySearchFunc(v.known, r, byTime)
		if found {
			v.known[at] = r
		} else {
			v.known = slices.Insert(v.known, at, r)
		}
		o.dues.add(r.time, key) // old versions go then
	}
}

// join emits a row with the newest of the versions that were valid at its time.
func (o *temporal) join(row version, known []version) {
	at := len(known)
	if !o.spec.Now {
		at = sort.Search(at, func(k int) bool { return known[k].time > row.time })
	}
	matches := at > 0 && !known[at-1].gone
	if matches && o.test != nil {
		o.pass = false
		o.pair.part(0, o.rows[0], row.row)
		o.pair.part(len(o.rows[0]), o.rows[1], known[at-1].row)
		o.pair.end(operators.Insert)
		o.pair.Flush()
		matches = o.pass
	}
	if !matches && !o.spec.Outer {
		return
	}
	o.emit.part(0, o.rows[0], row.row)
	if matches {
		o.emit.part(len(o.rows[0]), o.rows[1], known[at-1].row)
	} else {
		o.emit.nulls(len(o.rows[0]), len(o.rows[1]))
	}
	if row.gone {
		o.emit.end(operators.Delete)
	} else {
		o.emit.end(operators.Insert)
	}
}

// Watermark implements operators.Operator: what has waited for it is joined.
func (o *temporal) Watermark(w flow.Watermark) bool {
	now := o.ttl.now()
	o.rounds.begin(w.Time, o.spec.Stepwise)
	done := o.table.due(o.ctx, o.dues, w.Time, (*versions).empty, func(at flow.Time, key string, v *versions) {
		if !o.rounds.first(&v.round, at) {
			return
		}
		known := v.known
		if o.keys[0].anyNull(key) {
			known = nil
		}
		ready := v.waiting.take(byTime, func(row version) bool { return row.time <= o.rounds.horizon })
		for _, row := range ready {
			o.join(row, known)
		}
		v.waiting.reuse(ready)
		old := 0 // all but the newest of those that the watermark has passed
		for old+1 < len(v.known) && v.known[old+1].time <= o.rounds.horizon {
			old++
		}
		if old < len(v.known) && v.known[old].gone && v.known[old].time <= o.rounds.horizon { // no version joins like a deleted one
			old++
		}
		if 2*old < len(v.known) { // moving the others would cost more than what goes
			clear(v.known[:old])
			v.known = v.known[old:]
		} else {
			v.known = slices.Delete(v.known, 0, old)
		}
		if !v.empty() {
			o.ttl.renew(key, &v.seen, now)
		}
	})
	o.emit.Flush()
	return done
}

// ProcessingTime implements operators.Operator.
func (o *temporal) ProcessingTime(now flow.Time) bool {
	expireKeys(&o.ttl, now, o.table, func(v *versions) flow.Time {
		if v.waiting.len() > 0 { // the watermark renews the key when it joins them
			return flow.MinTime
		}
		return v.seen
	})
	return true
}

// Finish implements operators.Operator.
func (o *temporal) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *temporal) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *temporal) Close() error { return nil }

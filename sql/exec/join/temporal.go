package join

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// temporalState is the state of one key of a temporal join.
type temporalState struct {
	waiting    rowstore.SortBuffer[version] // probe rows that wait for the watermark
	versions   []version                    // the table's versions, sorted by time
	paged      *pagedTemporal               // nil unless further rows of both kinds are in a tree
	lastAccess flow.Time
	round      uint64 // lets Watermark skip further timers of a key that it has just processed
}

func (v *temporalState) empty() bool { return v.waiting.Len()+len(v.versions) == 0 && v.paged == nil }

// version is a packed row with its event time: a version of the table, or a waiting probe row.
type version struct {
	time    flow.Time
	row     string
	deleted bool // the row is a retraction
}

func byTime(a, b version) int { return cmp.Compare(a.time, b.time) }

func appendVersions(buf []byte, all []version) []byte {
	buf = rowdata.AppendInt(buf, int64(len(all)))
	for _, v := range all {
		deleted := int64(0)
		if v.deleted {
			deleted = 1
		}
		buf = rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendText(buf, v.row), int64(v.time)), deleted)
	}
	return buf
}

func readVersions(d *rowdata.Decoder) (all []version) {
	for range d.Count() {
		v := version{row: d.Text()}
		v.time = flow.Time(d.Int())
		v.deleted = d.Int() != 0
		all = append(all, v)
	}
	return all
}

// temporalJoin implements FOR SYSTEM_TIME AS OF. Input 0 has the probe rows, and input 1 the versioned table. The
// arrays are indexed by input, and rows are stored packed, that is, encoded as strings.
//
// In event time, probe rows and versions each register a timer, and Watermark does the joining. In processing time, a
// key has only its newest version, and a probe row is joined when it arrives.
type temporalJoin struct {
	spec   opspec.TemporalSpec
	in     [2]operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	rows   [2]rowdata.Form // the physical types of all columns
	keys   [2]rowdata.Form // the physical types of the key columns
	all    [2][]int        // the indexes of all columns
	unit   [2]int64        // units of the Rowtime column per millisecond
	table  *opstate.Table[temporalState]
	emit   *rowdata.Builder
	test   opspec.Filter    // nil for no condition
	pair   *rowdata.Builder // feeds one pair to test
	passed bool             // the result of test for that pair
	ttl    opstate.TTL
	timers *opstate.Timers
	rounds opstate.VisitRounds

	pages             *overflow.Store
	maxRows, maxBytes int // of a key that is not paged

	// Scratch memory for the current batch.
	batchKeys rowdata.BatchKeys
	packed    []byte
}

// NewTemporal returns a temporal join. Its result has the columns of the left input, then those of the right.
func NewTemporal(spec opspec.TemporalSpec) operators.Operator {
	return &temporalJoin{spec: spec, out: exec.Out{Form: rowdata.FormOf(append(slices.Clone(spec.Left.Types), spec.Right.Types...)...)}}
}

// Ports implements operators.Operator.
func (o *temporalJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in[0], &o.in[1]}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *temporalJoin) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	for s, side := range []*opspec.Side{&o.spec.Left, &o.spec.Right} {
		o.rows[s], o.all[s] = rowdata.FormOf(side.Types...), rowdata.UpTo(len(side.Types))
		o.keys[s] = rowdata.Project(o.rows[s], side.Keys)
		if !o.spec.ProcessingTime {
			o.unit[s] = rowdata.MillisUnit(side.Types[side.Rowtime])
		}
	}
	next := o.out.Next()
	both := append(slices.Clone(o.spec.Left.Types), o.spec.Right.Types...)
	o.emit = rowdata.NewBuilder(both, func(b *column.Batch) { next(b, flow.MinTime) })
	if o.spec.Condition != nil {
		o.test = o.spec.Condition(opspec.NewRuntime(ctx))
		o.pair = rowdata.NewBuilder(both, func(b *column.Batch) { o.passed = len(o.test(b, rowdata.RowsOf(b))) > 0 })
	}
	o.table, err = opstate.OpenTable(ctx, "versions", o.codec())
	if err == nil {
		err = o.openPages()
	}
	if err != nil {
		return err
	}
	o.table.Prefetch, o.table.PrefetchMore = (*temporalState).prefetchLists, (*temporalState).prefetchRows
	o.timers = opstate.NewPerKeyTimers(ctx)
	o.ttl.Open(ctx, o.spec.Right.TTL)
	// Stored timers are used only if they were written with this tag, and are otherwise rebuilt by o.restored. Older
	// releases did not write it, and had no timers for deleted versions.
	const timersTag = "deletes"
	var paged []string
	restored := func(key string, v *temporalState) {
		o.restored(key, v)
		if v.paged != nil {
			paged = append(paged, strings.Clone(key))
		}
	}
	if err = o.table.RestoreTimers(ctx, timersTag, restored, o.timers, o.ttl.Timers); err != nil {
		return err
	}
	for _, key := range paged {
		o.restoredPages(key)
	}
	o.ttl.ScheduleWakeUp()
	o.in[0].Record, o.in[1].Record = o.processProbes, o.processVersions
	return nil
}

// restored registers the timers of a key: for each waiting row, and for each version that supersedes an earlier one or
// deletes the key. In a paged key, the first version may supersede one in the tree.
func (o *temporalJoin) restored(key string, v *temporalState) {
	o.ttl.Restored(key, v.lastAccess)
	for _, r := range v.waiting.All() {
		o.timers.Add(r.time, key)
	}
	for i, r := range v.versions {
		if i > 0 || r.deleted || v.paged != nil {
			o.timers.Add(r.time, key)
		}
	}
}

func (o *temporalJoin) codec() opstate.Codec[temporalState] {
	return opstate.Codec[temporalState]{
		Name: "temporal1:" + o.rows[0].Fingerprint() + ":" + o.rows[1].Fingerprint(),
		Encode: func(buf []byte, v *temporalState) []byte {
			buf = rowdata.AppendLastAccess(buf, v.lastAccess)
			if v.paged != nil {
				buf = rowdata.AppendInt(rowdata.AppendInt(append(buf, pagedMarker), v.paged.rows), v.paged.serial)
			}
			return appendVersions(appendVersions(buf, v.waiting.All()), v.versions)
		},
		Decode: func(d *rowdata.Decoder, v *temporalState) {
			*v = temporalState{lastAccess: d.LastAccess()}
			if len(d.Buf) > 0 && d.Buf[0] == pagedMarker {
				d.Buf = d.Buf[1:]
				v.paged = &pagedTemporal{rows: d.Int(), serial: d.Int(), next: flow.MinTime}
			}
			v.waiting.Recent = readVersions(d)
			v.versions = readVersions(d)
		},
	}
}

// processProbes buffers probe rows until the watermark passes them, or joins them at once in processing time.
func (o *temporalJoin) processProbes(b *column.Batch, _ flow.Time) {
	if o.spec.ProcessingTime {
		o.joinNow(b)
		return
	}
	rows, now := rowdata.RowsOf(b), o.ttl.Now()
	o.batchKeys.Find(o.keys[0], b, o.spec.Left.Keys, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	for _, v := range values {
		prefetch.Append(v.waiting.Recent)
	}
	rowdata.PrefetchTexts(b, rows)
	for i, k := range o.batchKeys.KeyOfRow {
		row, key, v := o.probeRow(b, rows[i]), o.batchKeys.Keys[k], values[k]
		row.time = o.timeOf(0, row.row)
		o.ttl.Renew(key, &v.lastAccess, now)
		v.waiting.Add(row)
		o.timers.Add(row.time, key)
		o.pageOutIfLarge(key, v, len(row.row))
	}
	o.table.RemoveEmpty((*temporalState).empty)
}

func (o *temporalJoin) probeRow(b *column.Batch, i int32) version {
	o.packed = o.rows[0].Append(o.packed[:0], b, o.all[0], int(i))
	return version{row: string(o.packed), deleted: b.Op(int(i)).Retracts()}
}

// joinNow joins rows with the current versions, in processing time.
func (o *temporalJoin) joinNow(b *column.Batch) {
	var buf []byte
	now := o.ttl.Now()
	for _, i := range rowdata.RowsOf(b) {
		buf = o.keys[0].Append(buf[:0], b, o.spec.Left.Keys, int(i))
		key := rowdata.View(buf)
		var v temporalState
		stored := o.table.Find(key)
		if stored != nil && !o.keys[0].HasNull(key) {
			v = *stored
			if stored.lastAccess != now { // renewing writes to the state, and what Find returns is read-only
				stored, _ = o.table.GetOrCreate(key)
				o.ttl.Renew(key, &stored.lastAccess, now)
			}
		}
		o.join(o.probeRow(b, i), v.versions)
	}
	o.emit.Flush()
}

func (o *temporalJoin) timeOf(s int, row string) flow.Time {
	side := []*opspec.Side{&o.spec.Left, &o.spec.Right}[s]
	return flow.Time(rowdata.FloorDiv(o.rows[s].Int(row, side.Rowtime), o.unit[s]))
}

// processVersions adds the changes of the versioned table to the state.
func (o *temporalJoin) processVersions(b *column.Batch, _ flow.Time) {
	var buf []byte
	now := o.ttl.Now()
	for _, i := range rowdata.RowsOf(b) {
		op := operators.Insert
		if b.Ops != nil {
			op = b.Ops[i]
		}
		if op == operators.UpdateBefore {
			continue // the UpdateAfter that follows ends this version
		}
		buf = o.keys[1].Append(buf[:0], b, o.spec.Right.Keys, int(i))
		key := string(buf)
		buf = o.rows[1].Append(buf[:0], b, o.all[1], int(i))
		r := version{row: string(buf), deleted: op == operators.Delete}
		v, _ := o.table.GetOrCreate(key)
		o.ttl.Renew(key, &v.lastAccess, now)
		if o.spec.ProcessingTime {
			v.versions = []version{r}
			if r.deleted {
				o.table.Remove(key)
			}
			continue
		}
		r.time = o.timeOf(1, r.row)
		at, found := slices.BinarySearchFunc(v.versions, r, byTime)
		if found {
			v.versions[at] = r
		} else {
			v.versions = slices.Insert(v.versions, at, r)
		}
		o.timers.Add(r.time, key) // to remove the versions that this one supersedes
		o.pageOutIfLarge(key, v, len(r.row))
	}
}

// join emits a probe row with the version that was valid at its time.
func (o *temporalJoin) join(row version, versions []version) {
	at := len(versions) // versions[at-1] is the valid version, if at > 0
	if !o.spec.ProcessingTime {
		at = sort.Search(at, func(k int) bool { return versions[k].time > row.time })
	}
	matches := at > 0 && !versions[at-1].deleted
	if matches && o.test != nil {
		o.passed = false
		o.pair.AddPacked(0, o.rows[0], row.row)
		o.pair.AddPacked(len(o.rows[0]), o.rows[1], versions[at-1].row)
		o.pair.EndRow(operators.Insert)
		o.pair.Flush() // evaluates the condition, and sets o.passed
		matches = o.passed
	}
	if !matches && !o.spec.Outer {
		return
	}
	o.emit.AddPacked(0, o.rows[0], row.row)
	if matches {
		o.emit.AddPacked(len(o.rows[0]), o.rows[1], versions[at-1].row)
	} else {
		o.emit.AddNulls(len(o.rows[0]), len(o.rows[1]))
	}
	if row.deleted {
		o.emit.EndRow(operators.Delete)
	} else {
		o.emit.EndRow(operators.Insert)
	}
}

// Watermark implements operators.Operator. It joins the probe rows that are due, and removes obsolete versions.
func (o *temporalJoin) Watermark(w flow.Watermark) bool {
	now := o.ttl.Now()
	// A key has a timer for each row, but one visit handles all its rows up to o.rounds.Horizon, so its other timers up
	// to that time are skipped. The horizon is the watermark. If the output must stay roughly in the order of time, the
	// horizon instead advances to the watermark in small steps, called rounds.
	o.rounds.Begin(w.Time, o.spec.EmitInTimeOrder)
	done := o.table.FireTimers(o.ctx, o.timers, w.Time, (*temporalState).empty, func(at flow.Time, key string, v *temporalState) {
		switch first := o.rounds.IsFirstVisit(&v.round, at); {
		case v.paged != nil:
			o.joinPaged(key, v, at)
		case first:
			o.joinDue(key, v)
		default:
			return
		}
		if !v.empty() {
			o.ttl.Renew(key, &v.lastAccess, now)
		}
	})
	o.emit.Flush()
	return done
}

// joinDue handles the rows of a key that is not paged, up to the horizon.
func (o *temporalJoin) joinDue(key string, v *temporalState) {
	versions := v.versions
	if o.keys[0].HasNull(key) { // a NULL key matches nothing
		versions = nil
	}
	ready := v.waiting.TakeDue(byTime, func(row version) bool { return row.time <= o.rounds.Horizon })
	for _, row := range ready {
		o.join(row, versions)
	}
	v.waiting.Reuse(ready)
	// Of the versions that the watermark has passed, only the newest can still be joined.
	obsolete := 0
	for obsolete+1 < len(v.versions) && v.versions[obsolete+1].time <= o.rounds.Horizon {
		obsolete++
	}
	// If that one is a delete, it is equivalent to no version.
	if obsolete < len(v.versions) && v.versions[obsolete].deleted && v.versions[obsolete].time <= o.rounds.Horizon {
		obsolete++
	}
	if 2*obsolete < len(v.versions) { // reslicing is cheaper than moving the majority
		clear(v.versions[:obsolete])
		v.versions = v.versions[obsolete:]
	} else {
		v.versions = slices.Delete(v.versions, 0, obsolete)
	}
}

// ProcessingTime implements operators.Operator.
func (o *temporalJoin) ProcessingTime(now flow.Time) bool {
	opstate.ExpireKeys(&o.ttl, now, o.table, func(v *temporalState) flow.Time {
		if v.waiting.Len() > 0 || v.paged != nil { // their timers renew the key, so paged versions may outlast their time to live
			return flow.MinTime
		}
		return v.lastAccess
	})
	return true
}

// Finish implements operators.Operator.
func (o *temporalJoin) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *temporalJoin) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *temporalJoin) Close() error { return nil }

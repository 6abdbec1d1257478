package batch

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// HashJoinSpec describes a join of two bounded inputs without retractions. Of the JoinSpec it uses Kind, the Types and Keys of
// both sides, NullSafe, Condition, Band and AnyOf. Without keys, Band or AnyOf it tests all pairs.
type HashJoinSpec struct {
	opspec.JoinSpec
	// BuildLeft builds the hash table on the left input, and not on the right. Any kind of join can build on either side. If
	// the build side does not fit in memory, or ends last, the operator builds on the side that turns out to be smaller.
	BuildLeft bool
	// Broadcast says that every subtask gets all rows of the build side, and any rows of the other. It needs CanBroadcast.
	Broadcast bool
	// Filters get the keys of the build side. They need NeedsMatch of the probe side.
	Filters []*RuntimeFilter
}

// BuildInput returns the build side: 0 for the left, 1 for the right.
func (s *HashJoinSpec) BuildInput() int {
	if s.BuildLeft {
		return 0
	}
	return 1
}

// CanBroadcast reports whether the build side can be broadcast: the join never emits one of its rows without a partner.
func (s *HashJoinSpec) CanBroadcast() bool { return !s.Kind.Keeps(s.BuildInput()) }

// NeedsMatch reports whether a row of an input that has no match leaves no trace in the result.
func (s *HashJoinSpec) NeedsMatch(input int) bool {
	return !s.Kind.Keeps(input) || s.Kind == opspec.Semi
}

// maxBuildRows keeps the row numbers of one hash table within 31 bits.
const maxBuildRows = 1 << 30

// hashJoin stores both inputs in logs until the build side has ended. If that fits in memory, the other side then streams past
// it. Otherwise both are partitioned at the end, recursively. A partition that cannot be split, because of a hot key, is joined
// one part of its build side at a time.
type hashJoin struct {
	operators.Stateless
	spec      HashJoinSpec
	in        [2]operators.Input[column.Batch]
	out       exec.Out
	forms     [2]rowdata.Form
	keys      [2][]int
	finds     []*indexKeys
	space     workspace
	logs      [2]*rowLog
	done      bool
	rounds    []*filterRound // of spec.Filters
	published bool
	table     *joinTable // while the probe side streams
	emit      func(b *column.Batch)
	test      opspec.Filter // nil for no condition

	// Scratch memory of hashprobe.go.
	found, links []int32
	candidates   [2][]int32
	unequal      []int32
	hits         []bool
	selected     []int32
	pairs        column.Batch
	padded       column.Batch
	nulls        column.Column
}

// joinTable is the build side of a join, or a part of it, in memory.
type joinTable struct {
	side    int
	rows    column.Batch
	indexes []*hashIndex
	marked  []bool // the rows that have a match; nil if that is of no interest
	bytes   int64
}

// NewHashJoin returns a batch operator with two inputs. Its result has the columns of the left, then those of the right; that of
// a semi or anti join only those of the left.
func NewHashJoin(spec HashJoinSpec) operators.Operator {
	j := &hashJoin{spec: spec, forms: [2]rowdata.Form{rowdata.FormOf(spec.Left.Types...), rowdata.FormOf(spec.Right.Types...)}}
	j.keys = [2][]int{spec.Left.Keys, spec.Right.Keys}
	j.out.Form = j.forms[0]
	if spec.Kind < opspec.Semi {
		j.out.Form = slices.Concat(j.forms[0], j.forms[1])
	}
	return j
}

// Ports implements operators.Operator.
func (j *hashJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&j.in[0], &j.in[1]}, []operators.OutputPort{&j.out}
}

// Open implements operators.Operator.
func (j *hashJoin) Open(ctx *operators.Context) error {
	j.space.Space, j.emit, j.finds = ctx.OpenScratch(), j.out.Emitter(), j.indexKeys()
	if j.spec.Condition != nil {
		j.test = j.spec.Condition(opspec.NewRuntime(ctx))
	}
	for _, f := range j.spec.Filters {
		parts := ctx.Parallelism
		if j.spec.Broadcast {
			parts = 1
		}
		j.rounds = append(j.rounds, f.open(ctx, parts))
	}
	width := len(j.forms[0]) + len(j.forms[1])
	j.pairs.Columns, j.padded.Columns = make([]column.Column, width), make([]column.Column, width)
	j.found, j.links = make([]int32, column.BatchRows), make([]int32, column.BatchRows)
	for s := range j.in {
		j.logs[s], j.candidates[s] = j.space.newRowLog(j.forms[s]), make([]int32, column.BatchRows)
		j.in[s].Record = func(b *column.Batch, _ flow.Time) {
			if j.table != nil {
				j.stream(b)
			} else {
				j.logs[s].add(b, rowdata.RowsOf(b))
			}
		}
	}
	return nil
}

// indexKeys lists the indexes that together find all candidates of a row. An OR has one for each branch. NOT IN has
// three: equal values, nulls on the left, and nulls on the right.
func (j *hashJoin) indexKeys() (all []*indexKeys) {
	plain := indexKeys{columns: j.keys, form: rowdata.Project(j.forms[0], j.keys[0]), nullSafe: make([]bool, len(j.keys[0])), onlyNull: [2]int{-1, -1}}
	copy(plain.nullSafe, j.spec.NullSafe)
	if band := j.spec.Band; band != nil {
		units := [2]int64{rowdata.MillisUnit(j.spec.Left.Types[band.Columns[0]]), rowdata.MillisUnit(j.spec.Right.Types[band.Columns[1]])}
		plain.ranged = &keyRange{band.Columns, func(s int, value int64) (int64, int64) { return band.Bounds(s, value, units) }}
	}
	if j.spec.AnyOf == nil || plain.ranged != nil {
		return []*indexKeys{&plain}
	}
	for _, c := range j.spec.AnyOf {
		for s, at := range c.Columns {
			if nulls := plain; c.OrNull {
				nulls.onlyNull[s] = at
				all = append(all, &nulls)
			}
		}
		branch := plain
		all = append(all, &branch)
		if c.Op != "=" {
			branch.ranged = &keyRange{c.Columns, c.Bounds}
			continue
		}
		for s, at := range c.Columns {
			branch.columns[s] = append(slices.Clone(j.keys[s]), at)
		}
		branch.form, branch.nullSafe = rowdata.Project(j.forms[0], branch.columns[0]), append(slices.Clone(plain.nullSafe), false)
	}
	return all
}

// cost is the memory of a table of some rows.
func (j *hashJoin) cost(size blockSize) int64 {
	return size.bytes + int64(size.rows)*int64(1+indexRowBytes*len(j.finds))
}

// reserve asks for the memory of a table of some rows.
func (j *hashJoin) reserve(size blockSize) bool {
	return size.rows <= maxBuildRows && j.space.Reserve(j.cost(size))
}

// EndInput implements operators.InputEnder.
func (j *hashJoin) EndInput(s int) {
	if j.done || s != j.spec.BuildInput() {
		return
	}
	build := j.logs[s]
	build.seal()
	j.publish()
	if !j.reserve(build.total) {
		return
	}
	j.table = j.load(s, build, 0, len(build.blocks), build.total)
	build.log.Free()
	j.logs[1-s].drain(j.stream)
}

// publish passes the keys of the sealed build side to the runtime filters, once.
func (j *hashJoin) publish() {
	s := j.spec.BuildInput()
	for i := 0; !j.published && i < len(j.rounds); i++ {
		j.rounds[i].publish(j.logs[s], j.keys[s][j.spec.Filters[i].Key])
	}
	j.published = true
}

// stream joins rows of the probe side with the whole build side.
func (j *hashJoin) stream(b *column.Batch) {
	j.hits = rowdata.Resize(j.hits, b.N)
	clear(j.hits)
	j.probe(j.table, b, j.hits)
	j.emitAlone(1-j.table.side, b, j.hits)
}

// load makes a table of the blocks from ≤ i < to of a log of side s. Its memory has been reserved.
func (j *hashJoin) load(s int, l *rowLog, from, to int, size blockSize) *joinTable {
	t := &joinTable{side: s, bytes: j.cost(size), rows: column.Batch{Columns: make([]column.Column, len(l.form))}}
	for k, p := range l.form {
		switch c := &t.rows.Columns[k]; p {
		case types.Ints:
			c.Ints = make([]int64, 0, size.rows)
		case types.Floats:
			c.Floats = make([]float64, 0, size.rows)
		default:
			c.Texts = make([]string, 0, size.rows)
		}
	}
	l.scan(from, to, func(b *column.Batch) {
		for k := range b.Columns {
			c, more := &t.rows.Columns[k], &b.Columns[k]
			c.Ints, c.Floats, c.Texts = append(c.Ints, more.Ints...), append(c.Floats, more.Floats...), append(c.Texts, more.Texts...)
			for r := 0; more.Nulls != nil && r < b.N; r++ {
				if more.Null(r) {
					c.SetNull(t.rows.N + r)
				}
			}
		}
		t.rows.N += b.N
	})
	for _, keys := range j.finds {
		t.indexes = append(t.indexes, newHashIndex(keys, s, &t.rows))
	}
	if j.spec.Kind.Keeps(s) {
		t.marked = make([]bool, t.rows.N)
	}
	return t
}

// unload emits the rows of a table that belong to the result alone, and returns its memory.
func (j *hashJoin) unload(t *joinTable) {
	if t.marked != nil {
		var some column.Batch
		rowRanges(t.rows.N, func(rows []int32) {
			rows = slices.DeleteFunc(rows, func(r int32) bool { return t.marked[r] != (j.spec.Kind == opspec.Semi) })
			if len(rows) > 0 {
				rowdata.CopyRows(&some, &t.rows, j.forms[t.side], rows)
				j.emitPadded(t.side, &some, nil)
			}
		})
	}
	j.space.Release(t.bytes)
}

// joinLogs joins two sealed logs and discards them. It partitions them if their smaller one does not fit in memory, but is
// clearly smaller than before, the cost of the smaller log at the previous depth.
func (j *hashJoin) joinLogs(logs [2]*rowLog, depth int, before int64) {
	s := j.spec.BuildInput()
	if j.cost(logs[1-s].total) < j.cost(logs[s].total) {
		s = 1 - s
	}
	build, cost := logs[s], j.cost(logs[s].total)
	fits := j.reserve(build.total)
	if fits || len(j.keys[s]) == 0 || len(build.blocks) <= 1 || depth > 0 && cost > before/4*3 {
		j.joinInParts(s, build, logs[1-s], fits)
		logs[0].log.Free()
		logs[1].log.Free()
		return
	}
	var parts [2]*partitions
	for s, l := range logs {
		parts[s] = j.space.newPartitions(l.form, j.keys[s], depth)
		l.drain(func(b *column.Batch) { parts[s].add(b, rowdata.RowsOf(b)) })
		parts[s].seal()
	}
	for i := range parts[0].logs {
		j.joinLogs([2]*rowLog{parts[0].logs[i], parts[1].logs[i]}, depth+1, cost)
	}
}

// joinInParts scans the probe side once for each part of the build side that fits in memory. If fits is set, the memory for
// all of it has been reserved.
func (j *hashJoin) joinInParts(s int, build, probe *rowLog, fits bool) {
	if fits || len(build.blocks) == 0 {
		j.table = j.load(s, build, 0, len(build.blocks), build.total)
		probe.scan(0, len(probe.blocks), j.stream)
		j.unload(j.table)
		j.table = nil
		return
	}
	hits := make([]bool, probe.total.rows)
	j.space.Take(int64(len(hits)))
	for from, to := 0, 0; from < len(build.blocks); from = to {
		size := build.blocks[from]
		j.space.Take(j.cost(size))
		for to = from + 1; to < len(build.blocks) && size.rows < maxBuildRows && j.reserve(build.blocks[to]); to++ {
			size = size.plus(build.blocks[to])
		}
		t, rest := j.load(s, build, from, to, size), hits
		probe.scan(0, len(probe.blocks), func(b *column.Batch) {
			j.probe(t, b, rest)
			if to == len(build.blocks) {
				j.emitAlone(1-s, b, rest)
			}
			rest = rest[b.N:]
		})
		j.unload(t)
	}
	j.space.Release(int64(len(hits)))
}

// Watermark implements operators.Operator.
func (j *hashJoin) Watermark(w flow.Watermark) bool {
	if w.Time != flow.MaxTime || j.done {
		return true
	}
	j.done = true
	if j.table != nil {
		j.unload(j.table)
	} else {
		j.logs[0].seal()
		j.logs[1].seal()
		j.publish()
		j.joinLogs(j.logs, 0, 0)
	}
	j.table, j.logs = nil, [2]*rowLog{}
	_ = j.space.Close() // nothing is read from the file any more
	return true
}

// Snapshot implements operators.Operator.
func (j *hashJoin) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	return operators.BatchSnapshot(b)
}

// Close implements operators.Operator.
func (j *hashJoin) Close() error {
	for i, r := range j.rounds { // the spec outlives the job
		j.spec.Filters[i].round.CompareAndSwap(r, nil)
	}
	return j.space.Close()
}

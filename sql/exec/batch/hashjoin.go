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

// HashJoinSpec describes a join of two bounded inputs without retractions. Of the JoinSpec it uses Kind, the Types and
// Keys of both sides, NullSafe, Condition, Band and AnyOf. Band and AnyOf are parts of the condition that an index can
// serve: planIndexes has examples. Without them and without keys, the join tests all pairs.
type HashJoinSpec struct {
	opspec.JoinSpec
	// BuildLeft builds the hash table on the left input instead of the right. Any kind of join can build on either side.
	// If the build side does not fit in memory, or ends last, the operator builds on the side that turns out to be
	// smaller.
	BuildLeft bool
	// Broadcast means that every subtask receives the whole build side, and any part of the probe side. It requires
	// CanBroadcast.
	Broadcast bool
	// Filters receive the keys of the build side, and drop probe rows upstream that cannot match. They require
	// NeedsMatch of the probe side.
	Filters []*RuntimeFilter
}

// BuildInput returns the build side: 0 for the left, 1 for the right.
func (s *HashJoinSpec) BuildInput() int {
	if s.BuildLeft {
		return 0
	}
	return 1
}

// CanBroadcast reports whether the build side can be broadcast. It cannot if the join emits build rows on their own, as
// an outer, semi or anti join does, because no subtask would know all matches of such a row.
func (s *HashJoinSpec) CanBroadcast() bool { return !s.Kind.Keeps(s.BuildInput()) }

// NeedsMatch reports whether the unmatched rows of an input have no effect on the result. That holds for an input whose
// rows are emitted only in pairs. It also holds in a semi join, which emits left rows on their own, but only matched
// ones.
func (s *HashJoinSpec) NeedsMatch(input int) bool {
	return !s.Kind.Keeps(input) || s.Kind == opspec.Semi
}

// maxBuildRows keeps the row numbers of one hash table within 31 bits.
const maxBuildRows = 1 << 30

// hashJoin stores both inputs in logs until the build side has ended. If that fits in memory, the other side then
// streams past it. Otherwise both are partitioned at the end, recursively. A partition that cannot be split, because of
// a hot key, is joined one part of its build side at a time. Arrays of two are indexed by side: 0 is left, and 1 is
// right.
type hashJoin struct {
	operators.Stateless
	spec      HashJoinSpec
	in        [2]operators.Input[column.Batch]
	out       exec.Out
	forms     [2]rowdata.Form
	keys      [2][]int
	indexDefs []*indexKeys // one for each index of a table
	space     workspace
	logs      [2]*rowLog
	done      bool             // both inputs have ended
	filters   []*filterAttempt // the shared state of each of spec.Filters
	published bool             // the filters have received the build side's keys
	table     *joinTable       // set while the probe side streams
	emit      func(b *column.Batch)
	test      opspec.Filter // nil for no condition

	// Scratch memory of hashprobe.go.
	found, links []int32       // the result of hashIndex.lookup
	candidates   [2][]int32    // the candidate pairs, as a row number of each side
	unequal      []int32       // the candidates whose keys differ
	hits         []bool        // for each probe row, whether it has a match
	selected     []int32       // the probe rows that are emitted without a partner
	pairs        column.Batch  // the columns of the candidate pairs
	padded       column.Batch  // the batch of emitPadded
	nulls        column.Column // an all-NULL column
}

// joinTable is the build side of a join, or a part of it, in memory.
type joinTable struct {
	side    int
	rows    column.Batch
	indexes []*hashIndex
	marked  []bool // for each row, whether it has a match; nil if the kind of join does not need it
	bytes   int64  // the memory reserved for it
}

// NewHashJoin returns a batch operator with two inputs. Its result has the columns of the left, then those of the right; that of
// a semi or anti join only those of the left.
func NewHashJoin(spec HashJoinSpec) operators.Operator {
	j := &hashJoin{spec: spec, forms: [2]rowdata.Form{rowdata.FormOf(spec.Left.Types...), rowdata.FormOf(spec.Right.Types...)}}
	j.keys = [2][]int{spec.Left.Keys, spec.Right.Keys}
	j.out.Form = j.forms[0]
	if spec.Kind.EmitsPairs() {
		j.out.Form = slices.Concat(j.forms[0], j.forms[1])
	}
	return j
}

// Ports implements operators.Operator.
func (j *hashJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&j.in[0], &j.in[1]}, []operators.OutputPort{&j.out}
}

// Open implements operators.Operator. Each input goes to its log, until EndInput has built the table. From then on only
// probe rows arrive, and they are joined at once.
func (j *hashJoin) Open(ctx *operators.Context) error {
	j.space.Space = ctx.OpenScratch()
	j.emit = j.out.Emitter()
	j.indexDefs = j.planIndexes()
	if j.spec.Condition != nil {
		j.test = j.spec.Condition(opspec.NewRuntime(ctx))
	}
	for _, f := range j.spec.Filters {
		parts := ctx.Parallelism // how many subtasks must contribute their keys to the filter
		if j.spec.Broadcast {
			parts = 1
		}
		j.filters = append(j.filters, f.open(ctx, parts))
	}
	width := len(j.forms[0]) + len(j.forms[1])
	j.pairs.Columns, j.padded.Columns = make([]column.Column, width), make([]column.Column, width)
	j.found, j.links = make([]int32, column.BatchRows), make([]int32, column.BatchRows)
	for s := range j.in {
		j.logs[s] = j.space.newRowLog(j.forms[s])
		j.candidates[s] = make([]int32, column.BatchRows)
		j.in[s].Record = func(b *column.Batch, _ flow.Time) {
			if j.table != nil {
				j.probeBatch(b)
			} else {
				j.logs[s].add(b, rowdata.RowsOf(b))
			}
		}
	}
	return nil
}

// planIndexes lists the indexes that together find all candidates of a row. Each index covers the join key, and may
// narrow the candidates further by a part of the condition:
//   - spec.Band is a range of time, as in l.ts BETWEEN r.ts - INTERVAL '1' MINUTE AND r.ts. It gives one index, in
//     which the rows of a key are sorted by time.
//   - spec.AnyOf lists comparisons of which at least one must hold, as in l.a = r.a OR l.b < r.b. Each gets an index.
//     An equality adds its column to the key, and an inequality sorts the rows of a key by its column.
//   - A comparison with OrNull also holds if either value is NULL, as l.a NOT IN (SELECT r.a ...) requires. It gets two
//     more indexes: one that pairs the left NULLs with all right rows of their key, and one for the reverse.
func (j *hashJoin) planIndexes() (all []*indexKeys) {
	plain := indexKeys{ // the index on the join key alone
		columns:    j.keys,
		form:       rowdata.Project(j.forms[0], j.keys[0]),
		nullSafe:   make([]bool, len(j.keys[0])),
		mustBeNull: [2]int{noColumn, noColumn},
	}
	copy(plain.nullSafe, j.spec.NullSafe)
	band := j.spec.Band
	if band != nil {
		units := [2]int64{rowdata.MillisUnit(j.spec.Left.Types[band.Columns[0]]), rowdata.MillisUnit(j.spec.Right.Types[band.Columns[1]])}
		plain.ranged = &keyRange{band.Columns, func(s int, value int64) (int64, int64) { return band.Bounds(s, value, units) }}
	}
	if j.spec.AnyOf == nil || plain.ranged != nil {
		return []*indexKeys{&plain}
	}
	for _, c := range j.spec.AnyOf {
		for s, at := range c.Columns {
			if c.OrNull {
				nullRows := plain
				nullRows.mustBeNull[s] = at
				all = append(all, &nullRows)
			}
		}
		compared := plain // the index for c, which the rest of the loop completes
		all = append(all, &compared)
		if c.Op != "=" {
			compared.ranged = &keyRange{c.Columns, c.Bounds}
			continue
		}
		for s, at := range c.Columns {
			compared.columns[s] = append(slices.Clone(j.keys[s]), at)
		}
		compared.form = rowdata.Project(j.forms[0], compared.columns[0])
		compared.nullSafe = append(slices.Clone(plain.nullSafe), false) // in the added column, NULL equals nothing
	}
	return all
}

// cost returns the memory that a table of the given rows needs: their columns, and for each row a byte in marked and an
// entry in each index.
func (j *hashJoin) cost(size blockSize) int64 {
	return size.bytes + int64(size.rows)*int64(1+indexRowBytes*len(j.indexDefs))
}

// reserve reserves the memory for a table of the given rows, and reports whether it succeeded.
func (j *hashJoin) reserve(size blockSize) bool {
	return size.rows <= maxBuildRows && j.space.Reserve(j.cost(size))
}

// EndInput implements operators.InputEnder. When the build side ends and fits in memory, the probe side starts to
// stream.
func (j *hashJoin) EndInput(s int) {
	if j.done || s != j.spec.BuildInput() {
		return
	}
	build := j.logs[s]
	build.seal()
	j.publishFilters()
	if !j.reserve(build.total) {
		return
	}
	j.table = j.buildTable(s, build, 0, len(build.blocks), build.total)
	build.log.Free()
	// Join the probe rows that arrived before the build side ended.
	j.logs[1-s].drain(j.probeBatch)
}

// publishFilters passes the keys of the sealed build side to the runtime filters, once.
func (j *hashJoin) publishFilters() {
	s := j.spec.BuildInput()
	for i := 0; !j.published && i < len(j.filters); i++ {
		j.filters[i].publish(j.logs[s], j.keys[s][j.spec.Filters[i].Key])
	}
	j.published = true
}

// probeBatch joins a batch of the probe side with the whole build side.
func (j *hashJoin) probeBatch(b *column.Batch) {
	j.hits = rowdata.Resize(j.hits, b.N)
	clear(j.hits)
	j.probe(j.table, b, j.hits)
	j.emitUnpaired(1-j.table.side, b, j.hits)
}

// buildTable builds a table from the blocks [from, to) of a log of side s. The caller has reserved its memory.
func (j *hashJoin) buildTable(s int, l *rowLog, from, to int, size blockSize) *joinTable {
	t := &joinTable{side: s, bytes: j.cost(size), rows: column.Batch{Columns: make([]column.Column, len(l.form))}}
	for k, p := range l.form {
		c := &t.rows.Columns[k]
		switch p {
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
			c.Ints = append(c.Ints, more.Ints...)
			c.Floats = append(c.Floats, more.Floats...)
			c.Texts = append(c.Texts, more.Texts...)
			for r := 0; more.Nulls != nil && r < b.N; r++ {
				if more.Null(r) {
					c.SetNull(t.rows.N + r)
				}
			}
		}
		t.rows.N += b.N
	})
	for _, keys := range j.indexDefs {
		t.indexes = append(t.indexes, newHashIndex(keys, s, &t.rows))
	}
	if j.spec.Kind.Keeps(s) {
		// Rows of this side may be emitted on their own, depending on whether they have a match.
		t.marked = make([]bool, t.rows.N)
	}
	return t
}

// finishTable emits the table's rows that are in the result without a partner, and releases its memory. Those are the
// matched rows of a semi join, and the unmatched rows of other joins.
func (j *hashJoin) finishTable(t *joinTable) {
	if t.marked != nil {
		var selected column.Batch
		rowRanges(t.rows.N, func(rows []int32) {
			wantMatched := j.spec.Kind == opspec.Semi
			rows = slices.DeleteFunc(rows, func(r int32) bool { return t.marked[r] != wantMatched })
			if len(rows) > 0 {
				rowdata.CopyRows(&selected, &t.rows, j.forms[t.side], rows)
				j.emitPadded(t.side, &selected, nil) // nil selects all rows
			}
		})
	}
	j.space.Release(t.bytes)
}

// Watermark implements operators.Operator. The final watermark completes the join. If the probe side has streamed, only
// build rows without a partner remain. Otherwise both inputs are still in their logs, and are joined now.
func (j *hashJoin) Watermark(w flow.Watermark) bool {
	if w.Time != flow.MaxTime || j.done {
		return true
	}
	j.done = true
	if j.table != nil {
		j.finishTable(j.table)
	} else {
		j.logs[0].seal()
		j.logs[1].seal()
		j.publishFilters()
		const depth, previousCost = 0, 0 // nothing has been partitioned yet
		j.joinLogs(j.logs, depth, previousCost)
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
	for i, r := range j.filters { // the spec outlives the job, and must not keep the filters' memory alive
		j.spec.Filters[i].current.CompareAndSwap(r, nil)
	}
	return j.space.Close()
}

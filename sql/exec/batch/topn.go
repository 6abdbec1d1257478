package batch

import (
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// candidateBytes is the memory of a candidate without its data, including the spare capacity of a growing slice.
	candidateBytes = 2 * int64(unsafe.Sizeof(candidate{}))
	// partitionBytes is the memory of a partition in a groupTable, without its key: its candidates, and 24 bytes of
	// slots.
	partitionBytes = int64(unsafe.Sizeof(candidates{})) + 24
	// keyColumnBytes is the memory of one column of a partition's key, without the contents of a string.
	keyColumnBytes = 16
)

// topN is Top-N and deduplication for a bounded input without retractions. A hash table holds the best rows of each
// partition. When memory runs out, they move to an external sort, and the table starts again.
//
// The result is the rows of each partition with the ranks [spec.Offset, spec.End), counted from 0. So N is spec.End.
type topN struct {
	blockingOperator
	spec  opspec.RankSpec
	form  rowdata.Form
	order rowdata.SortKeyEncoder
	all   []int // the indexes of all columns

	table          groupTable            // the accumulator of a group is its candidates
	used, reserved int64                 // bytes of the table and its candidates
	sorter         *scratch.RecordSorter // nil until memory first runs out
	arrivals       uint64                // the number of rows so far, which breaks ties

	buf  []byte
	accs []unsafe.Pointer
}

// candidate is a row that may be among the first N of its partition.
type candidate struct {
	data   string // the sort key, which ends with the row's arrival number, and then the packed row
	keyLen int
}

func (c candidate) key() string { return c.data[:c.keyLen] }

// candidates holds the candidates of one partition.
type candidates struct {
	rows []candidate
	// full is set once the first spec.End rows are sorted, so that the last of them bounds the result.
	full bool
}

// NewTopN returns a batch operator that emits the first rows of each partition at the end of its input. Of the spec it
// uses Types, Partition, By, Offset, End, Number and NewestFirst.
func NewTopN(spec opspec.RankSpec) operators.Operator {
	r := &topN{spec: spec, form: rowdata.FormOf(spec.Types...)}
	r.out.Form = rowdata.FormOf(spec.ResultTypes()...)
	return r
}

// Open implements operators.Operator.
func (r *topN) Open(ctx *operators.Context) error {
	r.order, r.all = rowdata.NewSortKeyEncoder(r.spec.By, r.spec.Types), rowdata.UpTo(len(r.form))
	r.open(ctx, func(b *column.Batch) {
		if r.spec.End > r.spec.Offset {
			rowChunks(b, func(rows []int32) { r.add(b, rows) })
		}
	}, r.emitResult)
	r.reset()
	return nil
}

// reset starts over with an empty table.
func (r *topN) reset() {
	r.space.Release(r.reserved)
	r.used, r.reserved, r.accs = 0, 0, nil
	r.table = groupTable{form: rowdata.Project(r.form, r.spec.Partition), columns: r.spec.Partition, groupType: reflect.TypeFor[candidates]()}
	r.table.keys = make([]column.Column, len(r.spec.Partition))
}

// add adds rows to their partitions' candidates. It moves the table to the sorter when memory runs out.
func (r *topN) add(b *column.Batch, rows []int32) {
	t, end := &r.table, r.spec.End
	const addGroups = true
	r.accs = t.accumulators(r.accs, t.find(b, rows, addGroups))
	for i, row := range rows {
		arrival := r.arrivals
		r.arrivals++
		if r.spec.NewestFirst { // among ties, the later row sorts first
			arrival = ^arrival
		}
		c := (*candidates)(r.accs[i])
		r.buf = binary.BigEndian.AppendUint64(r.order.Append(r.buf[:0], b, int(row)), arrival)
		if c.full && string(r.buf) > c.rows[end-1].key() { // the row sorts after the Nth best so far
			continue
		}
		keyLen := len(r.buf)
		r.buf = r.form.Append(r.buf, b, r.all, int(row))
		if c.full && end == 1 { // deduplication: replace the only candidate
			r.used += int64(len(r.buf) - len(c.rows[0].data))
			c.rows[0] = candidate{string(r.buf), keyLen}
			continue
		}
		c.rows = append(c.rows, candidate{string(r.buf), keyLen})
		r.used += int64(len(r.buf)) + candidateBytes
		if len(c.rows) == end || len(c.rows)/2 >= end { // sort on reaching N candidates, and then only at 2N
			r.prune(c)
		}
	}
	needed := r.used + int64(t.n)*(partitionBytes+keyColumnBytes*int64(len(t.form))) + t.textBytes - r.reserved
	switch {
	case needed <= 0:
	case t.n+column.BatchRows <= maxGroups && r.space.Reserve(needed):
		r.reserved += needed
	default:
		r.moveToSorter()
	}
}

// prune sorts the candidates of a partition, and drops those beyond the first spec.End.
func (r *topN) prune(c *candidates) {
	slices.SortFunc(c.rows, func(a, b candidate) int { return strings.Compare(a.key(), b.key()) })
	c.full = len(c.rows) >= r.spec.End
	if c.full {
		for _, dropped := range c.rows[r.spec.End:] {
			r.used -= int64(len(dropped.data)) + candidateBytes
		}
		c.rows = slices.Delete(c.rows, r.spec.End, len(c.rows))
	}
}

// drain empties the table. It calls visit for each partition, with the partition's best rows in order. keys has the
// keys of all partitions, and group is the row of keys that belongs to this one.
func (r *topN) drain(visit func(keys *column.Batch, group int, rows []candidate)) {
	t := r.table
	r.reset()
	keys := &column.Batch{N: t.n, Columns: t.keys}
	var accs []unsafe.Pointer
	rowRanges(t.n, func(groups []int32) {
		r.space.Check()
		accs = t.accumulators(accs, groups)
		for i, acc := range accs {
			c := (*candidates)(acc)
			r.prune(c)
			visit(keys, int(groups[i]), c.rows)
			*c = candidates{}
		}
	})
	r.used = 0
}

// moveToSorter empties the table into the sorter. A record's key is the packed partition key followed by the
// candidate's sort key, so the sorter brings the candidates of a partition together again, in order.
func (r *topN) moveToSorter() {
	if r.sorter == nil {
		r.sorter = new(scratch.NewRecordSorter(r.space.Space, noLimit))
	}
	form, all := r.table.form, rowdata.UpTo(len(r.spec.Partition))
	r.drain(func(keys *column.Batch, group int, rows []candidate) {
		r.buf = form.Append(r.buf[:0], keys, all, group)
		prefix := len(r.buf)
		for i, c := range rows {
			r.buf = append(r.buf[:prefix], c.data...)
			rows[i] = candidate{}
			r.sorter.Add(r.buf, prefix+c.keyLen)
		}
	})
}

// emitResult emits the first rows of each partition, from the table or, if memory ran out, from the sorter.
func (r *topN) emitResult() {
	out := rowdata.NewBuilder(r.spec.ResultTypes(), r.emit)
	emit := func(rank int, row string) {
		if rank < r.spec.Offset || rank >= r.spec.End {
			return
		}
		out.AddPacked(0, r.form, row)
		if r.spec.Number {
			out.AddInt(len(r.form), int64(rank+1))
		}
		out.EndRow(operators.Insert)
	}
	if r.sorter == nil {
		r.drain(func(_ *column.Batch, _ int, rows []candidate) {
			for rank, c := range rows {
				emit(rank, c.data[c.keyLen:])
			}
		})
	} else {
		r.moveToSorter()
		sorted := r.sorter.Sorted()
		r.sorter = nil
		eachPartitioned(sorted, r.table.form, func(rank int, rec scratch.Record) { emit(rank, rec.Value()) })
	}
	out.Flush()
}

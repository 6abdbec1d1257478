package multijoin

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// sign tells the two halves of a change apart. It indexes arrays.
type sign uint8

const (
	retraction sign = iota
	insertion
)

// input is the state of one input of the join.
type input struct {
	opspec.MultiJoinInput
	number int
	// rank orders the inputs for the paths. A parent precedes its children, so an index is never asked for inserted rows.
	rank   int
	port   operators.Input[column.Batch]
	format *rowFormat
	key    key      // of Keys, by which the rows are stored
	rows   *buckets // during a round, only those that it does not change
	// indexes has one for each other key on which a child is joined.
	indexes []*index
	// required are the cells in which a NULL keeps a row out of the result. Such a row is not stored.
	required key
	// sides has that of key, and then one for each index. guarded are those at which a row can wait, in the order of the joins.
	sides, guarded []*side

	pending []change // have arrived since the round began
	delta   [2]delta // the changes of the current round, by sign
	// transient has the rows that the round both inserts and retracts, if the operator rewrites them.
	transient delta
	// grace is how many more rows may miss a partner in this input without counting as dead ends, because it is still loading.
	grace int64
	// hasGrown says that a round has added rows since the subtask opened.
	hasGrown bool
	// unswept is how many key groups the current sweep for expired rows has yet to visit.
	unswept int
}

// index finds the rows of an input by another key than the one by which they are stored. It has a locator for each
// entry of the rows, in the subtask of that other key.
type index struct {
	number   int // among all indexes of the join
	columns  []int
	key      key
	locators *buckets
}

// A locator says where a row is stored. Its upper half is the hash of the bucket. Unless the input is Unique, its lower
// half is the row's entryHash, which selects the page. An index stores only the halves that are used.
type locator uint64

func (in *input) locatorOf(hash uint32, row string) locator {
	if in.Unique {
		return locator(hash) << 32
	}
	return locator(hash)<<32 | locator(entryHash(row))
}

// locatorWidth is the size of an index entry in bytes.
func (in *input) locatorWidth() int {
	if in.Unique {
		return 4
	}
	return 8
}

func (l locator) entry(room *[8]byte, width int) string {
	binary.LittleEndian.PutUint64(room[:], uint64(l))
	return rowdata.View(room[8-width:])
}

func locatorFrom(entry string) locator {
	var room [8]byte
	copy(room[8-len(entry):], entry)
	return locator(binary.LittleEndian.Uint64(room[:]))
}

// newInputs derives the row formats and the indexes of a join. It returns the indexes by their numbers too.
func newInputs(specs []opspec.MultiJoinInput) (inputs []*input, indexes []*index) {
	for i, spec := range specs {
		in := &input{MultiJoinInput: spec, number: i, rank: i}
		for up := spec.Parent; up != opspec.NoParent; up = specs[up].Parent {
			in.rank += len(specs)
		}
		keys, required := slices.Clone(spec.Keys), []int(nil)
		if spec.Parent != opspec.NoParent {
			required = slices.Clone(spec.Keys)
		}
		for _, child := range specs {
			if child.Parent != i {
				continue
			}
			if !child.Outer {
				required = append(required, child.ParentKeys...)
			}
			if !slices.Equal(child.ParentKeys, spec.Keys) && in.indexOn(child.ParentKeys) == nil {
				x := &index{number: len(indexes), columns: child.ParentKeys}
				in.indexes, indexes, keys = append(in.indexes, x), append(indexes, x), append(keys, x.columns...)
			}
		}
		in.format = newRowFormat(spec.Types, keys)
		in.key, in.required = in.format.keyOf(spec.Keys), in.format.keyOf(required)
		for _, x := range in.indexes {
			x.key = in.format.keyOf(x.columns)
		}
		inputs = append(inputs, in)
	}
	return inputs, indexes
}

// indexOn returns the index on some columns, or nil.
func (in *input) indexOn(columns []int) *index {
	for _, x := range in.indexes {
		if slices.Equal(x.columns, columns) {
			return x
		}
	}
	return nil
}

// stateName returns the name of one of the input's tables.
func (in *input) stateName(table string) string { return fmt.Sprintf("input%d.%s", in.number+1, table) }

// rowTables returns the tables that have rows of the input.
func (in *input) rowTables() []*buckets {
	all := []*buckets{in.rows}
	for _, s := range in.guarded {
		all = append(all, s.waiting)
	}
	return all
}

// open opens the tables of the input. Its rows have the format fencedRowsFormat if it is the last input.
func (in *input) open(ctx *operators.Context, isLast bool) (err error) {
	store, name := ctx.State(), in.stateName("rows")
	plain, fenced := in.rowsFormat(rowsFormat, in.Keys), in.rowsFormat(fencedRowsFormat, in.Keys)
	switch {
	case !isLast:
		in.rows, err = openBuckets(store, name, plain, 0, in.Distinct)
	case hasPlainRows(ctx, name):
		in.rows, err = convertRows(store, name, plain, fenced, in.Distinct)
	default:
		in.rows, err = openBuckets(store, name, fenced, 0, in.Distinct)
	}
	for i := 0; i < len(in.indexes) && err == nil; i++ {
		x := in.indexes[i]
		x.locators, err = openBuckets(store, in.stateName(fmt.Sprint("index", i+1)), in.indexFormat(x), in.locatorWidth(), true)
	}
	for i := 0; i < len(in.guarded) && err == nil; i++ {
		s := in.guarded[i]
		table := fmt.Sprint("waiting", slices.Index(in.sides, s))
		if s.isRejected {
			table = fmt.Sprint("rejected", s.needs[0].input.number+1)
		}
		s.waiting, err = openBuckets(store, in.stateName(table), in.rowsFormat(rowsFormat, s.columns), 0, in.Distinct)
		s.store, s.hasWaited = store, err == nil && s.waiting.table.Rows.Count() > 0
	}
	return err
}

// hasPlainRows reports whether the restored state has a table with this name in rowsFormat.
func hasPlainRows(ctx *operators.Context, name string) bool {
	return ctx.Restore != nil && slices.ContainsFunc(ctx.Restore.Files, func(f *state.SnapshotFile) bool {
		return slices.ContainsFunc(f.Sections(), func(s state.Section) bool {
			return s.Operator == ctx.UID && s.Name == name && strings.Contains(s.Format, rowsFormat+":")
		})
	})
}

// change is a row with the hash of its Keys.
type change struct {
	row   string
	hash  uint32
	sign  sign
	count int64
}

// delta has the changes of one sign in the current round, and a hash table over them.
type delta struct {
	changes []change
	// heads has for each slot the position of a change plus 1, and next has that of the next change in the same slot.
	heads, next []int32
}

func (d *delta) reset() {
	clear(d.changes)
	d.changes, d.heads = d.changes[:0], d.heads[:0]
}

// link builds the hash table. The changes of a key are chained in their order.
func (d *delta) link() {
	if len(d.changes) == 0 {
		return
	}
	d.heads, d.next = rowdata.Resize(d.heads, 1<<bits.Len(uint(2*len(d.changes)))), rowdata.Resize(d.next, len(d.changes))
	clear(d.heads)
	for i := len(d.changes) - 1; i >= 0; i-- {
		slot := &d.heads[d.slotOf(d.changes[i].hash)]
		d.next[i], *slot = *slot, int32(i+1)
	}
}

// slotOf mixes the hash, whose upper bits are alike for all keys of a subtask.
func (d *delta) slotOf(hash uint32) uint32 { return (hash ^ hash>>16) & uint32(len(d.heads)-1) }

// find returns the position plus 1 of the next change in a bucket that has the value v in k, or 0. after is the previous
// result, or 0 at first.
func (d *delta) find(in *input, hash uint32, k key, v keyValue, after int32) int32 {
	if len(d.heads) == 0 {
		return 0
	}
	at := d.heads[d.slotOf(hash)]
	if after > 0 {
		at = d.next[after-1]
	}
	for at > 0 && (d.changes[at-1].hash != hash || !in.format.matches(d.changes[at-1].row, k, v)) {
		at = d.next[at-1]
	}
	return at
}

// hasBucket reports whether some change has a hash.
func (d *delta) hasBucket(hash uint32) bool {
	if len(d.heads) == 0 {
		return false
	}
	at := d.heads[d.slotOf(hash)]
	for at > 0 && d.changes[at-1].hash != hash {
		at = d.next[at-1]
	}
	return at > 0
}

// isChanged reports whether the current round has a change of some sign for a key.
func (in *input) isChanged(s sign, hash uint32, v keyValue) bool {
	return in.delta[s].find(in, hash, in.key, v, 0) > 0
}

// hasUnchanged reports whether a key has a row that the current round does not change.
func (in *input) hasUnchanged(hash uint32, v keyValue) bool {
	head := in.rows.read(hash, 0)
	for number, entries := uint32(0), head.entries; ; {
		for entries != "" {
			var row string
			row, _, entries = in.rows.next(entries)
			if in.format.matches(row, in.key, v) {
				return true
			}
		}
		if number == head.pages {
			return false
		}
		number++
		entries = in.rows.read(hash, number).entries
	}
}

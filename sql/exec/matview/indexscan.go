package matview

import (
	"cmp"
	"errors"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// IndexScan says where an index has the rows that a query needs. It is only a hint: a scan of the table finds them too.
type IndexScan struct {
	// By are the columns of the index.
	By []rowdata.Order `json:"by"`
	// Ranges do not overlap. They are read in this order, and each from its end if Reverse is set.
	Ranges  []IndexRange `json:"ranges"`
	Reverse bool         `json:"reverse,omitempty"`
	// Top is the number of rows that are enough, or 0. If Ties is not 0, the rows that equal the last of these in so many
	// columns of the index are needed too.
	Top  int `json:"top,omitempty"`
	Ties int `json:"ties,omitempty"`
}

// IndexRange has the entries from From up to To, which is excluded. Both are prefixes of sort keys.
type IndexRange struct {
	From []byte `json:"from"`
	To   []byte `json:"to"`
}

var (
	// ErrUseScan says that the checkpoint lacks an index, or that a scan of the table is cheaper.
	ErrUseScan = errors.New("the table must be scanned")
	// ErrOverBudget says that a read needs more than its Budget.
	ErrOverBudget = errors.New("the read exceeds its budget")
	errEnough     = errors.New("the read has enough rows")
)

// Budget bounds a read by the entries that it visits, and the bytes of its result.
type Budget struct{ Entries, Bytes int }

// A lookup costs as much as scanning rowsPerLookup rows. Up to fewLookups, either way is quick.
const rowsPerLookup, fewLookups = 32, 1024

// indexRead is one call of ReadIndex.
type indexRead struct {
	*IndexScan
	layout  indexLayout
	stored  Stored
	scan    *StoreScan
	budget  Budget
	roots   []int64 // by subtask
	entries int     // in the whole index
}

// ReadIndex collects the rows by the Index of the filter. After an error, the StoreScan must be discarded.
func (s *StoreScan) ReadIndex(stored Stored, budget Budget) error {
	r := indexRead{IndexScan: s.filter.Index, layout: indexLayout{s.filter.Index.By, s.form}, stored: stored, scan: s, budget: budget}
	for i := range stored.Parallelism {
		page, err := stored.page(r.layout.state(), i, headerPage)
		if page == "" {
			return cmp.Or(err, ErrUseScan)
		}
		var h treeHeader
		cutInts(page, h.fields()...)
		r.roots, r.entries = append(r.roots, h.root), r.entries+int(h.entries)
	}
	if r.Top == 0 && s.filter.Limit == 0 {
		return r.readAll()
	}
	if err := r.readFirst(); !errors.Is(err, errEnough) {
		return err
	}
	return nil
}

// readAll lists the keys before it looks any up, so a range that is too large wastes little.
func (r *indexRead) readAll() error {
	var keys [][]byte
	size := 0
	err := r.each(func(entry string) error {
		keys, size = append(keys, r.keyOf(entry)), size+len(entry)
		if size > r.budget.Bytes {
			return ErrOverBudget
		}
		return nil
	})
	if err != nil {
		return err
	}
	SortAsStored(keys)
	for _, key := range keys {
		if err := r.add(key); err != nil {
			return err
		}
	}
	return nil
}

// SortAsStored puts packed keys into the order of a checkpoint's files. Equal keys become neighbours.
func SortAsStored(keys [][]byte) {
	slices.SortFunc(keys, func(a, b []byte) int {
		if order := cmp.Compare(flow.HashBytes(a), flow.HashBytes(b)); order != 0 {
			return order
		}
		return slices.Compare(a, b)
	})
}

// readFirst adds rows in the order of the index, and returns errEnough when no more are needed.
func (r *indexRead) readFirst() error {
	var last string // the first r.Ties columns of the previous entry
	return r.each(func(entry string) error {
		prefix := entry[:r.layout.prefixBytes(entry, r.Ties)]
		if r.scan.Done() || r.Top > 0 && r.scan.passed >= r.Top && (r.Ties == 0 || prefix != last) {
			return errEnough
		}
		last = prefix
		return r.add(r.keyOf(entry))
	})
}

func (r *indexRead) keyOf(entry string) []byte {
	return []byte(entry[r.layout.prefixBytes(entry, len(r.By)):])
}

func (r *indexRead) add(key []byte) error {
	value, err := r.stored.Find(StoreState, key)
	if value == nil {
		return cmp.Or(err, errors.New("this is a bug: an index has a row that its table lacks; drop the index, and create it again"))
	}
	r.scan.Add(key, value)
	if len(r.scan.Rows) > r.budget.Bytes {
		return ErrOverBudget
	}
	return nil
}

// each visits the entries of the ranges, merged from the trees of all subtasks.
func (r *indexRead) each(visit func(entry string) error) error {
	visited := 0
	for _, span := range r.Ranges {
		cursors, err := r.cursors(span)
		if err != nil {
			return err
		}
		visited += len(cursors) // a range costs its descents even if it is empty
		for c := r.first(cursors); c != nil && visited <= r.budget.Entries; c = r.first(cursors) {
			visited++
			if visited > max(fewLookups, r.entries/rowsPerLookup) {
				return ErrUseScan
			}
			if err := visit(c.entry); err != nil {
				return err
			}
			if err := c.advance(); err != nil {
				return err
			}
		}
		if visited > r.budget.Entries {
			return ErrOverBudget
		}
	}
	return nil
}

// cursors returns one for each subtask, at its first entry in a range.
func (r *indexRead) cursors(span IndexRange) ([]treeCursor, error) {
	all, name := make([]treeCursor, len(r.roots)), r.layout.state()
	for i, root := range r.roots {
		all[i] = treeCursor{from: string(span.From), to: string(span.To), reverse: r.Reverse, stack: [][]item{{{child: root}}}}
		all[i].page = func(id int64) (string, error) { return r.stored.page(name, i, id) }
		if err := all[i].advance(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// first returns the cursor whose entry comes next; nil if all have ended.
func (r *indexRead) first(cursors []treeCursor) (next *treeCursor) {
	for i := range cursors {
		if c := &cursors[i]; c.entry != "" && (next == nil || (c.entry < next.entry) != r.Reverse) {
			next = c
		}
	}
	return next
}

package matview

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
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

// indexRead is one pass over the ranges of an index.
type indexRead struct {
	*IndexScan
	layout  indexLayout
	stored  Stored
	state   string
	budget  Budget
	roots   []int64 // by subtask
	entries int     // in the whole index
}

func (s *StoreScan) openIndex(stored Stored, budget Budget) (*indexRead, error) {
	r := &indexRead{IndexScan: s.filter.Index, layout: indexLayout{s.filter.Index.By, s.form}, stored: stored, budget: budget}
	r.state = r.layout.state()
	for i := range stored.Parallelism {
		page, err := stored.page(r.state, i, headerPage)
		if page == "" {
			return nil, cmp.Or(err, ErrUseScan)
		}
		var h treeHeader
		cutInts(page, h.fields()...)
		r.roots, r.entries = append(r.roots, h.root), r.entries+int(h.entries)
	}
	return r, nil
}

// needsAll reports whether all entries of the index's ranges are read, whatever their rows are.
func (s *StoreScan) needsAll() bool { return s.filter.Index.Top == 0 && s.filter.Limit == 0 }

// ReadIndex collects the rows by the Index of the filter. After an error they are incomplete.
func (s *StoreScan) ReadIndex(stored Stored, budget Budget) error {
	full := func() error { return ErrOverBudget }
	if !s.needsAll() {
		return s.readUntilEnough(stored, budget, full)
	}
	keys, err := s.IndexKeys(stored, budget) // so a range that is too large wastes no lookup
	if err != nil {
		return err
	}
	return s.AddKeys(stored, keys, budget.Bytes, full)
}

// readUntilEnough looks the keys of the index up in batches. A batch ends with the first key whose row may be the last one that
// is needed, unless rows have several copies.
func (s *StoreScan) readUntilEnough(stored Stored, budget Budget, full func() error) error {
	enough := min(cmp.Or(s.filter.Index.Top, math.MaxInt), cmp.Or(s.filter.Limit, math.MaxInt))
	keys := make([][]byte, 0, min(enough, state.MaxExpected/2))
	memory := make([]byte, 0, usualKey*cap(keys))
	flush := func() error {
		batch := keys
		keys, memory = keys[:0], memory[:0]
		return s.AddKeys(stored, batch, budget.Bytes, full)
	}
	err := s.eachIndexed(stored, budget, func(key []byte) error {
		memory = append(memory, key...)
		keys = append(keys, memory[len(memory)-len(key):])
		if len(keys) == cap(keys) || s.passed+len(keys) >= enough || len(memory) > budget.Bytes {
			return flush()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return flush()
}

// usualKey is the size of a packed integer, in bytes.
const usualKey = 9

// AddKeys is Add for keys from an index. It calls full whenever Rows has more than limit bytes.
func (s *StoreScan) AddKeys(stored Stored, keys [][]byte, limit int, full func() error) error {
	for some := range slices.Chunk(keys, state.MaxExpected) {
		s.Rows = slices.Grow(s.Rows, min(len(some)*len(s.form)*usualKey, limit))
		err := stored.Expect(some)
		for i := 0; i < len(some) && err == nil; i++ {
			if err = s.addIndexed(stored, some[i]); err == nil && len(s.Rows) > limit {
				err = full()
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// IndexKeys lists the keys that ReadIndex needs. It leaves s without rows.
func (s *StoreScan) IndexKeys(stored Stored, budget Budget) (keys [][]byte, _ error) {
	const keySize = 24 // of the slice
	size := 0
	s.passed = 0
	err := s.eachIndexed(stored, budget, func(key []byte) error {
		if !s.needsAll() { // only the rows tell when there are enough
			s.Rows = s.Rows[:0]
			if err := s.addIndexed(stored, key); err != nil || len(s.Rows) == 0 {
				return err
			}
		}
		keys, size = append(keys, slices.Clone(key)), size+len(key)+keySize
		if size > budget.Bytes {
			return ErrOverBudget
		}
		return nil
	})
	s.Rows, s.passed = s.Rows[:0], 0
	if err != nil {
		return nil, err
	}
	if s.filter.Limit == 0 { // with a limit, the copies of a later row could displace an earlier one
		SortAsStored(keys)
	}
	return keys, nil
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

// eachIndexed visits keys in the order of the index, until visit has added enough rows to s. A key is valid during the call.
func (s *StoreScan) eachIndexed(stored Stored, budget Budget, visit func(key []byte) error) error {
	r, err := s.openIndex(stored, budget)
	if err != nil {
		return err
	}
	var key []byte
	var last string // the first r.Ties columns of the previous entry
	err = r.each(func(entry string) error {
		prefix := entry[:r.layout.prefixBytes(entry, r.Ties)]
		if s.Done() || r.Top > 0 && s.passed >= r.Top && (r.Ties == 0 || prefix != last) {
			return errEnough
		}
		last, key = prefix, append(key[:0], r.layout.keyOf(entry)...)
		return visit(key)
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// addIndexed is Add for a key from an index.
func (s *StoreScan) addIndexed(stored Stored, key []byte) error {
	value, err := stored.Find(StoreState, key)
	if value == nil {
		return cmp.Or(err, errors.New("this is a bug: an index has a row that its table lacks; drop the index, and create it again"))
	}
	s.Add(key, value)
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
	all := make([]treeCursor, len(r.roots))
	for i, root := range r.roots {
		all[i] = treeCursor{from: string(span.From), to: string(span.To), reverse: r.Reverse, stack: [][]item{{{child: root}}}}
		all[i].node = func(id int64) ([]item, error) { return r.stored.node(nodeID{r.state, i, id}) }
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

package matview

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// This file reads the state of a materialized table from a checkpoint. It deals with two encodings:
//
//   - An entry is a key and a value of the keyed state StoreState. A section is the entries that a snapshot has
//     together.
//   - "Stored rows" are what readers exchange: a sequence of packed rows, each preceded by its length and followed by
//     the number of its copies.
//
// StoreScan filters entries into stored rows, and StoredRows decodes those into batches.

// StoreBuckets is the number of ranges into which the hashes of a table's keys are divided. The state of a mirror
// depends on it.
const StoreBuckets = 1 << 14

// StoreFilter selects the rows and columns of a scan. The zero value selects all rows and columns.
type StoreFilter struct {
	// Tests must all hold for a row.
	Tests []StoreTest `json:"tests,omitempty"`
	// Unused columns are sent as null.
	Unused []int `json:"unused,omitempty"`
	// Limit is the number of rows after which the scan may stop; 0 for no limit.
	Limit int `json:"limit,omitempty"`
	// Buckets selects the keys of a range of buckets. The zero value selects all.
	Buckets flow.KeyGroupRange `json:"buckets,omitzero"`
	// Index may be nil.
	Index *IndexScan `json:"index,omitempty"`
	// Blocks says that the reader takes column blocks too, as StoredRows does. Another process does not learn of it.
	Blocks bool `json:"-"`
}

// StoreTest compares a column with Int or with Text, depending on its physical type. Op is =, <>, <, <=, > or >=.
type StoreTest struct {
	Column int    `json:"column"`
	Op     string `json:"op"`
	Int    int64  `json:"int,omitempty"`
	Text   []byte `json:"text,omitempty"`
}

// holds evaluates the test for a packed row. No test holds for null.
func (t *StoreTest) holds(form rowdata.Form, row string) bool {
	if form.IsNull(row, t.Column) {
		return false
	}
	var order int
	if cell := row[form.Offset(row, t.Column):]; form[t.Column] == types.Ints {
		order = cmp.Compare(int64(rowdata.LoadUint64(cell)), t.Int)
	} else {
		size, w := rowdata.Uvarint(cell)
		order = strings.Compare(cell[w:w+size], rowdata.View(t.Text))
	}
	// order is -1, 0 or 1, which selects <, = or >. Op contains the character of each outcome that it accepts.
	return strings.IndexByte(t.Op, "<=>"[order+1]) >= 0
}

// packCells builds a packed row from the cells of the given columns. An empty cell is null. It reuses the memory of
// buf.
func packCells(buf []byte, cells []string, columns []int) []byte {
	buf = append(buf[:0], make([]byte, (len(columns)+7)/8)...) // the null bits
	for k, c := range columns {
		buf = append(buf, cells[c]...)
		if cells[c] == "" {
			buf[k>>3] |= 1 << (k & 7)
		}
	}
	return buf
}

// StoreScan collects the stored rows that pass a filter.
type StoreScan struct {
	// Rows are the stored rows that have passed so far. The caller may take them.
	Rows []byte

	filter StoreFilter
	form   rowdata.Form
	pruner pruner
	block  *blockWriter // nil unless UseBlocks was called
	passed int          // the number of rows that have passed, with their copies
}

// NewStoreScan returns a scan of a table with columns of these types, or an error if the filter does not fit it.
func NewStoreScan(ts []types.Type, f StoreFilter) (*StoreScan, error) {
	s := &StoreScan{filter: f, form: rowdata.FormOf(ts...)}
	missing := func(c int) bool { return c < 0 || c >= len(ts) }
	invalid := func(t StoreTest) bool {
		return missing(t.Column) || s.form[t.Column] == types.Floats || !slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, t.Op)
	}
	if slices.ContainsFunc(f.Unused, missing) || slices.ContainsFunc(f.Tests, invalid) {
		return nil, errors.New("it has a column that the table lacks, or a comparison that is not supported")
	}
	if x := f.Index; x != nil &&
		(x.Ties < 0 || x.Ties > len(x.By) || slices.ContainsFunc(x.By, func(o rowdata.Order) bool { return missing(o.Column) })) {
		return nil, errors.New("its index does not fit the table")
	}
	if f.Unused != nil {
		s.pruner = newPruner(s.form, f.Unused)
	}
	return s, nil
}

// UseBlocks makes the scan collect column blocks. Rows then lacks the last rows until Finish is called.
func (s *StoreScan) UseBlocks() { s.block = newBlockWriter(s.form, s.filter.Unused) }

// Finish completes Rows.
func (s *StoreScan) Finish() {
	if s.block != nil {
		s.Rows = s.block.flush(s.Rows)
	}
}

// Done reports whether the limit is reached.
func (s *StoreScan) Done() bool { return s.filter.Limit > 0 && s.passed >= s.filter.Limit }

// Needs reports whether a key group may have further rows for the scan. groups is the number of key groups.
func (s *StoreScan) Needs(group, groups int) bool {
	b := s.filter.Buckets
	allBuckets := b.To == 0
	// Key groups and buckets divide the same range of hashes. This compares the fractions group/groups and
	// bucket/StoreBuckets without dividing.
	overlaps := group*StoreBuckets < b.To*groups && b.From*groups < (group+1)*StoreBuckets
	return !s.Done() && (allBuckets || overlaps)
}

// Add appends the row of an entry of StoreState to Rows, if it passes the filter.
func (s *StoreScan) Add(key, value []byte) {
	f := &s.filter
	if s.Done() || f.Buckets.To > 0 && !f.Buckets.Contains(flow.KeyGroup(flow.HashBytes(key), StoreBuckets)) {
		return
	}
	row, copies := rowOfEntry(key, value)
	if copies == 0 {
		return
	}
	for i := range f.Tests {
		if t := &f.Tests[i]; !t.holds(s.form, rowdata.View(row)) {
			return
		}
	}
	switch {
	case s.block != nil && copies == 1:
		if s.block.add(row) {
			s.Finish()
		}
	case f.Unused != nil:
		s.Rows = s.pruner.append(s.Rows, row, copies)
	default:
		s.Rows = appendStoredRow(s.Rows, row, copies)
	}
	s.passed += int(copies)
}

// rowOfEntry returns the row of an entry, and its number of copies. The value starts with a packed row and an integer,
// whose sign tells which operator wrote it:
//
//   - The table's sink writes the number of copies. In a table without a primary key, it leaves the row empty, because
//     the key is the row.
//   - A GROUP BY that stores its own results writes minus the size of the accumulators that follow. The group has one
//     row, or none if the row is empty because a filter has dropped it.
func rowOfEntry(key, value []byte) (row []byte, copies int64) {
	row, copies, _ = cutStoredRow(value)
	switch {
	case copies < 0:
		copies = int64(min(len(row), 1))
	case len(row) == 0:
		row = key
	}
	return row, copies
}

// cutStoredRow reads what appendStoredRow has written. It returns no copies and no rest if that is damaged.
func cutStoredRow(buf []byte) (row []byte, copies int64, rest []byte) {
	if len(buf) > 0 && buf[0]&0x81 == 0 { // most sizes take one byte
		if end := 1 + int(buf[0]>>1); end < len(buf) && buf[end] == oneCopy {
			return buf[1:end], 1, buf[end+1:]
		}
	}
	d := rowdata.Decoder{Buf: buf}
	row, copies = d.Bytes(), d.Int()
	if d.Damaged {
		return nil, 0, nil
	}
	return row, copies, d.Buf
}

// oneCopy is 1 as rowdata.AppendInt writes it.
const oneCopy = 2

func appendStoredRow(buf, row []byte, copies int64) []byte {
	return rowdata.AppendInt(append(rowdata.AppendInt(buf, int64(len(row))), row...), copies)
}

// AppendStoredEntry appends an entry of StoreState to stored rows.
func AppendStoredEntry(rows, key, value []byte) []byte {
	row, copies := rowOfEntry(key, value)
	if copies == 0 {
		return rows
	}
	return appendStoredRow(rows, row, copies)
}

// AppendStoredKey appends a packed key, which has that hash, in the form by which a state.RunFinder looks up one entry in the files of a
// checkpoint.
func AppendStoredKey(buf []byte, hash uint64, key []byte) []byte {
	return append(binary.AppendUvarint(state.AppendStoredKey(buf, hash, nil), uint64(len(key))), key...)
}

// EachStoredEntry visits the entries in a section of StoreState. A section is the number of entries in four bytes, and
// then each length-prefixed key with its value. A value has no length, so it is parsed to find its end.
func EachStoredEntry(section []byte, visit func(key, value []byte) error) error {
	if len(section) < 4 {
		return state.ErrDamaged
	}
	d := rowdata.Decoder{Buf: section[4:]}
	for range binary.LittleEndian.Uint32(section) {
		size, w := binary.Uvarint(d.Buf)
		if w <= 0 || size > uint64(len(d.Buf)-w) {
			return state.ErrDamaged
		}
		key, rest := d.Buf[w:][:size], d.Buf[w:][size:]
		d.Buf = rest
		d.Bytes() // skips the row
		copies := d.Int()
		if d.Damaged || copies < -int64(len(d.Buf)) {
			return state.ErrDamaged
		}
		d.Buf = d.Buf[max(-copies, 0):] // a negative count is the size of the accumulators that follow
		if err := visit(key, rest[:len(rest)-len(d.Buf)]); err != nil {
			return err
		}
	}
	return nil
}

// StoredKeys finds the keys of stored rows.
type StoredKeys struct {
	form  rowdata.Form
	key   []int
	cells []string
	buf   []byte
}

// NewStoredKeys returns a StoredKeys for a table with these types and this key. If key is nil, the whole row is the
// key.
func NewStoredKeys(ts []types.Type, key []int) *StoredKeys {
	if key == nil {
		key = rowdata.UpTo(len(ts))
	}
	return &StoredKeys{form: rowdata.FormOf(ts...), key: key}
}

// Each calls visit with the packed key and the encoding of each stored row. key is valid during the call.
func (k *StoredKeys) Each(rows []byte, visit func(key, encoded []byte)) {
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0; rows = d.Buf {
		k.cells = k.form.Cells(k.cells[:0], rowdata.View(d.Bytes()))
		d.Int() // skips the number of copies
		k.buf = packCells(k.buf, k.cells, k.key)
		visit(k.buf, rows[:len(rows)-len(d.Buf)])
	}
}

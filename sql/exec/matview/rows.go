package matview

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// This file reads the state of a materialized table. Readers exchange "stored rows": packed rows, each with the number
// of its copies.

// StoreBuckets is the number of ranges into which the hashes of a table's keys are cut. NewMirror has it in its state.
const StoreBuckets = 1 << 14

// StoreFilter says what a scan needs. The zero value needs everything.
type StoreFilter struct {
	Tests []StoreTest `json:"tests,omitempty"`
	// Unused columns are sent as null.
	Unused []int `json:"unused,omitempty"`
	// Limit is how many rows are enough; 0 for all.
	Limit int `json:"limit,omitempty"`
	// Buckets limits the keys, unless it is zero.
	Buckets flow.KeyGroupRange `json:"buckets,omitzero"`
}

// StoreTest compares a column with Int or with Text, as its physical form says. Op is =, <>, <, <=, > or >=.
type StoreTest struct {
	Column int    `json:"column"`
	Op     string `json:"op"`
	Int    int64  `json:"int,omitempty"`
	Text   []byte `json:"text,omitempty"`
}

func (t *StoreTest) holds(p types.Physical, cell string) bool {
	if cell == "" {
		return false
	}
	var order int
	if p == types.Ints {
		order = cmp.Compare(int64(rowdata.LoadUint64(cell)), t.Int)
	} else {
		_, w := rowdata.Uvarint(cell)
		order = strings.Compare(cell[w:], string(t.Text))
	}
	return strings.IndexByte(t.Op, "<=>"[order+1]) >= 0
}

// packCells is the reverse of cells, for some of the columns. It reuses buf.
func packCells(buf []byte, cells []string, columns []int) []byte {
	buf = append(buf[:0], make([]byte, (len(columns)+7)/8)...)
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
	// Rows are those so far. The caller may take them.
	Rows []byte

	filter StoreFilter
	form   rowdata.Form
	all    []int
	passed int
	cells  []string
	buf    []byte
}

// NewStoreScan checks a filter for a table with columns of these types.
func NewStoreScan(ts []types.Type, f StoreFilter) (*StoreScan, error) {
	s := &StoreScan{filter: f, form: rowdata.FormOf(ts...), all: rowdata.UpTo(len(ts))}
	missing := func(c int) bool { return c < 0 || c >= len(ts) }
	invalid := func(t StoreTest) bool {
		return missing(t.Column) || s.form[t.Column] == types.Floats || !slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, t.Op)
	}
	if slices.ContainsFunc(f.Unused, missing) || slices.ContainsFunc(f.Tests, invalid) {
		return nil, errors.New("it has a column that the table lacks, or a comparison that is not supported")
	}
	return s, nil
}

// Done reports whether the limit is reached.
func (s *StoreScan) Done() bool { return s.filter.Limit > 0 && s.passed >= s.filter.Limit }

// Needs reports whether a key group, of groups in all, may have further rows for the scan.
func (s *StoreScan) Needs(group, groups int) bool {
	b := s.filter.Buckets
	return !s.Done() && (b.To == 0 || group*StoreBuckets < b.To*groups && b.From*groups < (group+1)*StoreBuckets)
}

// Add takes an entry of StoreState.
func (s *StoreScan) Add(key, value []byte) {
	f := &s.filter
	if s.Done() || f.Buckets.To > 0 && !f.Buckets.Contains(flow.KeyGroup(flow.HashBytes(key), StoreBuckets)) {
		return
	}
	row, copies := rowOfEntry(key, value)
	if copies == 0 {
		return
	}
	if f.Tests != nil || f.Unused != nil {
		s.cells = s.form.Cells(s.cells[:0], string(row))
		for i := range f.Tests {
			if t := &f.Tests[i]; !t.holds(s.form[t.Column], s.cells[t.Column]) {
				return
			}
		}
		for _, c := range f.Unused {
			s.cells[c] = ""
		}
		s.buf = packCells(s.buf, s.cells, s.all)
		row = s.buf
	}
	s.Rows, s.passed = appendStoredRow(s.Rows, row, copies), s.passed+int(copies)
}

// rowOfEntry decodes a value of StoreState: a row and an integer. A positive integer counts copies, and an empty row then stands for
// the key. A negative one is minus the length of the accumulators that follow, and an empty row then means that the key has none.
func rowOfEntry(key, value []byte) (row []byte, copies int64) {
	d := rowdata.Decoder{Buf: value}
	row, copies = d.Bytes(), d.Int()
	switch {
	case copies < 0:
		copies = int64(min(len(row), 1))
	case len(row) == 0:
		row = key
	}
	return row, copies
}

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

// StoredKey is a packed key as a state.RunFinder takes it.
func StoredKey(key []byte) []byte {
	return state.AppendStoredKey(nil, flow.HashBytes(key), append(binary.AppendUvarint(nil, uint64(len(key))), key...))
}

// EachStoredEntry visits the entries in a section of StoreState.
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
		d.Bytes()
		copies := d.Int()
		if d.Damaged || copies < -int64(len(d.Buf)) {
			return state.ErrDamaged
		}
		d.Buf = d.Buf[max(-copies, 0):]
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

// NewStoredKeys is for a table with these types and this key. Without one, the key is the whole row.
func NewStoredKeys(ts []types.Type, key []int) *StoredKeys {
	if key == nil {
		key = rowdata.UpTo(len(ts))
	}
	return &StoredKeys{form: rowdata.FormOf(ts...), key: key}
}

// Each visits stored rows one by one. key is valid during the call.
func (k *StoredKeys) Each(rows []byte, visit func(key, one []byte)) {
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0; rows = d.Buf {
		k.cells = k.form.Cells(k.cells[:0], d.Text())
		d.Int()
		k.buf = packCells(k.buf, k.cells, k.key)
		visit(k.buf, rows[:len(rows)-len(d.Buf)])
	}
}

// StoredRows reads stored rows as batches.
type StoredRows struct {
	form rowdata.Form
	d    rowdata.Decoder
	next storedRow
}

// NewStoredRows reads rows of these types.
func NewStoredRows(ts []types.Type, rows []byte) *StoredRows {
	return &StoredRows{form: rowdata.FormOf(ts...), d: rowdata.Decoder{Buf: rows}}
}

// Next returns a new batch with all columns. It is empty after the last row.
func (r *StoredRows) Next() (b column.Batch, err error) {
	defer func() {
		if p := recover(); p != nil { // packed rows are read without checks
			err = fmt.Errorf("%w: %v", state.ErrDamaged, p)
		}
	}()
	b.Columns = make([]column.Column, len(r.form))
	for b.N < column.BatchRows && (r.next.copies > 0 || len(r.d.Buf) > 0) {
		if r.next.copies <= 0 {
			r.next = storedRow{r.d.Text(), r.d.Int()}
			continue
		}
		r.form.Unpack(r.next.row, b.Columns, b.N)
		b.N, r.next.copies = b.N+1, r.next.copies-1
	}
	_, err = r.d.Rest()
	return b, err
}

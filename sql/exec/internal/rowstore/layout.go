package rowstore

import (
	"unsafe"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Layout describes how rows are stored in a List: numbers as 64-bit words, and strings as the Go strings that they
// arrived as, without a copy.
//
// The words of a row are first those that the operator uses for itself, then the null bitmap, then the numeric columns.
// A null has the value 0 or "", and all NaNs are stored alike, so equal rows have equal words and strings.
type Layout struct {
	Form                rowdata.Form
	NullWord, firstWord int   // the words at which the null bitmap and the numeric columns begin
	Words, Texts        int   // the number of words and of strings in a row
	offsets             []int // for each column, the index of its word or string
	// Visits counts the rows that were compared, hashed, shifted or scanned. Tests bound it.
	Visits int
}

// NewLayout returns the layout of rows of a form, each preceded by operatorWords words for the operator's own use.
func NewLayout(form rowdata.Form, operatorWords int) *Layout {
	l := &Layout{Form: form, NullWord: operatorWords, firstWord: operatorWords + len(form)/64 + 1, offsets: make([]int, len(form))}
	l.Words = l.firstWord
	for k, p := range form {
		next := &l.Words // the counter from which this column gets its index
		if p == types.Texts {
			next = &l.Texts
		}
		l.offsets[k] = *next
		*next++
	}
	return l
}

// List is an array of rows of one Layout. It has pointers in place of slices to be small, because state has a list for
// each key.
type List struct {
	First       Row   // the start of the memory
	N, Capacity int32 // in rows
}

// Len returns the number of rows.
func (s *List) Len() int { return int(s.N) }

// Row points to a row within a List. It is valid until the list is changed.
type Row struct {
	Words *int64
	texts *string // nil for a layout without strings
}

// Word returns the address of word k.
func (r Row) Word(k int) *int64 { return (*int64)(unsafe.Add(unsafe.Pointer(r.Words), k*8)) }

// Text returns the address of string k.
func (r Row) Text(k int) *string {
	return (*string)(unsafe.Add(unsafe.Pointer(r.texts), k*int(unsafe.Sizeof(""))))
}

// Row returns row i of a list. It does not check the bounds.
func (l *Layout) Row(s *List, i int) Row {
	return Row{s.First.Word(i * l.Words), s.First.Text(i * l.Texts)}
}

// memory returns the words and the strings of all rows of a list.
func (l *Layout) memory(s *List) ([]int64, []string) {
	return unsafe.Slice(s.First.Words, s.Len()*l.Words), unsafe.Slice(s.First.texts, s.Len()*l.Texts)
}

// Prefetch prefetches the first rows of a list, but not the bytes of their strings.
func (l *Layout) Prefetch(s *List) { l.prefetch(s.First, s.Len()) }

// PrefetchLast prefetches the rows at which RemoveEqual begins.
func (l *Layout) PrefetchLast(s *List) {
	const rows = 12
	if n := min(s.Len(), rows); n > 0 {
		l.prefetch(l.Row(s, s.Len()-n), n)
	}
}

// PrefetchAppend prefetches what appending a row touches: its place, or the rows that must move to make room.
func (l *Layout) PrefetchAppend(s *List) {
	if s.N < s.Capacity {
		l.prefetch(l.Row(s, s.Len()), 1)
	} else {
		l.Prefetch(s)
	}
}

func (l *Layout) prefetch(first Row, rows int) {
	prefetch.Bytes(unsafe.Pointer(first.Words), uintptr(rows*l.Words)*8)
	prefetch.Bytes(unsafe.Pointer(first.texts), uintptr(rows*l.Texts)*unsafe.Sizeof(""))
}

// IsNull reports whether a column of r is null.
func (l *Layout) IsNull(r Row, column int) bool {
	return *r.Word(l.NullWord + column>>6)>>(column&63)&1 != 0
}

// Int returns the value of an integer column of r.
func (l *Layout) Int(r Row, column int) int64 { return *r.Word(l.offsets[column]) }

// Reserve grows the capacity of a list to at least n rows.
func (l *Layout) Reserve(s *List, n int) {
	if n <= int(s.Capacity) {
		return
	}
	capacity := max(n, 2*int(s.Capacity))
	oldWords, oldTexts := l.memory(s)
	words := make([]int64, capacity*l.Words)
	copy(words, oldWords)
	s.First.Words, s.Capacity = &words[0], int32(capacity)
	if l.Texts > 0 {
		texts := make([]string, capacity*l.Texts)
		copy(texts, oldTexts)
		s.First.texts = &texts[0]
	}
}

// Set copies a row over another.
func (l *Layout) Set(to, from Row) {
	for k := range l.Words {
		*to.Word(k) = *from.Word(k)
	}
	for k := range l.Texts {
		*to.Text(k) = *from.Text(k)
	}
}

// add appends a copy of a row.
func (l *Layout) add(s *List, r Row) {
	if s.N == s.Capacity {
		l.Reserve(s, s.Len()+1)
	}
	s.N++
	l.Set(l.Row(s, s.Len()-1), r)
}

// AddAll appends copies of the rows of another list.
func (l *Layout) AddAll(s, other *List) {
	n := s.Len()
	l.Reserve(s, n+other.Len())
	s.N += other.N
	words, texts := l.memory(s)
	moreWords, moreTexts := l.memory(other)
	copy(words[n*l.Words:], moreWords)
	copy(texts[n*l.Texts:], moreTexts)
}

// Insert puts a copy of a row of another list in front of row i.
func (l *Layout) Insert(s *List, i int, r Row) {
	l.Reserve(s, s.Len()+1)
	l.Visits += s.Len() - i
	s.N++
	words, texts := l.memory(s)
	copy(words[(i+1)*l.Words:], words[i*l.Words:])
	copy(texts[(i+1)*l.Texts:], texts[i*l.Texts:])
	l.Set(l.Row(s, i), r)
}

// Remove removes row i.
func (l *Layout) Remove(s *List, i int) {
	l.Visits += s.Len() - i
	words, texts := l.memory(s)
	copy(words[i*l.Words:], words[(i+1)*l.Words:])
	copy(texts[i*l.Texts:], texts[(i+1)*l.Texts:])
	l.truncate(s, s.Len()-1)
}

// RemoveEqual removes the last row that is equal to r, if there is one.
func (l *Layout) RemoveEqual(s *List, r Row) {
	for i := s.Len() - 1; i >= 0; i-- {
		if l.Equal(l.Row(s, i), r) {
			l.Remove(s, i)
			return
		}
	}
}

// Filter removes the rows for which keep returns false.
func (l *Layout) Filter(s *List, keep func(r Row) bool) {
	l.Visits += s.Len()
	n := 0
	for i := range s.Len() {
		if r := l.Row(s, i); keep(r) {
			if n < i {
				l.Set(l.Row(s, n), r)
			}
			n++
		}
	}
	l.truncate(s, n)
}

// truncate keeps the first n rows.
func (l *Layout) truncate(s *List, n int) {
	_, texts := l.memory(s)
	clear(texts[n*l.Texts:])
	s.N = int32(n)
}

// Equal reports whether two rows have equal columns. It ignores the operator's words.
func (l *Layout) Equal(a, b Row) bool {
	l.Visits++
	for k := l.NullWord; k < l.Words; k++ {
		if *a.Word(k) != *b.Word(k) {
			return false
		}
	}
	for k := range l.Texts {
		if *a.Text(k) != *b.Text(k) {
			return false
		}
	}
	return true
}

// EqualIn reports whether two rows are equal in one column.
func (l *Layout) EqualIn(column int, a, b Row) bool {
	at := l.offsets[column]
	if l.IsNull(a, column) != l.IsNull(b, column) {
		return false
	} else if l.Form[column] == types.Texts {
		return *a.Text(at) == *b.Text(at)
	}
	return *a.Word(at) == *b.Word(at)
}

// Load replaces the contents of a list by rows of a batch. The operator's words are 0.
func (l *Layout) Load(s *List, b *column.Batch, rows []int32) {
	s.N = 0
	l.Reserve(s, len(rows))
	s.N = int32(len(rows))
	words, texts := l.memory(s)
	clear(words)
	for k, p := range l.Form {
		c, at := &b.Columns[k], l.offsets[k]
		switch p {
		case types.Ints:
			spread(words, at, l.Words, c.Ints, rows)
		case types.Floats:
			for i, r := range rows {
				words[i*l.Words+at] = int64(rowdata.FloatBits(c.Floats[r]))
			}
		default:
			spread(texts, at, l.Texts, c.Texts, rows)
		}
		if c.Nulls == nil {
			continue
		}
		for i, r := range rows { // set the bit of each null, and zero its value
			if !c.Null(int(r)) {
				continue
			}
			words[i*l.Words+l.NullWord+k>>6] |= 1 << (k & 63)
			if p == types.Texts {
				texts[i*l.Texts+at] = ""
			} else {
				words[i*l.Words+at] = 0
			}
		}
	}
}

// spread copies the values of rows to the indexes at, at+step, and so on.
func spread[T any](to []T, at, step int, from []T, rows []int32) {
	for _, r := range rows {
		to[at] = from[r]
		at += step
	}
}

// NullRow returns a new row of nulls.
func (l *Layout) NullRow() Row {
	var s List
	l.Reserve(&s, 1)
	for k := range l.Form {
		*s.First.Word(l.NullWord + k>>6) |= 1 << (k & 63)
	}
	return s.First
}

// Append appends the encoding of a list to buf.
func (l *Layout) Append(buf []byte, s *List) []byte {
	buf = rowdata.AppendInt(buf, int64(s.N))
	words, texts := l.memory(s)
	for _, w := range words {
		buf = rowdata.AppendInt(buf, w)
	}
	for _, t := range texts {
		buf = rowdata.AppendText(buf, t)
	}
	return buf
}

// Read decodes what Append has written.
func (l *Layout) Read(d *rowdata.Decoder) (s List) {
	n := d.Count()
	if n*(l.Words+l.Texts) > len(d.Buf) { // each word and string takes at least a byte
		d.Damaged, d.Buf = true, nil
		return s
	}
	l.Reserve(&s, n)
	s.N = int32(n)
	words, texts := l.memory(&s)
	for i := range words {
		words[i] = d.Int()
	}
	for i := range texts {
		texts[i] = d.Text()
	}
	return s
}

// ColumnsOf returns a row as columns of one value each, which share its memory.
func (l *Layout) ColumnsOf(row Row) []column.Column {
	columns := make([]column.Column, len(l.Form))
	for k, p := range l.Form {
		switch c := &columns[k]; {
		case l.IsNull(row, k):
			c.SetNull(0)
		case p == types.Texts:
			c.Texts = unsafe.Slice(row.Text(l.offsets[k]), 1)
		case p == types.Floats:
			c.Floats = unsafe.Slice((*float64)(unsafe.Pointer(row.Word(l.offsets[k]))), 1)
		default:
			c.Ints = unsafe.Slice(row.Word(l.offsets[k]), 1)
		}
	}
	return columns
}

// TraceValue formats the rows of a list for a trace.
func (l *Layout) TraceValue(s *List, ts []types.Type) any {
	return operators.ListState(s.Len(), func(i int) string {
		return rowdata.RowText(l.ColumnsOf(l.Row(s, i)), ts)
	})
}

// IndexHash returns a 31-bit hash of the columns of a row. A join stores it in the keys of its state, to find the row
// again for a retraction, so checkpoints depend on its value.
func (l *Layout) IndexHash(r Row) int64 { return int64(l.hash(r) >> 33) }

// Bytes estimates the memory of a row.
func (l *Layout) Bytes(r Row) int {
	const textHeader = 16
	n := 8*l.Words + textHeader*l.Texts
	for k := range l.Texts {
		n += len(*r.Text(k))
	}
	return n
}

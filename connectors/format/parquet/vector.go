package parquet

import (
	"bytes"
	"errors"
	"slices"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/weirstream/weir/sql/types"
)

// Vector holds the values of one SQL column in their physical form. It converts to a column of package sql/column.
type Vector struct {
	Ints   []int64
	Floats []float64
	Texts  []string
	// Nulls has a bit for each row that is null; nil for none.
	Nulls []uint64
}

func newVector(form types.Physical, n int) (v Vector) {
	v.resize(form, n)
	return v
}

// resize gives the vector n rows without nulls. Their values are left over from its last use, or else zero.
func (v *Vector) resize(form types.Physical, n int) {
	v.Nulls = nil
	switch form {
	case types.Ints:
		v.Ints = slices.Grow(v.Ints[:0], n)[:n]
	case types.Floats:
		v.Floats = slices.Grow(v.Floats[:0], n)[:n]
	default:
		v.Texts = slices.Grow(v.Texts[:0], n)[:n]
	}
}

// VectorReader reads the rows of a File as columns, page by page. It shares the File's position.
//
// It handles only valid data. At a value that does not fit, or a damaged page, it leaves the rest of the row group to File.Next,
// which reports each bad row.
type VectorReader struct {
	file    *File
	forms   []types.Physical
	vectors []*vectorColumn // by field; nil for one that is not decoded into a vector
	absent  []bool          // by field: the file has no values for it
	others  []field         // those that fill the struct
	reuses  bool            // see ReuseVectors

	group  int   // that is open; -1 for none
	resume int64 // rows before this one are left to File.Next
}

// Vectors returns a reader of columns. The fields of the File's struct must be the pointers that stand for the SQL types ts.
func (f *File) Vectors(ts []types.Type) *VectorReader {
	r := &VectorReader{file: f, group: -1, vectors: make([]*vectorColumn, len(ts)), absent: make([]bool, len(ts))}
	r.others = slices.Clone(f.columns)
	for i, t := range ts {
		r.forms = append(r.forms, t.Physical())
		found := f.fieldAt(i)
		r.absent[i] = found == nil
		if c, ok := found.(*column); ok && c.list == nil && c.leaf.MaxDefinitionLevel() <= 1 {
			if convert := converterOf(c.leaf.Type(), t); convert != nil {
				r.vectors[i] = &vectorColumn{leaf: c.leaf, form: t.Physical(), convert: convert}
				r.others = slices.DeleteFunc(r.others, func(o field) bool { return o == found })
			}
		}
	}
	f.vectors = r
	return r
}

// fieldAt returns the reader of field i of the struct, or nil.
func (f *File) fieldAt(i int) field {
	offset := f.rows.Type().Elem().Field(i).Offset
	for _, c := range f.columns {
		if single, ok := c.(*column); ok && single.offset == offset {
			return c
		}
		if n, ok := c.(*nested); ok && n.offset == offset {
			return c
		}
	}
	return nil
}

// Decodes reports whether Read fills the vector of field i. Nested types and unusual conversions are read into the struct.
func (r *VectorReader) Decodes(i int) bool { return r.vectors[i] != nil || r.absent[i] }

// ReuseVectors lets Read overwrite the vectors that it is given, in place of allocating new ones. Their strings stay valid.
func (r *VectorReader) ReuseVectors() { r.reuses = true }

// Read reads at most limit rows into new vectors, one for each field, and returns their number. If there are fields that it does not
// decode, it calls other with the struct of each row.
//
// A result of 0 means that the position is unchanged, and that the next row, or the end, must be read with File.Next. Any rows that
// other was given are then void. That is also the result if other fails.
func (r *VectorReader) Read(limit int, to []Vector, other func(row unsafe.Pointer) error) int {
	f := r.file
	if f.row < r.resume || f.next < f.count || f.atEnd() {
		return 0
	}
	group := f.groupOfRow()
	n := int(f.rowsToRead(group, limit))
	if err := r.read(group, n, to, other); err != nil {
		r.group, r.resume = -1, f.starts[group+1]
		return 0
	}
	f.row += int64(n)
	return n
}

func (r *VectorReader) read(group, n int, to []Vector, other func(row unsafe.Pointer) error) (err error) {
	defer survive(&err)
	f := r.file
	if group != r.group {
		if err := r.open(group); err != nil {
			return err
		}
	}
	for i, c := range r.vectors {
		if !r.Decodes(i) {
			continue
		}
		if !r.reuses || c == nil {
			to[i] = Vector{}
		}
		to[i].resize(r.forms[i], n)
		if c == nil {
			to[i].Nulls = allNull(n)
		} else if err := c.read(&to[i], n); err != nil {
			return err
		}
	}
	for ; n > 0 && len(r.others) > 0; n -= batchRows {
		bad := f.bad[:min(n, batchRows)]
		if err := f.fill(r.others, bad); err != nil {
			return err
		}
		for i := range bad {
			if bad[i] != nil {
				return bad[i]
			}
			if err := other(unsafe.Add(f.base, uintptr(i)*f.size)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *VectorReader) open(group int) error {
	f := r.file
	g, row := f.rowGroup(group), f.row-f.starts[group]
	r.group, f.group = group, -1
	for _, c := range r.vectors {
		if c == nil {
			continue
		}
		if err := c.open(g, row); err != nil {
			return err
		}
	}
	for _, c := range r.others {
		if err := c.open(g, row); err != nil {
			return err
		}
	}
	return nil
}

func (r *VectorReader) close() {
	for _, c := range r.vectors {
		if c != nil {
			c.close()
		}
	}
}

func allNull(n int) []uint64 {
	bits := slices.Repeat([]uint64{1<<64 - 1}, (n+63)/64)
	bits[len(bits)-1] >>= -n & 63
	return bits
}

var errUnfit = errors.New("a value does not fit its column")

// vectorColumn decodes a top-level column that is not repeated.
type vectorColumn struct {
	leaf    *parquet.Column
	form    types.Physical
	convert converter

	pages *flatPages
	// flatPage is the rest of the current page, except that used of its values were read.
	flatPage
	used    int
	entries Vector // of the dictionary
}

// open starts to read the column at a row of a row group.
func (c *vectorColumn) open(g rowGroup, row int64) error {
	c.close()
	c.pages = openFlatPages(g, c.leaf)
	for row > 0 {
		if err := c.nextPage(); err != nil {
			return err
		}
		n := int(min(row, int64(c.rows)))
		values := c.present(n)
		if c.indexed {
			if err := c.indexes.runs(values, func(_, _ int) {}); err != nil {
				return err
			}
		}
		c.advance(n, values)
		row -= int64(n)
	}
	return nil
}

func (c *vectorColumn) close() {
	if c.pages != nil {
		c.pages.close()
	}
	*c = vectorColumn{leaf: c.leaf, form: c.form, convert: c.convert}
}

// nextPage reads a page. A dictionary counts as one without rows.
func (c *vectorColumn) nextPage() (err error) {
	c.used = 0
	c.flatPage, err = c.pages.next()
	if err != nil || !c.isDictionary {
		return err
	}
	c.entries.resize(c.form, c.rows)
	if c.rows > 0 && !c.convert(&c.entries, 0, c.values, 0, c.rows) {
		return errUnfit
	}
	c.rows = 0
	return nil
}

// present counts the values that are not null among the next n rows of the page.
func (c *vectorColumn) present(n int) int {
	if c.levels == nil {
		return n
	}
	return bytes.Count(c.levels[:n], []byte{1})
}

func (c *vectorColumn) advance(rows, values int) {
	c.rows, c.used = c.rows-rows, c.used+values
	if c.levels != nil {
		c.levels = c.levels[rows:]
	}
}

// read fills a vector of total rows.
func (c *vectorColumn) read(to *Vector, total int) error {
	for at := 0; at < total; {
		if c.rows == 0 {
			if err := c.nextPage(); err != nil {
				return err
			}
			continue
		}
		n := min(total-at, c.rows)
		values := c.present(n)
		if err := c.decode(to, at, values); err != nil {
			return err
		}
		if values < n {
			c.spread(to, at, c.levels[:n], values, total)
		}
		c.advance(n, values)
		at += n
	}
	return nil
}

// decode writes the next n values of the page to consecutive rows.
func (c *vectorColumn) decode(to *Vector, at, n int) error {
	switch {
	case n == 0:
	case !c.indexed:
		if !c.convert(to, at, c.values, c.used, n) {
			return errUnfit
		}
	case c.form == types.Ints:
		return lookUp(&c.indexes, to.Ints[at:at+n], c.entries.Ints)
	case c.form == types.Floats:
		return lookUp(&c.indexes, to.Floats[at:at+n], c.entries.Floats)
	default:
		return lookUp(&c.indexes, to.Texts[at:at+n], c.entries.Texts)
	}
	return nil
}

// spread moves the values that decode wrote to their rows, and makes the others null.
func (c *vectorColumn) spread(to *Vector, at int, levels []byte, values, total int) {
	if to.Nulls == nil {
		to.Nulls = make([]uint64, (total+63)/64)
	}
	for i, level := range levels {
		if level != 1 {
			to.Nulls[(at+i)>>6] |= 1 << ((at + i) & 63)
		}
	}
	switch c.form {
	case types.Ints:
		spreadOut(to.Ints[at:], levels, values)
	case types.Floats:
		spreadOut(to.Floats[at:], levels, values)
	default:
		spreadOut(to.Texts[at:], levels, values)
	}
}

func spreadOut[T any](s []T, levels []byte, values int) {
	var zero T
	for i := len(levels) - 1; i >= values; i-- {
		if levels[i] == 1 {
			values--
			s[i] = s[values]
		} else {
			s[i] = zero
		}
	}
}

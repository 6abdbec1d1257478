package parquet

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/parquet-go/parquet-go"
)

// batchRows is how many rows are read at a time: columns lie apart in the file.
const batchRows = 256

// batchBytes is about the most uncompressed bytes that are read at a time, unless one row has more.
const batchBytes = 16 << 20

// readSize is how many bytes of a column are read at a time: in a bucket, each read is a request.
const readSize = 1 << 20

// File reads the rows of a Parquet file into structs.
type File struct {
	file    *parquet.File
	at      io.ReaderAt
	columns []field
	starts  []int64 // the first row of each row group, and the end

	group int            // that is read; -1 for none
	rows  reflect.Value  // a slice of batchRows structs
	base  unsafe.Pointer // of the first one
	size  uintptr        // of each
	count int            // of those that were filled
	next  int            // in rows
	row   int64          // of rows[next]
	to    int64
	bytes int64            // see BytesRead
	bad   [batchRows]error // by row

	vectors *VectorReader // nil for none
}

// Open opens a file that has size bytes. Only the columns that the struct t has fields for are read.
func Open(at io.ReaderAt, size int64, t reflect.Type) (_ *File, err error) {
	defer survive(&err)
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("the records of a Parquet file must be structs, not %v", t)
	}
	file, err := parquet.OpenFile(at, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true), parquet.ReadBufferSize(readSize))
	if err != nil {
		return nil, fmt.Errorf("not a complete Parquet file: %w", err)
	}
	repairChunkSizes(file.Metadata(), size)
	return newFile(file, at, t)
}

// Again opens the same file once more, without parsing its footer, which may be large. f may be closed.
func (f *File) Again(at io.ReaderAt) (_ *File, err error) {
	defer survive(&err)
	return newFile(f.file, at, f.rows.Type().Elem())
}

func newFile(file *parquet.File, at io.ReaderAt, t reflect.Type) (_ *File, err error) {
	f := &File{file: file, at: at, starts: []int64{0}, group: -1, to: file.NumRows()}
	for _, g := range file.RowGroups() {
		if g.NumRows() < 0 {
			return nil, damaged(errors.New("a row group has a negative number of rows"))
		}
		f.starts = append(f.starts, f.starts[len(f.starts)-1]+g.NumRows())
	}
	f.rows = reflect.MakeSlice(reflect.SliceOf(t), batchRows, batchRows)
	f.base, f.size = f.rows.UnsafePointer(), t.Size()
	var missing []string
	if f.columns, err = bind(nil, t, 0, file.Root(), &missing); err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		var names []string
		for _, c := range file.Root().Columns() {
			names = append(names, c.Name())
		}
		return nil, fmt.Errorf("the file has no column %s, only %.500s; tag the field parquet:\"name\" or parquet:\"name,optional\", or make it a pointer",
			strings.Join(missing, " and no "), fmt.Sprintf("%q", names))
	}
	return f, nil
}

// Starts returns the first row of each row group, followed by the number of rows in the file.
func (f *File) Starts() []int64 { return f.starts }

// SeekTo restricts reading to the rows from row up to, but not including, to.
func (f *File) SeekTo(row, to int64) error {
	f.row, f.to, f.count, f.next = row, to, 0, 0
	if f.group = -1; f.vectors != nil {
		f.vectors.group, f.vectors.resume = -1, 0
	}
	return nil
}

// Row is the number of the next row, from 0.
func (f *File) Row() int64 { return f.row }

// Next returns a pointer to the next row, or io.EOF. The struct is valid until the next call; what its fields refer to stays valid.
// An error together with a row means that one of its values does not fit its field, and reading can continue.
func (f *File) Next() (unsafe.Pointer, error) {
	if f.next == f.count {
		if err := f.read(); err != nil {
			return nil, err
		}
	}
	row := unsafe.Add(f.base, uintptr(f.next)*f.size)
	f.next++
	f.row++
	return row, f.bad[f.next-1]
}

// survive turns a panic into an error: the library trusts the numbers in a file.
func survive(err *error) {
	if p := recover(); p != nil {
		*err = damaged(fmt.Errorf("%v", p))
	}
}

// read reads the next batch, which is of one row group.
func (f *File) read() (err error) {
	defer survive(&err)
	if f.atEnd() {
		return io.EOF
	}
	group := f.groupOfRow()
	if f.vectors != nil {
		f.vectors.group = -1 // it shares some of the columns
	}
	if group != f.group {
		g := f.rowGroup(group)
		for _, c := range f.columns {
			if err := c.open(g, f.row-f.starts[group]); err != nil {
				return fmt.Errorf("column %s: %w", c.path(), damaged(err))
			}
		}
		f.group = group
	}
	n := f.rowsToRead(group, batchRows)
	f.bytes += n * f.rowBytes(group)
	if err := f.fill(f.columns, f.bad[:n]); err != nil {
		return err
	}
	f.count, f.next = int(n), 0
	return nil
}

// rowsToRead is the size of the next batch, which is in a row group and has at most limit rows.
func (f *File) rowsToRead(group, limit int) int64 {
	return min(int64(limit), f.to-f.row, f.starts[group+1]-f.row, max(1, batchBytes/f.rowBytes(group)))
}

// rowBytes is the average uncompressed size of the rows of a row group that is not empty, with all their columns; at least 1.
func (f *File) rowBytes(group int) int64 {
	return max(1, f.file.Metadata().RowGroups[group].TotalByteSize/(f.starts[group+1]-f.starts[group]))
}

// BytesRead estimates the uncompressed size of the rows that Next has decoded.
func (f *File) BytesRead() int64 { return f.bytes }

func (f *File) atEnd() bool { return f.row >= min(f.to, f.starts[len(f.starts)-1]) }

// groupOfRow returns the row group of the next row, which must exist.
func (f *File) groupOfRow() int {
	group, found := slices.BinarySearch(f.starts, f.row)
	if !found {
		group--
	}
	for f.starts[group+1] == f.row { // it is empty
		group++
	}
	return group
}

func (f *File) rowGroup(i int) rowGroup {
	return rowGroup{f.at, f.file.RowGroups()[i].ColumnChunks(), &f.file.Metadata().RowGroups[i]}
}

// fill reads columns into the first structs of f.rows, one for each element of bad.
func (f *File) fill(columns []field, bad []error) error {
	f.rows.Clear()
	clear(bad)
	for _, c := range columns {
		if err := c.fill(f.base, f.size, bad); err != nil {
			return fmt.Errorf("column %s: %w", c.path(), err)
		}
	}
	return nil
}

var errDamaged = errors.New("the Parquet file is damaged")

func damaged(err error) error {
	if errors.Is(err, errLimit) || errors.Is(err, errDamaged) {
		return err
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("%w: %w", errDamaged, err)
}

// Close releases the buffers of the file.
func (f *File) Close() error {
	var err error
	if f.vectors != nil {
		f.vectors.close()
	}
	for _, c := range f.columns {
		err = errors.Join(err, c.close())
	}
	return err
}

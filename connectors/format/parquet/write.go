package parquet

import (
	"fmt"
	"io"
	"reflect"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
)

// groupSize is how many bytes of rows are gathered for a row group: they are in memory until then.
const groupSize = 32 << 20

// Writer writes Parquet files of the struct type T.
type Writer[T any] struct {
	out    output
	rows   []T // gathered: the library writes a batch column by column
	writer *parquet.GenericWriter[T]
}

// output lets the library append to a slice.
type output struct {
	buf     []byte
	flushed int64 // bytes of the file before the present row group
}

func (o *output) Write(b []byte) (int, error) {
	o.buf = append(o.buf, b...)
	return len(b), nil
}

// NewWriter makes a writer that compresses with codec: snappy (the default for ""), zstd, gzip, lz4 or none.
func NewWriter[T any](codec string) (w *Writer[T], err error) {
	t := reflect.TypeFor[T]()
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("the records of a Parquet file must be structs, not %v", t)
	}
	options, err := writerOptions(codec)
	if err != nil {
		return nil, err
	}
	defer func() { // the library panics for types that it cannot write
		if p := recover(); p != nil {
			w, err = nil, fmt.Errorf("%v cannot be written to Parquet files: %v", t, p)
		}
	}()
	w = &Writer[T]{}
	w.writer = parquet.NewGenericWriter[T](&w.out, options...)
	return w, nil
}

func codecNamed(codec string) (compress.Codec, error) {
	c, ok := map[string]compress.Codec{
		"": &parquet.Snappy, "snappy": &parquet.Snappy, "zstd": &parquet.Zstd, "gzip": &parquet.Gzip, "none": &parquet.Uncompressed, "uncompressed": &parquet.Uncompressed,
		"lz4": &parquet.Lz4Raw, "lz4_raw": &parquet.Lz4Raw,
	}[codec]
	if !ok {
		return nil, fmt.Errorf("unknown Parquet compression %q; use snappy, zstd, gzip, lz4 or none", codec)
	}
	return c, nil
}

func writerOptions(codec string) ([]parquet.WriterOption, error) {
	c, err := codecNamed(codec)
	if err != nil {
		return nil, err
	}
	// Pages of version 1 are those that all readers know.
	return []parquet.WriterOption{parquet.Compression(c), parquet.CreatedBy("weir", "1", ""), parquet.DataPageVersion(1)}, nil
}

// Append adds a record, and appends to buf what is ready. It keeps a copy of *v, so what that refers to must not change.
func (w *Writer[T]) Append(buf []byte, v *T) ([]byte, error) {
	if w.rows = append(w.rows, *v); len(w.rows) < batchRows {
		return buf, nil
	}
	w.out.buf = buf
	err := w.write()
	return w.out.buf, err
}

func (w *Writer[T]) write() error {
	_, err := w.writer.Write(w.rows)
	if w.rows = w.rows[:0]; err != nil {
		return err
	}
	return w.out.flushFull(w.writer)
}

// End appends the rest of the file. The next record begins another one.
func (w *Writer[T]) End(buf []byte) ([]byte, error) {
	w.out.buf = buf
	if err := w.write(); err != nil {
		return buf, err
	}
	return w.out.end(w.writer)
}

// fileWriter is what the library's writers have in common.
type fileWriter interface {
	Size() int64
	Flush() error
	Close() error
	Reset(io.Writer)
}

// flushFull ends the row group if it is full.
func (o *output) flushFull(w fileWriter) error {
	if w.Size()-o.flushed < groupSize {
		return nil
	}
	o.reserve(w)
	err := w.Flush()
	o.flushed = w.Size()
	return err
}

// reserve makes room for the row group at once. It comes in small pieces, and would be copied many times.
func (o *output) reserve(w fileWriter) { o.buf = slices.Grow(o.buf, int(max(0, w.Size()-o.flushed))) }

// end ends the file, and makes w ready for the next.
func (o *output) end(w fileWriter) ([]byte, error) {
	o.reserve(w)
	err := w.Close()
	buf := o.buf
	*o = output{}
	w.Reset(o)
	return buf, err
}

package files

import (
	"encoding/json"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/connectors/framing"
)

// Parquet reads the rows of Parquet files. T is a struct, whose fields take the column of the same name (exactly or else
// without regard to case), or of the name in their `parquet:"name"` tag. Only those columns are read. Fields are texts, bytes,
// booleans, numbers, times, structs, lists and maps, within each other too, or pointers, which are nil for null. A column that a file lacks is an
// error, unless the field is a pointer, a list, a map, or tagged `parquet:"name,optional"`. Row groups are read side by side. path is
// as for Lines.
func Parquet[T any](path string, opts ...Option) connectors.Source[T] {
	return parquetSource(path, reflect.TypeFor[T](), func(v *T, row unsafe.Pointer) { *v = *(*T)(row) }, opts)
}

// ParquetOf is Parquet for a struct t that is made while the program runs. A record is a t, and valid until the next one.
// Where leaves out whole row groups only.
func ParquetOf(path string, t reflect.Type, opts ...Option) connectors.Source[reflect.Value] {
	return parquetSource(path, t, func(v *reflect.Value, row unsafe.Pointer) { *v = reflect.NewAt(t, row).Elem() }, opts)
}

func parquetSource[T any](path string, t reflect.Type, set func(v *T, row unsafe.Pointer), opts []Option) connectors.Source[T] {
	return newSource(path, func(o *options) (reading[T], error) {
		tests, err := format.Bind(t, o.where)
		return reading[T]{kind: containers, open: func(f framing.File) (container[T], error) {
			p, err := parquet.Open(f.At, f.Size, t)
			if err != nil {
				return nil, err
			}
			return parquetFile[T]{p, t, tests, set}, nil
		}}, err
	}, opts)
}

// ParquetSink writes records to Parquet files, whose columns are the fields of T, a struct, by their `parquet:"name"` tags.
// Such a file cannot be written on, so there is one for each subtask and checkpoint. Compress takes snappy, which is the
// default, zstd, gzip, lz4 or none. Otherwise it is as JSONSink.
func ParquetSink[T any](dir string, opts ...SinkOption) connectors.Sink[T] {
	return newSink(dir, "parquet", func(o *sinkOptions) (encoder[T], error) {
		_, err := parquet.NewWriter[T](o.compression)
		return encoder[T]{whole: true, start: func() (partEncoder[T], error) {
			w, err := parquet.NewWriter[T](o.compression)
			if err != nil {
				return partEncoder[T]{}, err
			}
			return partEncoder[T]{encode: w.Append, flush: w.End}, nil
		}}, err
	}, opts)
}

// parquetFile makes a file of package parquet a container. Positions are rows.
type parquetFile[T any] struct {
	*parquet.File
	row   reflect.Type
	tests format.Tests
	set   func(v *T, row unsafe.Pointer)
}

func (p parquetFile[T]) parts() []span {
	parts := []span{}
	starts := p.Starts()
	for i := range len(starts) - 1 {
		if starts[i] < starts[i+1] && !p.Excludes(i, p.tests) {
			parts = append(parts, span{starts[i], starts[i+1]})
		}
	}
	return parts
}

func (p parquetFile[T]) seek(at framing.Position, to int64) error { return p.SeekTo(at.Pos, to) }

func (p parquetFile[T]) position() framing.Position { return framing.Position{Pos: p.Row()} }

func (p parquetFile[T]) next(v *T) error {
	row, err := p.Next()
	if err == nil {
		p.set(v, row)
	} else if row != nil {
		data, _ := json.Marshal(reflect.NewAt(p.row, row).Interface()) // as far as it can be shown
		return &badRecord{data, err}
	}
	return err
}

package files

import (
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/framing"
)

// Avro returns a source that reads Avro object container files. path is as for Lines. A large file is read in parallel.
//
// T is a struct or map[string]any. A struct field is matched to the schema's field of the same name, or of the name in
// its `avro:"name"` tag. Fields that T lacks are skipped. A field that the file lacks is an error, unless it is a
// pointer or AvroSchema gives it a default.
func Avro[T any](path string, opts ...Option) connectors.Source[T] {
	return newSource(path, func(o *options) (reading[T], error) {
		return reading[T]{kind: containers, open: func(f framing.File) (container[T], error) {
			c, err := avro.Open[T](f.At, f.Size, append([]avro.Option{avro.Schema(o.schema)}, o.avro...)...)
			if err != nil {
				return nil, err
			}
			return avroFile[T]{c}, nil
		}}, nil
	}, opts)
}

// AvroSchema sets the reader schema, in JSON. Files with a different schema are read by Avro's schema resolution rules:
// defaults for missing fields, aliases, and numeric promotion.
func AvroSchema(json string) Option { return func(o *options) { o.schema = json } }

// AvroFields names the fields to read into records of type [avro.Row].
func AvroFields(names ...string) Option {
	return func(o *options) { o.avro = append(o.avro, avro.Fields(names...)) }
}

// AvroOptions passes options, such as [avro.Columns], to the reader of each file.
func AvroOptions(opts ...avro.Option) Option {
	return func(o *options) { o.avro = append(o.avro, opts...) }
}

// AvroSink returns a sink that writes Avro object container files, with the extension ".avro". The schema is derived
// from T, a struct, or set with SinkSchema. Otherwise it behaves like JSONSink.
func AvroSink[T any](dir string, opts ...SinkOption) connectors.Sink[T] {
	return newSink(dir, "avro", avroEncoder[T], opts)
}

// avroFile makes a container of package avro one of this package.
type avroFile[T any] struct{ *avro.Container[T] }

func (a avroFile[T]) parts() []span { return nil }

func (a avroFile[T]) seek(p framing.Position, to int64) error {
	if p.Skip {
		return a.Part(p.Pos, to)
	}
	return a.GoTo(avro.Position{Block: p.Pos, Done: p.Line}, to)
}

func (a avroFile[T]) position() framing.Position {
	p := a.Position()
	return framing.Position{Pos: p.Block, Line: p.Done}
}

func (a avroFile[T]) next(v *T) error {
	err := a.Next(v)
	if bad, ok := errors.AsType[*avro.BadDatum](err); ok {
		return &badRecord{data: bad.JSON, err: bad.Err}
	}
	return err
}

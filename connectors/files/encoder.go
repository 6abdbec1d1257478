package files

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/framing"
)

// encoder is how records become the bytes of a part.
type encoder[T any] struct {
	header []byte
	ending string // of the name, behind the sink's own
	whole  bool   // a part cannot be written on after a checkpoint
	start  func() (partEncoder[T], error)
}

// partEncoder is an encoder of one open part.
type partEncoder[T any] struct {
	// encode appends a record to buf, or keeps it.
	encode format.Encoder[T]
	// flush, if any, appends all that encode has kept, and the end of a whole part.
	flush func(buf []byte) ([]byte, error)
}

// linesOf writes a line for each record.
func linesOf[T any](f format.Format[T]) func(*sinkOptions) (encoder[T], error) {
	return func(o *sinkOptions) (encoder[T], error) {
		if err := f.Check(); err != nil {
			return encoder[T]{}, err
		}
		return compressed(encoder[T]{start: func() (partEncoder[T], error) {
			encode, err := f.Encoder()
			return partEncoder[T]{encode: func(buf []byte, v *T) ([]byte, error) {
				start := len(buf)
				buf, err := encode(buf, v)
				if err != nil {
					return buf, err
				}
				if bytes.IndexByte(buf[start:], '\n') >= 0 {
					return buf[:start], errors.New("it contains a line end, which would split it into several records")
				}
				return append(buf, '\n'), nil
			}}, err
		}}, o)
	}
}

func csvEncoder[T any](o *sinkOptions) (encoder[T], error) {
	columns, err := format.ColumnsOf[T]()
	if err == nil && len(columns.Names()) == 0 {
		err = errors.New("a map has no column order; write a struct")
	}
	if err := errors.Join(err, format.CheckComma(o.csv.Comma)); err != nil {
		return encoder[T]{}, err
	}
	return compressed(encoder[T]{header: append(columns.Header(nil, o.csv), '\n'), start: func() (partEncoder[T], error) {
		return partEncoder[T]{encode: func(buf []byte, v *T) ([]byte, error) {
			buf, err := columns.Append(buf, v, o.csv)
			if err != nil {
				return buf, err
			}
			return append(buf, '\n'), nil
		}}, nil
	}}, o)
}

// compressSize is how many bytes of text are compressed at once: larger pieces are hardly smaller in the end.
const compressSize = 1 << 20

// compressed makes an encoder whose text is compressed in pieces that stand by themselves. Files of several are as good as
// of one in all these formats, so that a part can be written on after a restore.
func compressed[T any](e encoder[T], o *sinkOptions) (encoder[T], error) {
	if o.compression == "" {
		return e, nil
	}
	by := framing.CompressionOfName(o.compression)
	pack := func(buf, text []byte) ([]byte, error) {
		if len(text) == 0 {
			return buf, nil
		}
		out := bytes.NewBuffer(buf)
		w, err := by.Compress(out)
		if err != nil {
			return buf, err
		}
		_, err = w.Write(text)
		err = errors.Join(err, w.Close())
		return out.Bytes(), err
	}
	if by == framing.Plain {
		return e, fmt.Errorf("Compress(%q) is not supported for text; use gzip, zstd, lz4 or snappy", o.compression)
	}
	header, err := pack(nil, e.header)
	if err != nil {
		return e, err
	}
	start := e.start
	return encoder[T]{header: header, ending: by.Ending(), start: func() (partEncoder[T], error) {
		plain, err := start()
		var text []byte
		flush := func(buf []byte) ([]byte, error) {
			out, err := pack(buf, text)
			if err == nil {
				text = text[:0]
			}
			return out, err
		}
		return partEncoder[T]{flush: flush, encode: func(buf []byte, v *T) (_ []byte, err error) {
			if text, err = plain.encode(text, v); err != nil || len(text) < compressSize {
				return buf, err
			}
			return flush(buf)
		}}, err
	}}, nil
}

func avroEncoder[T any](o *sinkOptions) (encoder[T], error) {
	write := func() (*avro.ContainerWriter[T], error) {
		return avro.NewContainerWriter[T](o.compression, avro.Schema(o.schema))
	}
	w, err := write()
	if err != nil {
		return encoder[T]{}, err
	}
	return encoder[T]{header: w.Header(), start: func() (partEncoder[T], error) {
		w, err := write()
		if err != nil {
			return partEncoder[T]{}, err
		}
		return partEncoder[T]{encode: w.Append, flush: w.Flush}, nil
	}}, nil
}

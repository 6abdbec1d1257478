package files

import (
	"errors"
	"io"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/protobuf"
	"github.com/weirstream/weir/connectors/framing"
)

// Protobuf returns a source that reads files of length-prefixed messages, as written by Java's writeDelimitedTo and
// Go's protodelim. The files may be compressed. f is protobuf.Messages or protobuf.Maps. Each file is one split. path
// is as for Lines.
func Protobuf[T any](path string, f format.Format[T], opts ...Option) connectors.Source[T] {
	return newSource(path, func(*options) (reading[T], error) {
		return reading[T]{kind: containers, open: func(in framing.File) (container[T], error) {
			p := &protobufFile[T]{in: in, format: f}
			return p, p.seek(framing.Position{}, in.Size)
		}}, f.Check()
	}, opts)
}

// ProtobufSink returns a sink that writes files of length-prefixed messages, with the extension ".pb". Otherwise it
// behaves like JSONSink.
func ProtobufSink[T any](dir string, f format.Format[T], opts ...SinkOption) connectors.Sink[T] {
	return newSink(dir, "pb", func(o *sinkOptions) (encoder[T], error) {
		if err := f.Check(); err != nil {
			return encoder[T]{}, err
		}
		return compressed(encoder[T]{start: func() (partEncoder[T], error) {
			encode, err := protobuf.Delimited(f)
			return partEncoder[T]{encode: encode}, err
		}}, o)
	}, opts)
}

// protobufFile makes a file of messages a container. A position is how many were read: a file is read from its start again.
type protobufFile[T any] struct {
	in     framing.File
	format format.Format[T]
	*protobuf.Reader[T]
}

func (p *protobufFile[T]) parts() []span { return []span{{0, p.in.Size}} }

func (p *protobufFile[T]) seek(at framing.Position, _ int64) error {
	in, err := p.in.Open()
	if err != nil {
		return err
	}
	if p.Reader, err = protobuf.NewReader(in, p.format); err != nil {
		return err
	}
	if err := p.Skip(at.Pos); errors.Is(err, io.EOF) {
		return framing.ErrShorter
	} else if err != nil {
		return err
	}
	return nil
}

func (p *protobufFile[T]) position() framing.Position { return framing.Position{Pos: p.Count()} }

func (p *protobufFile[T]) next(v *T) error {
	err := p.Next(v)
	if bad, ok := errors.AsType[*protobuf.BadMessage](err); ok {
		return &badRecord{data: bad.Data, err: bad.Err}
	}
	return err
}

func (p *protobufFile[T]) Close() error { return nil }

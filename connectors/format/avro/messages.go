package avro

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/twmb/avro"

	"github.com/weirstream/weir/connectors/format"
)

// Messages is the format in which each message is one datum. The schema is not sent, so both sides must know it.
func Messages[T any](opts ...Option) format.Format[T] { return messages[T]{optionsOf(opts)} }

type messages[T any] struct{ options options }

func (m messages[T]) Name() string { return "avro" }

func (m messages[T]) Check() error {
	_, err := own[T](&m.options)
	return err
}

// prefix returns what precedes each datum.
func (m messages[T]) prefix(schema *avro.Schema) []byte {
	if !m.options.single {
		return nil
	}
	return binary.LittleEndian.AppendUint64([]byte(singleObjectMarker), binary.BigEndian.Uint64(schema.Fingerprint(avro.NewRabin())))
}

const singleObjectMarker = "\xc3\x01"

func (m messages[T]) Decoder() (format.Decoder[T], error) {
	schema, err := own[T](&m.options)
	if err != nil {
		return nil, err
	}
	decode := func(data []byte, v *T) ([]byte, error) { return schema.Decode(data, v, avro.SkipUnknown()) }
	switch any((*T)(nil)).(type) {
	case *Row, *object:
		if decode, err = decoderOf[T](&options{fields: m.options.fields, columns: m.options.columns}, schema.String()); err != nil {
			return nil, err
		}
	}
	tree, err := parseTree(schema.String())
	if err != nil {
		return nil, err
	}
	prefix := m.prefix(schema)
	return func(data []byte, v *T) (bool, error) {
		datum, ok := bytes.CutPrefix(data, prefix)
		if !ok {
			return false, fmt.Errorf("the message does not start with % x, the single-object header of its schema", prefix)
		}
		rest, err := decode(datum, v)
		if err == nil && len(rest) == 0 {
			return true, nil
		}
		hint := framingOf(datum, func(datum []byte) bool {
			rest, err := new(scanner).skip(tree, datum, 0)
			return err == nil && len(rest) == 0
		})
		if hint == "" && err == nil && m.options.trailing {
			return true, nil
		}
		_, err = whole(rest, err)
		return false, fmt.Errorf("%w%s", err, hint)
	}, nil
}

// framingOf recognizes a message that is more than a bare datum, and returns the advice for an error. Such a message could pass as a
// row of nulls with appended fields. fits reports whether its argument is exactly one datum.
func framingOf(data []byte, fits func(datum []byte) bool) string {
	const smallIDs = 1 << 16 // a registry counts from 1; a datum rarely starts with three zeros
	id, datum, framed := format.CutRegistryHeader(data)
	switch {
	case framed && (id < smallIDs || fits(datum)):
		return fmt.Sprintf("; the message seems to start with the header of a Confluent schema registry (schema %d): "+
			"use the format 'avro-confluent', or avro.Registered in Go", id)
	case bytes.HasPrefix(data, []byte(magic)):
		return "; the message is a whole Avro container file, not a single datum"
	case len(data) >= 10 && bytes.HasPrefix(data, []byte(singleObjectMarker)) && fits(data[10:]):
		return "; the message has Avro's single-object encoding, which avro.SingleObject reads in Go"
	}
	return ""
}

// whole checks that a decoder has consumed all of a message.
func whole(rest []byte, err error) (bool, error) {
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("%d bytes too many for the schema", len(rest))
	}
	return err == nil, err
}

func (m messages[T]) Encoder() (format.Encoder[T], error) {
	encode, schema, err := encoderOf[T](&m.options)
	if err != nil {
		return nil, err
	}
	prefix := m.prefix(schema)
	return func(buf []byte, v *T) ([]byte, error) {
		out, err := encode(append(buf, prefix...), v)
		if err != nil {
			return buf, err
		}
		return out, nil
	}, nil
}

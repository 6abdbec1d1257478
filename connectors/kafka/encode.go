package kafka

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
)

// RawMessage is an Encode function that copies the key, value, headers and timestamp of a message. It writes to the
// sink's topic, or to the message's own if the sink has none. The partition is chosen by key.
func RawMessage(v *Message, _ flow.Time, m *Message) error {
	if m.Topic == "" {
		m.Topic = v.Topic
	}
	m.Key, m.Value, m.Headers, m.Time = v.Key, v.Value, v.Headers, v.Time
	return nil
}

// encoder makes messages of a writer's records.
type encoder[T any] struct {
	topic  string
	encode func(v *T, t flow.Time, m *Message) error
	span   func() flow.Trace // connectors.WriterContext.Span
	m      Message
}

func newEncoder[T any](c *SinkConfig[T]) (*encoder[T], error) {
	e := &encoder[T]{topic: c.Topic, encode: c.Encode}
	if e.encode != nil {
		return e, nil
	}
	value, err := c.Format.Encoder()
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	var chunk []byte
	e.encode = func(v *T, _ flow.Time, m *Message) (err error) {
		if c.Key != nil {
			m.Key = c.Key(v)
		}
		m.Value, chunk, err = appendValue(chunk, v, value)
		return err
	}
	return e, nil
}

// chunkSize is how many bytes are allocated at once for values. The client keeps them until they have arrived.
const chunkSize = 16 << 10

// appendValue puts a value behind others, and returns it and what is left of the chunk.
func appendValue[T any](chunk []byte, v *T, encode format.Encoder[T]) (value, rest []byte, err error) {
	if cap(chunk)-len(chunk) < chunkSize/8 {
		chunk = make([]byte, 0, chunkSize)
	}
	start := len(chunk)
	if chunk, err = encode(chunk, v); err != nil {
		return nil, chunk, err
	}
	return chunk[start:len(chunk):len(chunk)], chunk, nil
}

// message makes a record ready to be written; it is nil for one that makes no message.
func (e *encoder[T]) message(v *T, t flow.Time) (*kgo.Record, error) {
	e.m = Message{Topic: e.topic, Partition: -1, Time: flow.MinTime}
	if t >= 0 && t < flow.MaxTime {
		e.m.Time = t
	}
	if err := e.encode(v, t, &e.m); errors.Is(err, ErrSkip) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("kafka: cannot encode a record as a message: %w", err)
	}
	if e.m.Topic == "" {
		return nil, errors.New("kafka: a record has no topic: set Topic in the SinkConfig, or in the message that Encode makes")
	}
	if e.span != nil {
		if span := e.span(); span.ID != (flow.TraceID{}) {
			e.m.setTraceParent(span)
		}
	}
	return e.m.record(), nil
}

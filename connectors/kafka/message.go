package kafka

import (
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/flow"
)

// Message is a Kafka record.
type Message struct {
	Topic     string
	Partition int32
	Offset    int64
	// Time is the message's timestamp, or flow.MinTime if it has none.
	Time flow.Time
	Kind TimeKind
	// Key and Value are nil if the message has none. A message without a value is a tombstone, which deletes its key.
	Key, Value []byte
	Headers    []Header
	// LeaderEpoch is the partition's leader epoch when the message was written, or negative if the broker does not
	// report it.
	LeaderEpoch int32
}

// Header is a message header. A name may occur more than once.
type Header struct {
	Key   string
	Value []byte
}

// TimeKind is the type of a message's timestamp.
type TimeKind uint8

const (
	// NoTime means that the message has no timestamp.
	NoTime TimeKind = iota
	// CreateTime is a timestamp set by the producer.
	CreateTime
	// LogAppendTime is a timestamp set by the broker.
	LogAppendTime
)

func (k TimeKind) String() string {
	switch k {
	case NoTime:
		return "NoTimestampType"
	case CreateTime:
		return "CreateTime"
	case LogAppendTime:
		return "LogAppendTime"
	}
	return fmt.Sprintf("TimeKind(%d)", uint8(k))
}

// set takes over what the client has read.
func (m *Message) set(r *kgo.Record) {
	*m = Message{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Time: flow.MinTime, Key: r.Key, Value: r.Value, LeaderEpoch: r.LeaderEpoch}
	switch r.Attrs.TimestampType() {
	case 0:
		m.Kind = CreateTime
	case 1:
		m.Kind = LogAppendTime
	}
	if ms := r.Timestamp.UnixMilli(); m.Kind != NoTime && ms >= 0 {
		m.Time = flow.Time(ms)
	} else {
		m.Kind = NoTime
	}
	if len(r.Headers) > 0 {
		m.Headers = make([]Header, len(r.Headers))
		for i, h := range r.Headers {
			m.Headers[i] = Header(h)
		}
	}
}

// writtenRecords are those whose messages have arrived. A record is often larger than its message.
var writtenRecords = sync.Pool{New: func() any { return new(kgo.Record) }}

// record is what the client writes. The client keeps its slices until the message is out.
func (m *Message) record() *kgo.Record {
	r := writtenRecords.Get().(*kgo.Record)
	r.Topic, r.Partition, r.Key, r.Value = m.Topic, m.Partition, m.Key, m.Value
	if m.Time >= 0 {
		r.Timestamp = m.Time.Std()
	}
	if len(m.Headers) > 0 {
		r.Headers = make([]kgo.RecordHeader, len(m.Headers))
		for i, h := range m.Headers {
			r.Headers[i] = kgo.RecordHeader(h)
		}
	}
	return r
}

// Modulo returns a value that Encode can set as Partition. It sends the message to partition n modulo the topic's
// number of partitions.
func Modulo(n int32) int32 { return -2 - n&(1<<30-1) }

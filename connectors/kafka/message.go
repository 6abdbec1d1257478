package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/flow"
)

// Message is a record of a topic as Kafka has it.
type Message struct {
	Topic     string
	Partition int32
	Offset    int64
	// Time is the message's own time; flow.MinTime for none.
	Time flow.Time
	Kind TimeKind
	// Key and Value are nil when the message has none. One without a value is a tombstone: it deletes its key.
	Key, Value []byte
	Headers    []Header
	// LeaderEpoch is that of the partition when the message was written; negative if the broker does not say.
	LeaderEpoch int32
}

// Header is a name and a value beside a message. A name may be there more than once.
type Header struct {
	Key   string
	Value []byte
}

// TimeKind says whose time a message has.
type TimeKind uint8

const (
	// NoTime is for messages without a time.
	NoTime TimeKind = iota
	// CreateTime was given by who wrote the message.
	CreateTime
	// LogAppendTime was given by the broker.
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

// record is what the client writes. The client keeps its slices until the message is out.
func (m *Message) record() *kgo.Record {
	r := &kgo.Record{Topic: m.Topic, Partition: m.Partition, Key: m.Key, Value: m.Value}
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

// Modulo is a Partition for Encode to set: the message goes to partition n modulo the number that its topic has.
func Modulo(n int32) int32 { return -2 - n&(1<<30-1) }

package kafka

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// Headers that are added to a dead letter: where the message came from, and why it could not be read.
const (
	HeaderTopic     = "weir.topic"
	HeaderPartition = "weir.partition"
	HeaderOffset    = "weir.offset"
	HeaderReason    = "weir.reason"
)

// LetterSink returns a sink for deadletter.To that writes the dead letters of any source to a topic. Each keeps its
// original key, value, timestamp and headers, and gets additional headers with its origin and the reason.
func LetterSink(c Cluster, topic string) connectors.Sink[connectors.DeadLetter] {
	return Sink(SinkConfig[connectors.DeadLetter]{Cluster: c, Topic: topic, Encode: func(l *connectors.DeadLetter, _ flow.Time, m *Message) error {
		setLetter(m, *l)
		return nil
	}})
}

func letterOf(m *Message, why error) connectors.DeadLetter {
	l := connectors.DeadLetter{Source: m.Topic, Partition: m.Partition, Offset: m.Offset, Reason: why.Error(), Time: max(0, int64(m.Time)), Key: m.Key, Value: m.Value}
	for _, h := range m.Headers {
		l.Headers = append(l.Headers, connectors.LetterHeader{Key: strings.ToValidUTF8(h.Key, "?"), Value: h.Value})
	}
	return l
}

func setLetter(m *Message, l connectors.DeadLetter) {
	m.Key, m.Value, m.Time = l.Key, l.Value, cmp.Or(flow.Time(l.Time), flow.MinTime)
	for _, h := range l.Headers {
		m.Headers = append(m.Headers, Header{h.Key, h.Value})
	}
	m.Headers = append(m.Headers, Header{HeaderTopic, []byte(l.Source)}, Header{HeaderPartition, strconv.AppendInt(nil, int64(l.Partition), 10)},
		Header{HeaderOffset, strconv.AppendInt(nil, l.Offset, 10)}, Header{HeaderReason, []byte(l.Reason)})
}

// deadLetters writes messages that could not be read to a topic of their own. They have arrived when the Poll that met them returns,
// so that no position can be behind one that is lost.
type deadLetters struct {
	topic string
	out   *outbox // nil before the first
	some  bool    // under way
}

func (d *deadLetters) write(c *Cluster, ctx *connectors.ReaderContext, m *Message, why error) (err error) {
	if d.out == nil {
		if d.out, err = c.outbox(ctx.Log, new(atomic.Pointer[error]), &topicLimits{}, producing()...); err != nil {
			return err
		}
	}
	letter := Message{Topic: d.topic, Partition: -1}
	setLetter(&letter, letterOf(m, why))
	d.some = true
	return d.out.write(letter.record())
}

// arrived waits for what is under way.
func (d *deadLetters) arrived() error {
	if !d.some {
		return nil
	}
	d.some = false
	if err := d.out.empty(context.Background()); err != nil {
		return fmt.Errorf("dead letters: %w", err)
	}
	return nil
}

func (d *deadLetters) close() {
	if d.out != nil {
		d.out.client.Close()
	}
}

// producing are the options of all clients that write.
func producing() []kgo.Opt {
	return []kgo.Opt{
		kgo.RecordPartitioner(partitioner{kgo.StickyKeyPartitioner(nil)}), kgo.AllowAutoTopicCreation(),
		kgo.ProducerLinger(linger), kgo.MaxBufferedRecords(maxRecords),
	}
}

// Poll implements connectors.SplitReader.
func (r *splitReader[T]) Poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	if until, wait := r.begin(); wait {
		return connectors.Idle, until, nil
	}
	status, next, err := r.poll(most, emit)
	if err == nil {
		err = r.end()
	}
	return status, next, err
}

// PollBatch implements connectors.BatchReader.
func (r *splitReader[T]) PollBatch(values []T, times []flow.Time) (int, connectors.Status, flow.Time, error) {
	if until, wait := r.begin(); wait {
		return 0, connectors.Idle, until, nil
	}
	n, status, next, err := r.pollBatch(values, times)
	if err == nil {
		err = r.end()
	}
	return n, status, next, err
}

// Poll implements connectors.SplitReader.
func (r *wideReader[T]) Poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	if until, wait := r.begin(); wait {
		return connectors.Idle, until, nil
	}
	status, next, err := r.poll(most, emit)
	if err == nil {
		err = r.end()
	}
	return status, next, err
}

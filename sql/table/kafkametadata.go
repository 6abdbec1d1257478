package table

import (
	"fmt"
	"strconv"
	"time"

	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// metadataReader reads a metadata column of a message.
type metadataReader func(m *kafka.Message) types.Value

// readMetadata casts to the column's type as Flink does. So a TIMESTAMP shows the message's time in the session's zone.
func readMetadata(c plan.Column, zone *time.Location) (read metadataReader, _ error) {
	t := c.Type
	switch c.Metadata {
	case "topic":
		read = textMetadata(t, func(m *kafka.Message) types.Value { return m.Topic })
	case "timestamp-type":
		read = textMetadata(t, func(m *kafka.Message) types.Value { return m.Kind.String() })
	case "partition":
		read = numberMetadata(t, func(m *kafka.Message) int64 { return int64(m.Partition) })
	case "offset":
		read = numberMetadata(t, func(m *kafka.Message) int64 { return m.Offset })
	case "leader-epoch":
		read = numberMetadata(t, func(m *kafka.Message) int64 { return int64(m.LeaderEpoch) })
	case "timestamp":
		read = timeMetadata(t, zone)
	case "headers":
		if t.Kind == types.Map && t.Key.IsText() && (t.Elem.IsText() || t.Elem.IsBytes()) {
			read = func(m *kafka.Message) types.Value { return headersOf(m, *t.Key) }
		}
	default:
		return nil, fmt.Errorf("messages have no metadata '%s'; there are %s", c.Metadata, kafkaMetadata)
	}
	if read == nil {
		return nil, fmt.Errorf("the metadata '%s' is no %s; there are %s", c.Metadata, t, kafkaMetadata)
	}
	return read, nil
}

const kafkaMetadata = "topic STRING, partition INT, headers MAP<STRING, BYTES>, leader-epoch INT, offset BIGINT, timestamp TIMESTAMP_LTZ(3), timestamp-type STRING"

func textMetadata(t types.Type, read metadataReader) metadataReader {
	if !t.IsText() && !t.IsBytes() {
		return nil
	}
	return read
}

// numberMetadata reads a number that is negative where a message has none.
func numberMetadata(t types.Type, read func(*kafka.Message) int64) metadataReader {
	if !t.IsWhole() && !t.IsText() {
		return nil
	}
	return func(m *kafka.Message) types.Value {
		switch n := read(m); {
		case n < 0:
			return nil
		case t.IsText():
			return strconv.FormatInt(n, 10)
		default:
			return n
		}
	}
}

func timeMetadata(t types.Type, zone *time.Location) metadataReader {
	if !t.IsTimestamp() && !t.IsText() {
		return numberMetadata(t, func(m *kafka.Message) int64 { return int64(m.Time) })
	}
	return func(m *kafka.Message) types.Value {
		switch at := m.Time.Std().In(zone); {
		case m.Time == flow.MinTime:
			return nil
		case t.IsText():
			return at.Format("2006-01-02 15:04:05.000")
		case t.Kind == types.Timestamp:
			return t.OfStd(sameClock(at, time.UTC))
		default:
			return t.OfStd(at)
		}
	}
}

// sameClock is the instant at which a clock in zone shows what at shows.
func sameClock(at time.Time, zone *time.Location) time.Time {
	if at.Location() == zone {
		return at
	}
	return time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond(), zone)
}

// headersOf has the last value of each name.
func headersOf(m *kafka.Message, key types.Type) []types.Entry {
	entries := []types.Entry{}
	for _, h := range m.Headers {
		e := types.Entry{Key: h.Key}
		if h.Value != nil {
			e.Value = string(h.Value)
		}
		if at := types.Find(key, entries, h.Key); at >= 0 {
			entries[at] = e
		} else {
			entries = append(entries, e)
		}
	}
	return entries
}

// metadataWriter puts the value of a metadata column, which is not null, into a message.
type metadataWriter func(m *kafka.Message, v types.Value)

func writeMetadata(c plan.Column, zone *time.Location) (metadataWriter, error) {
	switch t := c.Type; {
	case c.Metadata == "topic" && t.IsText():
		return func(m *kafka.Message, v types.Value) { m.Topic = v.(string) }, nil
	case c.Metadata == "timestamp" && t.IsWhole():
		return func(m *kafka.Message, v types.Value) { m.Time = flow.Time(v.(int64)) }, nil
	case c.Metadata == "timestamp" && t.IsTimestamp():
		if t.Kind == types.TimestampLtz {
			zone = time.UTC
		}
		return func(m *kafka.Message, v types.Value) {
			m.Time = flow.Time(sameClock(t.Std(v.(int64)), zone).UnixMilli())
		}, nil
	case c.Metadata == "headers":
		_, err := readMetadata(c, zone)
		return setHeaders, err
	}
	return nil, fmt.Errorf("the metadata '%s' is not written as %s; declare it VIRTUAL", c.Metadata, c.Type)
}

func setHeaders(m *kafka.Message, v types.Value) {
	for _, e := range v.([]types.Entry) {
		var h kafka.Header
		h.Key, _ = e.Key.(string)
		if text, ok := e.Value.(string); ok {
			h.Value = []byte(text)
		}
		m.Headers = append(m.Headers, h)
	}
}

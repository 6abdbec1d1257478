package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/weirstream/weir/connectors"
)

// Position selects an offset in each partition. It is resolved when the job starts.
type Position struct {
	kind    positionKind
	at      time.Time
	group   string
	offsets map[string]map[int32]int64
	other   *Position
}

type positionKind uint8

const (
	unset positionKind = iota
	fromEarliest
	fromLatest
	fromTime
	fromGroup
	fromOffsets
	fromNone
)

// Earliest is the oldest retained message.
func Earliest() Position { return Position{kind: fromEarliest} }

// Latest is the first message written after the job started.
func Latest() Position { return Position{kind: fromLatest} }

// At is the first message with a timestamp of t or later. In a partition without one, it is the same as Latest.
func At(t time.Time) Position { return Position{kind: fromTime, at: t} }

// None fails the job if a partition needs it. Use it as the fallback of Committed or Offsets when a missing offset is
// an error.
func None() Position { return Position{kind: fromNone} }

// Committed is the offset that the consumer group has committed. Partitions without one use otherwise.
func Committed(group string, otherwise Position) Position {
	return Position{kind: fromGroup, group: group, other: &otherwise}
}

// Offsets is an explicit offset per topic and partition. Partitions without one use otherwise.
func Offsets(offsets map[string]map[int32]int64, otherwise Position) Position {
	return Position{kind: fromOffsets, offsets: offsets, other: &otherwise}
}

func (s Position) check() error {
	switch s.kind {
	case fromGroup:
		if s.group == "" {
			return fmt.Errorf("kafka: a position: Committed needs the name of a consumer group")
		}
	case fromOffsets:
		for _, topic := range slices.Sorted(maps.Keys(s.offsets)) {
			for p, o := range s.offsets[topic] {
				if p < 0 || o < 0 {
					return fmt.Errorf("kafka: a position: topic %q, partition %d, offset %d: neither may be negative", topic, p, o)
				}
			}
		}
	}
	if s.other != nil {
		return s.other.check()
	}
	return nil
}

// explicit reports whether offsets may come from elsewhere than the partitions themselves.
func (s Position) explicit() bool { return s.kind == fromGroup || s.kind == fromOffsets }

// partition is one of a topic.
type partition struct {
	topic string
	n     int32
}

func (p partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.n) }

// resolve finds the offsets at which to begin.
func (s Position) resolve(ctx context.Context, admin *kadm.Client, committed bool, parts []partition) (map[partition]int64, error) {
	if len(parts) == 0 {
		return nil, nil
	}
	found := make(map[partition]int64, len(parts))
	var left []partition
	switch s.kind {
	case fromOffsets:
		for _, p := range parts {
			if o, ok := s.offsets[p.topic][p.n]; ok {
				found[p] = o
			} else {
				left = append(left, p)
			}
		}
	case fromGroup:
		offsets, err := admin.FetchOffsets(ctx, s.group)
		if err != nil && !errors.Is(err, kerr.GroupIDNotFound) { // some brokers say so of a group that has committed nothing
			return nil, fmt.Errorf("the offsets of group %s: %w", s.group, err)
		}
		for _, p := range parts {
			o, ok := offsets.Lookup(p.topic, p.n)
			if ok && o.Err != nil {
				return nil, fmt.Errorf("the offset of group %s in %v: %w", s.group, p, o.Err)
			}
			if ok && o.At >= 0 {
				found[p] = o.At
			} else {
				left = append(left, p)
			}
		}
	case fromNone:
		return nil, connectors.Permanent(fmt.Errorf("%v has no start offset, neither given nor committed: check the group's name, or "+
			"choose a fallback: Earliest or Latest instead of None ('properties.auto.offset.reset' in SQL)", parts[0]))
	default:
		return found, s.list(ctx, admin, committed, parts, found)
	}
	rest, err := s.other.resolve(ctx, admin, committed, left)
	maps.Copy(found, rest)
	return found, err
}

// list asks the brokers for offsets.
func (s Position) list(ctx context.Context, admin *kadm.Client, committed bool, parts []partition, found map[partition]int64) error {
	var topics []string
	for _, p := range parts {
		topics = append(topics, p.topic)
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	var listed kadm.ListedOffsets
	var err error
	switch {
	case s.kind == fromEarliest, s.kind == unset:
		listed, err = admin.ListStartOffsets(ctx, topics...)
	case s.kind == fromTime:
		listed, err = admin.ListOffsetsAfterMilli(ctx, s.at.UnixMilli(), topics...)
	case committed:
		listed, err = admin.ListCommittedOffsets(ctx, topics...)
	default:
		listed, err = admin.ListEndOffsets(ctx, topics...)
	}
	if err != nil {
		return fmt.Errorf("the offsets of the topics: %w", err)
	}
	for _, p := range parts {
		o, ok := listed.Lookup(p.topic, p.n)
		if ok && o.Err != nil {
			return fmt.Errorf("the offsets of %v: %w", p, o.Err)
		}
		if !ok || o.Offset < 0 {
			return fmt.Errorf("the offsets of %v: the brokers returned none", p)
		}
		found[p] = o.Offset
	}
	return nil
}

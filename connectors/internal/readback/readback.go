package readback

import (
	"context"
	"fmt"
)

// Topics is implemented by kafka.Cluster, which documents the methods.
type Topics interface {
	Contents(ctx context.Context, topics ...string) (map[string]Contents, error)
	ReadExtents(ctx context.Context, extents []Extent, each func(page []Message, rest Extent)) error
}

// Message is a committed message. Value is nil in a tombstone.
type Message struct {
	Topic      string
	Partition  int32
	Offset     int64
	Key, Value []byte
	Source     string // the value of its SourceHeader, if it has one
}

// SourceHeader tells the messages of jobs that write the same tables of different databases to one topic.
const SourceHeader = "weir.source"

// Extent is a range of offsets in a partition. It does not include To.
type Extent struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
}

// Contents describes the messages of a topic, including those that are not committed yet.
type Contents struct {
	Extents   []Extent
	Compacted bool
	// Incomplete says why the topic may have had other messages, apart from compaction. It is empty if it has not.
	Incomplete string
}

// UnreadableError says that the brokers refuse to deliver an Extent, or no longer have it.
type UnreadableError struct {
	Topic string
	Err   error
}

func (e *UnreadableError) Error() string {
	return fmt.Sprintf("kafka: topic %s cannot be read: %v", e.Topic, e.Err)
}
func (e *UnreadableError) Unwrap() error { return e.Err }

package kafka

import (
	"encoding/base64"
	"fmt"

	"github.com/weirstream/weir/connectors"
)

// topicID tells a topic from an earlier one of the same name. It is zero where it is not known: brokers before Kafka 3.1
// do not send it with messages, and the first checkpoints of Weir did not keep it.
type topicID [16]byte

// String is the form that Kafka's tools print.
func (id topicID) String() string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// recreatedError means that a partition's offset belongs to another topic than the one that has its name now.
type recreatedError struct{ was, is topicID }

func (e *recreatedError) Error() string {
	return fmt.Sprintf("the topic was recreated, or this is another cluster (its ID was %v and is %v)", e.was, e.is)
}

// identify compares the ID in a broker's answer with the lane's, and adopts it. It returns nil if the lane's offset is
// valid in that topic. The caller holds mu.
func (f *fetcher) identify(l *lane, id topicID) *recreatedError {
	was := l.id
	if id == (topicID{}) || id == was {
		return nil
	}
	if was == (topicID{}) || f.ignoreTopicID {
		l.id = id
		return nil
	}
	return &recreatedError{was, id}
}

// abandon stops fetching partitions of recreated topics, and then reports them. In that order, and called by run, no
// message fetched from the old offset can arrive after the subtask has moved the partition to another.
func (f *fetcher) abandon(lanes map[*lane]*recreatedError) {
	if len(lanes) == 0 {
		return
	}
	partitions := map[string][]int32{}
	for l := range lanes {
		partitions[l.part.topic] = append(partitions[l.part.topic], l.part.n)
	}
	f.client.RemoveConsumePartitions(partitions)
	f.mu.Lock()
	defer f.mu.Unlock()
	for l, err := range lanes {
		l.id, l.err = err.is, err
	}
}

// idOf returns the ID of the topic that a lane's messages and offsets belong to.
func (f *fetcher) idOf(l *lane) topicID {
	f.mu.Lock()
	defer f.mu.Unlock()
	return l.id
}

// recreated decides what to do about a partition whose topic was recreated. With any Reset it is read from its beginning,
// like a partition that was added: all its messages are newer than those that the job has read.
func (r *splitReader[T]) recreated(err error) error {
	const replica = "if it is a replica with the same offsets, set IgnoreTopicID ('scan.ignore-topic-id' = 'true' in SQL)"
	switch {
	case r.state.end != noEnd:
		return connectors.Permanent(fmt.Errorf("%w, so the job's offsets and its end are invalid in it: run the job "+
			"from scratch; %s", err, replica))
	case r.reader.config.Reset.kind == unset:
		return connectors.Permanent(fmt.Errorf("%w, so offset %d is invalid in it: to read the new topic from its beginning, set Reset "+
			"('properties.auto.offset.reset' = 'earliest' in SQL); %s", err, r.state.next, replica))
	}
	if r.reader.fetcher.relocate(r.lane, Earliest()) {
		r.reader.ctx.Log.Warn("a partition is read from its beginning", "cause", err)
	}
	return nil
}

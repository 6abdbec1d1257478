package kafka

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
)

// lookAgain is how often an idle split looks whether the brokers are still there.
const lookAgain = time.Second

// unreachableAfter is after how long without an answer of any broker people are told. A broker without messages answers within fetchWait.
const unreachableAfter = fetchWait + 2*time.Second

// reader opens splits.
type reader[T any] struct {
	ctx       connectors.ReaderContext
	config    *SourceConfig[T]
	fetcher   *fetcher
	dead      deadLetters
	aligned   *alignedReader // nil without MaxDrift
	decode    func(m *Message, v *T) error
	decodeAll func(m *Message, emit func(v *T)) error
	auto      *autoCommit // nil for none
	// commits are the goroutines of commit.
	commits sync.WaitGroup
}

func (r *reader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	state, err := decodeSplit(s.State)
	if err != nil {
		return nil, fmt.Errorf("kafka: the state of split %s: %w", s.ID, err)
	}
	one := &splitReader[T]{reader: r, state: state, lane: r.fetcher.open(state.part, state.next, state.id)}
	if r.aligned != nil {
		one.standing = r.aligned.add(s.ID)
	}
	if r.ctx.Measure != nil {
		r.ctx.Measure(s.ID, one.progress)
	}
	r.ctx.DescribeSplit(s.ID, one.info())
	if r.decode == nil {
		return &wideReader[T]{splitReader: one}, nil
	}
	return one, nil
}

func (r *reader[T]) Close() error {
	r.finishCommits()
	r.dead.close()
	r.fetcher.close()
	return nil
}

// splitReader reads a partition whose messages hold one record each.
type splitReader[T any] struct {
	reader  *reader[T]
	state   splitState
	lane    *lane
	records []*kgo.Record // taken from the lane, and not emitted yet
	m       Message
	v       T
	waits   int64 // since when the decoder lacks something; 0 for not
	read    connectors.Progress
	// standing is how far it is beside the others; nil where that does not matter. polledFrom is where the present Poll began.
	standing   *standing
	polledFrom int64
}

// next is the next message, nil for none; status is what a Poll comes to then.
func (r *splitReader[T]) next() (m *Message, status connectors.Status, next flow.Time, err error) {
	for {
		if r.standing.ahead() && r.state.next < r.state.end {
			return nil, connectors.Idle, r.reader.ctx.Clock.Now().Add(driftLook), nil
		}
		if len(r.records) == 0 {
			if r.state.next >= r.state.end {
				return nil, connectors.SplitDone, flow.MaxTime, nil
			}
			if to, ok := r.reader.fetcher.moved(r.lane); ok {
				r.reader.ctx.Log.Warn("messages are missing", "partition", r.state.part, "from", r.state.next, "to", to)
				r.state.next, r.state.skip, r.state.id = to, 0, r.reader.fetcher.idOf(r.lane)
			}
			if r.records, err = r.reader.fetcher.take(r.lane); gone(err) {
				err = r.missing(err)
				return nil, connectors.Idle, r.later(), err
			} else if err != nil {
				return nil, connectors.Idle, flow.MaxTime, err
			}
			if len(r.records) > 0 {
				r.state.id = r.reader.fetcher.idOf(r.lane)
			}
			if len(r.records) == 0 && r.state.end != noEnd {
				if to := r.reader.fetcher.skip(r.lane, r.state.next); to > r.state.next {
					r.state.next, r.state.skip = to, 0
					continue
				}
			}
			if len(r.records) == 0 {
				return nil, connectors.Idle, r.later(), nil
			}
		}
		record := r.records[0]
		switch {
		case record.Offset >= r.state.end:
			r.records, r.state.next, r.state.skip = nil, r.state.end, 0
		case record.Attrs.IsControl(), record.Offset < r.state.next:
			r.passed()
		default:
			r.m.set(record)
			return &r.m, connectors.More, flow.MinTime, nil
		}
	}
}

// passed goes on behind the first of the records.
func (r *splitReader[T]) passed() {
	if record := r.records[0]; record.Offset >= r.state.next {
		r.state.next, r.state.skip = record.Offset+1, 0
		if !record.Attrs.IsControl() {
			r.read.Records++
			r.read.Bytes += int64(len(record.Key) + len(record.Value))
		}
	}
	r.records[0].Recycle()
	r.records[0] = nil
	r.records, r.waits = r.records[1:], 0
}

func (r *splitReader[T]) poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	var zero T
	for n := 0; n < most; {
		m, status, next, err := r.next()
		if m == nil || err != nil {
			return status, next, err
		}
		r.v = zero
		if err = r.reader.decode(m, &r.v); err == nil {
			r.gave(&r.v, m.Time)
			emit(&r.v, m.Time)
			n++
		} else if wait, err := r.reject(m, err); wait || err != nil {
			return connectors.Idle, r.later(), err
		}
		r.passed()
	}
	return connectors.More, flow.MinTime, nil
}

func (r *splitReader[T]) pollBatch(values []T, times []flow.Time) (n int, status connectors.Status, next flow.Time, err error) {
	var zero T
	for n < len(values) {
		m, status, next, err := r.next()
		if m == nil || err != nil {
			return n, status, next, err
		}
		values[n] = zero
		if err = r.reader.decode(m, &values[n]); err == nil {
			r.gave(&values[n], m.Time)
			times[n] = m.Time
			n++
		} else if wait, err := r.reject(m, err); wait || err != nil {
			return n, connectors.Idle, r.later(), err
		}
		r.passed()
	}
	return n, connectors.More, flow.MinTime, nil
}

// later is when an idle split is polled again. It is the same time for all splits, so that they share one wake-up.
func (r *splitReader[T]) later() flow.Time {
	step := flow.Duration(lookAgain)
	return (r.reader.ctx.Clock.Now()/step + 1) * step
}

// reject decides what becomes of a message that cannot be read. wait says that the decoder lacks something that it may have later.
func (r *splitReader[T]) reject(m *Message, why error) (wait bool, err error) {
	if errors.Is(why, ErrSkip) {
		return false, nil
	}
	if format.IsUnavailable(why) {
		now := r.reader.ctx.Clock.Nanos()
		if r.waits == 0 {
			r.waits = max(now, 1)
			r.reader.ctx.Log.Warn("messages wait for their decoder", "split", r.state.part, "error", why)
		}
		if time.Duration(now-r.waits) < r.reader.config.Cluster.giveUp() {
			return true, nil
		}
		return false, fmt.Errorf("kafka: %v, offset %d: %w", r.state.part, m.Offset, why)
	}
	if r.reader.dead.topic != "" {
		if err := r.reader.dead.write(&r.reader.config.Cluster, &r.reader.ctx, m, why); err != nil {
			return false, err
		}
	}
	if tell := r.reader.ctx.DeadLetter; tell != nil {
		tell(letterOf(m, why))
	}
	return false, r.reader.ctx.Reject(connectors.Reject{
		Source: partition{m.Topic, m.Partition}.String(), Offset: m.Offset, Reason: why.Error(),
		Data: string(m.Value[:min(len(m.Value), connectors.MaxRejectData)]),
	})
}

func (r *splitReader[T]) Position() []byte { return r.state.encode() }

// progress is what people see of a partition.
func (r *splitReader[T]) progress() connectors.Progress {
	p := r.read
	p.Pending = r.reader.fetcher.pending(r.lane, r.state)
	if r.reader.fetcher.contact.lost(unreachableAfter) != nil {
		p.Pending = connectors.Unreachable
	}
	return p
}

func (r *splitReader[T]) Close() error {
	if r.standing != nil {
		r.standing.leave()
	}
	r.reader.fetcher.drop(r.lane)
	return nil
}

// wideReader reads a partition whose messages hold any number of records.
type wideReader[T any] struct {
	*splitReader[T]
	held []T // records of the message at next behind those emitted
	time flow.Time
}

// poll emits what is held first. A message that gives more than may be emitted is held until it is empty.
func (r *wideReader[T]) poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	for n := 0; n < most; {
		if len(r.held) > 0 {
			r.gave(&r.held[0], r.time)
			emit(&r.held[0], r.time)
			r.held, r.state.skip, n = r.held[1:], r.state.skip+1, n+1
			if len(r.held) == 0 {
				r.passed()
			}
			continue
		}
		m, status, next, err := r.next()
		if m == nil || err != nil {
			return status, next, err
		}
		r.time = m.Time
		made := 0
		err = r.reader.decodeAll(m, func(v *T) {
			if made++; made > r.state.skip {
				r.held = append(r.held, *v)
			}
		})
		if err != nil {
			r.held = nil
			if wait, err := r.reject(m, err); wait || err != nil {
				return connectors.Idle, r.later(), err
			}
		}
		if len(r.held) == 0 {
			r.passed()
		}
	}
	return connectors.More, flow.MinTime, nil
}

// PollBatch implements connectors.BatchReader.
func (r *wideReader[T]) PollBatch(values []T, times []flow.Time) (n int, status connectors.Status, next flow.Time, err error) {
	status, next, err = r.Poll(len(values), func(v *T, t flow.Time) {
		values[n], times[n] = *v, t
		n++
	})
	return n, status, next, err
}

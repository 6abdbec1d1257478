package kafka

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// commitWithin is for how long the offsets of a checkpoint are tried to be committed. Those of the next one take their place.
const commitWithin = 10 * time.Second

// Completed implements connectors.Acknowledged: it commits the offsets of a completed checkpoint to the group, for those who
// watch how far the job has come. The job itself does not need them.
func (r *reader[T]) Completed(_ flow.CheckpointID, splits []connectors.Split) {
	if r.config.Group == "" || r.config.NoCheckpointCommit {
		return
	}
	var offsets kadm.Offsets
	for _, s := range splits {
		if state, err := decodeSplit(s.State); err == nil { // this reader has encoded it
			offsets.AddOffset(state.part.topic, state.part.n, state.next, -1)
		}
	}
	r.commit(offsets, func() {})
}

// commit commits offsets to the group in the background, and then calls done.
func (r *reader[T]) commit(offsets kadm.Offsets, done func()) {
	if r.fetcher.client == nil || len(offsets) == 0 {
		done()
		return
	}
	r.commits.Add(1)
	// Ends by itself, at the latest after commitWithin; Close waits for it.
	go func() {
		defer r.commits.Done()
		defer done()
		ctx, cancel := context.WithTimeout(context.Background(), commitWithin)
		defer cancel()
		if err := kadm.NewClient(r.fetcher.client).CommitAllOffsets(ctx, r.config.Group, offsets); err != nil {
			r.ctx.Log.Warn("the group's offsets are not up to date", "group", r.config.Group, "error", err)
		}
	}()
}

// relocate finds where to go on in a partition whose next message is gone. It asks on another goroutine, and moved tells the answer.
// It returns false if the question has been asked already.
func (f *fetcher) relocate(l *lane, to Position) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if l.moving || l.moved >= 0 {
		return false
	}
	l.moving = true
	// Ends by itself, at the latest when close has ended the client.
	go f.guard(func() {
		found, err := to.resolve(f.client.Context(), kadm.NewClient(f.client), !f.uncommitted, []partition{l.part})
		f.mu.Lock()
		l.moving = false
		if err != nil {
			l.err = fmt.Errorf("cannot find the offset to continue from: %w", err)
		} else {
			l.err, l.moved = nil, found[l.part]
		}
		f.mu.Unlock()
		f.ctx.Wake()
	})
	return true
}

// moved takes the answer of relocate, if there is one, and goes on from there.
func (f *fetcher) moved(l *lane) (offset int64, ok bool) {
	f.mu.Lock()
	offset = l.moved
	f.mu.Unlock()
	if offset < 0 {
		return 0, false
	}
	f.forget(l)
	f.mu.Lock()
	defer f.mu.Unlock()
	l.moved, l.fetched, l.epoch = -1, offset, -1
	f.fresh = append(f.fresh, l)
	return offset, true
}

// gone reports whether the next message of a partition is not there any more.
func gone(err error) bool {
	return errors.Is(err, kerr.OffsetOutOfRange) || errors.As(err, new(*kgo.ErrDataLoss)) || errors.As(err, new(*recreatedError))
}

// missing decides what to do about a partition whose next message is gone.
func (r *splitReader[T]) missing(err error) error {
	if errors.As(err, new(*recreatedError)) {
		return r.recreated(err)
	}
	reset := r.reader.config.Reset
	if reset.kind == unset {
		return connectors.Permanent(fmt.Errorf("%w: the messages from offset %d on were deleted before they were read, or the topic "+
			"was recreated; set Reset ('properties.auto.offset.reset' in SQL) to continue from the earliest "+
			"or latest offset", err, r.state.next))
	}
	r.reader.fetcher.relocate(r.lane, reset)
	return nil
}

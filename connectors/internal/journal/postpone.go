package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/partialcommit"
)

// This file keeps one blocked target from delaying the others. A target is blocked if its table is locked, or the user lacks a privilege.
//
// postpone gives the target a queue, and enqueue saves its steps in the store instead of applying them. resume retries the queues that
// are due, and drain applies their steps in order. While a queue remains, Commit returns a partialcommit.Error, so that the engine calls
// it again even if there is no new checkpoint.

const (
	// A queue is tried again after pauseFactor times as long as its last try took, within these bounds. Other tables wait during a try.
	pauseFactor                 = 4
	shortestPause, longestPause = time.Second, 5 * time.Minute
	// queueTurn is the time after which the commits of other tables go first.
	queueTurn = time.Second
)

// blockage is the text of an Obstacle's error. It hides the error itself, which Store.Do may take for temporary.
type blockage string

func (b blockage) Error() string { return string(b) }

// errCannotQueue says that the queues are full, or that a step must follow several of them. All tables then wait.
var errCannotQueue = errors.New("a step cannot be queued")

// classify turns the error of a step into a blockage, if waiting may cure it. A bounded job has nobody who would grant a privilege.
func (c *committer) classify(err error) error {
	if o := c.store.Obstacle(err); o == Locked || o == Forbidden && !c.options.Bounded {
		return connectors.Permanent(blockage(err.Error()))
	}
	return err
}

// postpone gives the target of a blocked step a queue, unless it has one. The try has begun at began.
func (c *committer) postpone(ctx context.Context, next *commit, s *Step, why blockage, began int64) error {
	now, reason := c.clock.Nanos(), fmt.Sprintf("cannot %s %s: %s", s.Action, s.Table, why)
	return c.update(ctx, next, func(_ context.Context, p *progress) error {
		if p.queuesOf(s) == nil {
			p.Queues = append(p.Queues, &queue{ID: s.Version, Targets: []uint64{s.Target}})
			c.log.Warn("a table is postponed, and its changes wait in "+Table+" until the lock is released or the privilege is granted",
				"reason", reason)
		}
		q := p.queuesOf(s)[0]
		q.Reason, c.retryAt[q.ID] = reason, now+min(max(int64(shortestPause), pauseFactor*(now-began)), int64(longestPause))
		return nil
	})
}

// enqueue saves a step of the commit next, together with its rows, as the last entry of q.
func (c *committer) enqueue(ctx context.Context, q *queue, next *commit, s *Step) error {
	step := *s
	if s.Staged != "" { // that entry is discarded with the commit
		body, err := c.store.Load(ctx, s.Staged)
		if err != nil {
			return err
		} else if body != nil { // otherwise the step is refused when it is applied
			step.body, step.Staged = body, ""
		}
	}
	entry, err := (&commit{Steps: []*Step{&step}, End: next.End}).encode()
	if err != nil {
		return err
	}
	key := q.key(next.Pipeline, q.End)
	q.add(s, len(entry))
	return c.store.Save(ctx, key, entry)
}

// resume applies queued steps for about queueTurn, and returns the result of Commit. last is the last commit that Commit has seen.
// waiting has the committables from that one on, if they could not be queued. If only queues remain, a copy of last without steps stays
// pending as a reminder.
func (c *committer) resume(ctx context.Context, last *commit, waiting [][]byte) error {
	due := func(a, b *queue) int { return cmp.Compare(c.retryAt[a.ID], c.retryAt[b.ID]) }
	rest := &partialcommit.Error{Rest: waiting, Reason: "the tables are catching up"}
	for end := c.clock.Nanos() + int64(queueTurn); len(c.queues) > 0; {
		q, now := slices.MinFunc(c.queues, due), c.clock.Nanos()
		if now < c.retryAt[q.ID] || now >= end {
			rest.Pause, rest.Reason = time.Duration(max(0, c.retryAt[q.ID]-now)), describeQueues(c.queues, waiting != nil)
			break
		}
		c.retryAt[q.ID] = now
		// A long queue slows the source as a long commit does, or it might never catch up.
		ended := announceCommit(c.id, last.Written-min(q.Bytes, c.maxQueued/2))
		err := c.try(ctx, last, func(ctx context.Context, p *progress) (*Step, error) {
			return c.drain(ctx, p, last.Pipeline, q.ID)
		})
		ended()
		if err != nil {
			return err
		}
	}
	switch {
	case waiting != nil:
		return rest
	case len(c.queues) == 0:
		clear(c.retryAt)
		return nil
	}
	reminder := *last
	reminder.Steps = nil
	encoded, err := reminder.encode()
	rest.Rest = [][]byte{encoded}
	return cmp.Or[error](err, rest)
}

func describeQueues(queues []*queue, othersWait bool) string {
	text := queues[0].Reason + "; its changes wait in " + Table
	if len(queues) > 1 {
		var tables []replica.Name
		for _, q := range queues {
			tables = append(tables, q.Tables...)
		}
		text += fmt.Sprintf(", which has those of %d postponed tables %v", len(queues), tables)
	}
	if othersWait {
		return text + ", and all other tables wait for them"
	}
	return text + ", and the other tables continue"
}

// drain applies the next steps of the queue with an ID, and returns the step that has failed, if any. It takes the steps of only one
// commit, so that a refusal rolls back no earlier commit. It removes a queue that is empty.
func (c *committer) drain(ctx context.Context, p *progress, pipeline string, id uint64) (failed *Step, _ error) {
	at := slices.IndexFunc(p.Queues, func(q *queue) bool { return q.ID == id })
	if at < 0 {
		return nil, nil
	}
	q := p.Queues[at]
	from, to := q.keys(pipeline)
	if q.Next == q.End {
		c.log.Info("a postponed table has caught up", "tables", fmt.Sprint(q.Tables))
		p.Queues = slices.Delete(p.Queues, at, at+1)
		return nil, c.store.Discard(ctx, from, to)
	}
	for previous := (*Step)(nil); q.Next < q.End; {
		s, size, err := c.loadQueued(ctx, q.key(pipeline, q.Next))
		if err != nil {
			return nil, err
		}
		alone := c.appliesAlone(s) || !c.store.Transactional() // it may have been staged
		if previous != nil && (alone || s.End != previous.End) {
			break
		}
		if s.Version > q.Version {
			failed, err = c.take(ctx, p, s)
			if err != nil {
				return failed, err
			}
		}
		q.Next, q.Bytes, q.Version, previous = q.Next+1, q.Bytes-size, s.Version, s
		q.Reason = s.Table.String() + " was locked or forbidden, and is catching up"
		if alone {
			break
		}
	}
	if !c.store.Transactional() { // the entries must outlast a failure before the progress is saved
		return nil, nil
	}
	return nil, c.store.Discard(ctx, from, q.key(pipeline, q.Next))
}

func (c *committer) loadQueued(ctx context.Context, key string) (_ *Step, size int64, _ error) {
	entry, err := c.store.Load(ctx, key)
	if err != nil {
		return nil, 0, err
	}
	queued, err := decodeCommit(entry)
	if err != nil || len(queued.Steps) != 1 {
		return nil, 0, connectors.Permanent(fmt.Errorf("the changes of a postponed table were kept in %s as %s, and someone has deleted or "+
			"changed them; start the pipeline with --resync", Table, key))
	}
	return queued.Steps[0], int64(len(entry)), nil
}

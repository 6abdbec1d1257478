package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/timeservice"
)

// committer commits transactions that writers prepared, of this attempt and of others. It runs on the subtask's helper goroutine.
type committer struct {
	self       author
	adopt      bool // the prefix is the job's alone, whatever run used it
	fresh      bool // no checkpoint was restored
	topic      string
	timeout    time.Duration
	interval   time.Duration // between two checkpoints; 0 for none
	acceptLost bool
	parts      int // parallelism
	log        *slog.Logger
	clock      timeservice.Clock
	brokers    *coordinator
	waiting    int64 // since when await has waited for them

	runs  map[lineage]bool    // earlier runs whose transactions are to be cleaned up
	keep  map[string]prepared // transactions of the restored checkpoint, by their ids
	swept int64               // when that was done last

	siblings map[string]sibling // by their ids; see committer_siblings.go
}

// sweepEvery is how often transactions of lost attempts are looked for: a process that is cut off from the job, but not from the brokers,
// may begin some after others have taken over.
const sweepEvery = 30 * time.Second

func (c *committer) Commit(ctx context.Context, committables [][]byte) error {
	if err := c.brokers.connect(ctx); err != nil {
		return err
	}
	if len(c.siblings) > 0 && len(committables) > 0 {
		if err := c.abortReplaced(ctx); err != nil {
			c.log.Warn("transactions of lost attempts may be open, and will be looked for again", "error", err)
		}
	}
	if err := c.commit(ctx, committables); err != nil || time.Duration(c.clock.Nanos()-c.swept) < sweepEvery {
		return err
	}
	if err := c.sweep(ctx, false); err != nil {
		c.log.Warn("transactions of lost attempts may be open, and will be looked for again", "error", err)
	}
	return nil
}

func (c *committer) commit(ctx context.Context, committables [][]byte) error {
	for _, b := range committables {
		p, err := decodePrepared(b)
		if err != nil {
			return connectors.Permanent(fmt.Errorf("kafka: a transaction in the checkpoint: %w", err))
		}
		err = c.brokers.commit(ctx, p)
		switch {
		case err == nil:
			continue
		case errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
			return connectors.Permanent(fmt.Errorf("kafka: commit of transaction %s: %w", p.id, err))
		case !over(err):
			return fmt.Errorf("kafka: commit of transaction %s: %w", p.id, err)
		}
		done, look := c.brokers.marked(ctx, p)
		if look != nil {
			return look
		}
		if done {
			continue
		}
		lost := fmt.Errorf("kafka: %d messages to topic %s are lost: transaction %s, begun at %v for checkpoint %d, was aborted before "+
			"it could be committed, as the brokers do after its timeout (TransactionTimeout, here %v): %w. Start from a checkpoint "+
			"before that one to write them again, or set AcceptLost ('sink.accept-lost' in SQL) to "+
			"continue without them", p.messages, p.topic, p.id, time.UnixMilli(p.at).UTC().Format(time.RFC3339), p.checkpoint, c.timeout, err)
		if !c.acceptLost {
			return connectors.Permanent(lost)
		}
		c.log.Error("continuing despite lost messages", "error", lost)
	}
	return nil
}

// Recover aborts the transactions that lost attempts have left open, so that nobody who reads the topics waits for them.
func (c *committer) Recover(ctx context.Context, r connectors.Recovery) error {
	if err := c.await(ctx); err != nil {
		return err
	}
	if err := c.brokers.checkTimeout(ctx, c.timeout, c.interval); err != nil {
		return err
	}
	c.runs, c.siblings = map[lineage]bool{}, map[string]sibling{}
	resumed := false
	for _, b := range r.States {
		s, err := decodeState(b)
		if err != nil {
			return connectors.Permanent(fmt.Errorf("kafka: a writer's state in the checkpoint: %w", err))
		}
		c.runs[s.lineage] = c.runs[s.lineage] || s.prefix == c.self.prefix
		resumed = s.run != c.self.run
	}
	if err := c.spare(r.Committables); err != nil {
		return err
	}
	return c.sweep(ctx, resumed)
}

// await connects. Brokers that are away at the start are tried for GiveUp, over all calls.
func (c *committer) await(ctx context.Context) error {
	clock := timeservice.Wall{}
	c.waiting = cmp.Or(c.waiting, max(clock.Nanos(), 1))
	for try, pauses := 1, startBackoff(); ; try++ {
		err := c.brokers.connect(ctx)
		if !unreachable(err, try) || time.Duration(clock.Nanos()-c.waiting) > c.brokers.cluster.giveUp() || !pauses.Wait(ctx) {
			return err
		}
	}
}

// cleanUp ends the transactions of a run that has ended, but for those of savepoints.
func (c *committer) cleanUp(ctx context.Context, r connectors.Remains) error {
	if err := errors.Join(c.brokers.connect(ctx), c.spare(slices.Concat(r.Checkpoint.Committables, r.Saved))); err != nil {
		return err
	}
	c.adopt = false // other runs are not this one's to end: its successor may be running
	var errs []error
	for one := range slices.Chunk(r.Checkpoint.Committables, 1) { // a lost one must not keep the others open
		errs = append(errs, c.commit(ctx, one))
	}
	return errors.Join(append(errs, c.sweep(ctx, false), c.checkSaved(ctx, r.Saved))...)
}

// checkSaved returns an error if a transaction of a savepoint is neither open nor committed.
func (c *committer) checkSaved(ctx context.Context, committables [][]byte) error {
	for _, b := range committables {
		p, err := decodePrepared(b)
		if err != nil {
			return err
		}
		all, err := c.brokers.admin().DescribeTransactions(ctx, p.id)
		if err != nil {
			return fmt.Errorf("kafka: transaction %s: %w", p.id, err)
		}
		if now := all[p.id]; now.State == "Ongoing" && now.ProducerID == p.producer && now.ProducerEpoch == p.epoch {
			continue
		}
		if done, err := c.brokers.marked(ctx, p); err != nil || !done {
			return cmp.Or(err, fmt.Errorf("kafka: transaction %s of a savepoint was aborted: start the next job from the last checkpoint", p.id))
		}
	}
	return nil
}

// spare notes the transactions that must not be aborted.
func (c *committer) spare(committables [][]byte) error {
	c.keep = map[string]prepared{}
	for _, b := range committables {
		p, err := decodePrepared(b)
		if err != nil {
			return connectors.Permanent(fmt.Errorf("kafka: a transaction in the checkpoint: %w", err))
		}
		c.keep[p.id] = p
	}
	return nil
}

// sweep aborts the transactions of lost writers. With siblings, those include other runs of the same origin that write to the topic:
// such a run began from this savepoint or a related one, and this run replaces it.
func (c *committer) sweep(ctx context.Context, siblings bool) error {
	c.swept = c.clock.Nanos()
	open, err := c.brokers.open(ctx, c.self.prefix+"/")
	if errors.Is(err, kerr.UnsupportedVersion) {
		c.log.Warn("these brokers cannot list transactions: what a lost attempt left open blocks readers until its time-out", "timeout", c.timeout)
		return nil
	}
	if err != nil {
		return fmt.Errorf("kafka: the open transactions: %w", err)
	}
	for _, id := range open {
		a, _, ours := parseName(c.self.prefix, id)
		if !ours || a.subtask%c.parts != c.self.subtask {
			continue
		}
		lost := c.lost(a)
		if !lost && siblings && a.run != c.self.run && a.root() == c.self.root() && a.step == c.self.step {
			if lost, err = c.noteSibling(ctx, id); err != nil {
				return err
			}
		}
		if !lost {
			continue
		}
		if p, kept := c.keep[id]; kept {
			again, err := c.brokers.usedAgain(ctx, p)
			if err != nil {
				return err
			}
			if !again { // it is still to be committed
				continue
			}
		}
		if err := c.brokers.abort(ctx, id); err != nil {
			return fmt.Errorf("kafka: abort of transaction %s, which a lost attempt left open: %w", id, err)
		}
		c.log.Info("aborted a transaction that a lost attempt left open", "transaction", id)
	}
	return nil
}

// lost reports whether a writer is gone, and what it left is this step's to clean up.
func (c *committer) lost(a author) bool {
	sameStep := a.step == c.self.step || a.step == ""
	if a.run == c.self.run {
		return sameStep && a.attempt < c.self.attempt
	}
	return c.runs[a.lineage] || c.adopt && (sameStep || c.fresh) // another step may have restored its transactions
}

func (c *committer) Close() error {
	c.brokers.close()
	return nil
}

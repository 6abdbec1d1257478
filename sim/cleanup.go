package sim

import (
	"context"
	"fmt"
	"slices"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
)

// cleanUp does what weir cleanup does for the directory of a job that has ended: it commits the transactions of the newest
// checkpoint, and aborts the others of its run. It returns the kind of the command.
func (o *operator) cleanUp(dir string) string {
	c := o.cluster
	last, err := inspect.OpenIn(c.store, dir, dir)
	if err == nil {
		err = last.CheckNewest()
	}
	var sinks []connectors.Recovery
	if err == nil {
		sinks, err = last.SinkStates()
	}
	if err != nil {
		c.world.trace.note("cleanup", "%s: %v", dir, err)
		return "cleanup, refused"
	}
	var keep []string
	for _, s := range sinks {
		for _, committable := range s.Committables {
			keep = append(keep, string(committable))
		}
	}
	c.world.trace.note("cleanup", "%s at %v", dir, last.ID)
	for _, sink := range o.sinks {
		committed, aborted := sink.end(last.Run, keep)
		c.faults.kinds["cleanup, transactions committed"] += committed
		c.faults.kinds["cleanup, transactions aborted"] += aborted
	}
	return "cleanup"
}

// transactionalSink is a collector whose prepared output can be aborted, like a Kafka transaction.
type transactionalSink struct {
	*memory.Collector[string]
	open    []transaction
	aborted []string
}

// transaction is output that a run has prepared. Its name is the committable.
type transaction struct{ run, name string }

func newTransactionalSink() *transactionalSink {
	return &transactionalSink{Collector: memory.Collect[string]()}
}

// end commits the open transactions of a run that are in keep, and aborts its others.
func (s *transactionalSink) end(run string, keep []string) (committed, aborted int) {
	for _, t := range slices.Clone(s.open) {
		switch {
		case t.run != run:
		case slices.Contains(keep, t.name):
			if err := s.Commit(context.Background(), [][]byte{[]byte(t.name)}); err != nil {
				panic(err) // an open transaction can be committed
			}
			committed++
		default:
			s.forget(t.name)
			s.aborted = append(s.aborted, t.name)
			aborted++
		}
	}
	return committed, aborted
}

func (s *transactionalSink) forget(name string) {
	s.open = slices.DeleteFunc(s.open, func(t transaction) bool { return t.name == name })
}

func (s *transactionalSink) Writer(c connectors.WriterContext, states [][]byte) (connectors.Writer[string], error) {
	w, err := s.Collector.Writer(c, states)
	return transactionalWriter{w, s, c.Run}, err
}

func (s *transactionalSink) Committer(connectors.WriterContext) (connectors.Committer, error) {
	return s, nil
}

// Commit fails the job if it needs a transaction that was aborted, because that output is lost.
func (s *transactionalSink) Commit(ctx context.Context, committables [][]byte) error {
	for _, name := range committables {
		if slices.Contains(s.aborted, string(name)) {
			return connectors.Permanent(fmt.Errorf("cleanup has aborted the transaction %s", name))
		}
		s.forget(string(name))
	}
	committer, err := s.Collector.Committer(connectors.WriterContext{})
	if err != nil {
		return err
	}
	return committer.Commit(ctx, committables)
}

func (s *transactionalSink) Close() error { return nil }

type transactionalWriter struct {
	connectors.Writer[string]
	sink *transactionalSink
	run  string
}

func (w transactionalWriter) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	committables, err := w.Writer.Prepare(id, last)
	for _, name := range committables {
		w.sink.open = append(w.sink.open, transaction{w.run, string(name)})
	}
	return committables, err
}

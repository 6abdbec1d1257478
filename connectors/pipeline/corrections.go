package pipeline

import (
	"slices"
	"time"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/pipeline/internal/reconcile"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// This file connects the Kafka sink's messageWriter to package reconcile. When a table is copied again, a repair compares that copy with
// the messages in the topic, and writes the difference as additional messages, the corrections. Repairs run on the writer's goroutine, in
// short turns between the changes from the source's log.

// correctionHeader marks the messages that report no change of the source's log.
var correctionHeader = kafka.Header{Key: "weir.correction", Value: []byte("true")}

// repairTurn is for how long repairs hold up the changes of the log. They then wait for as long.
const repairTurn = 5 * time.Millisecond

// followTable passes on a batch that reports a change of a table, after the writer has applied it.
func (w *messageWriter) followTable(b *replica.Batch) {
	switch t := w.tables[b.Table.ID]; {
	case b.Kind == replica.Drop:
		w.repairs.Drop(b.Table.ID)
	case b.Kind == replica.Truncate:
		w.repairs.Truncate(b.Table)
	case b.Kind == replica.Reload && w.schemas.Corrects:
		for i, to := range t.Targets {
			delete(w.topics.access, t.targets[i].topic)
			w.repairs.Reload(b, t.Shown, to, t.targets[i].topic)
		}
	}
}

// noteChange passes a change to the repair of t.targets[target]. written says that the caller will also write the change as a message.
func (w *messageWriter) noteChange(t *messageTable, target int, c change, origin []byte, written bool) error {
	to, key := &t.targets[target], ""
	if written { // the repair may outlast the table, so it must not count a refused message
		if err := w.checkSize(to, w.compose(to, c.keys[target], c, origin)); err != nil {
			return err
		}
	}
	rows := reconcile.Change{Before: string(c.before), After: string(c.after), Replaces: c.op == operators.UpdateAfter && c.before == nil}
	if len(t.Key) > 0 {
		key = string(c.keys[target])
	} else if written && c.before != nil {
		insert := func(row reconcile.Change) error {
			return w.sendCorrection(to, c.keys[target], row, w.correctionOrigin())
		}
		if err := w.repairs.Advance(t.ID, to.name, rows.Before, insert); err != nil {
			return err
		}
	}
	if rows.Before != rows.After {
		w.repairs.Note(t.ID, to.name, key, rows, written)
	}
	return nil
}

func (w *messageWriter) correctionOrigin() []byte {
	if w.sink.connector == "" {
		return nil
	}
	return w.sink.appendOrigin(nil, &replica.Origin{Snapshot: true}, w.clock.Now())
}

func (w *messageWriter) sendCorrection(to *messageTarget, key []byte, rows reconcile.Change, origin []byte) error {
	c := change{op: operators.UpdateAfter, before: []byte(rows.Before), after: []byte(rows.After), read: origin != nil, correction: true}
	if rows.Before == "" {
		c.op, c.before = operators.Insert, nil
	} else if rows.After == "" {
		c.op, c.after = operators.Delete, nil
	}
	return w.send(to, key, c, origin)
}

// corrector returns a function that writes corrections to the only target of a table. For a row without a key, the message's key has only
// the target's name. It serves as reconcile.Config.Corrector.
func (w *messageWriter) corrector(table *replica.Table) (func(string, reconcile.Change) error, error) {
	t, err := w.sink.newTable(&replica.Shown{Table: *table})
	if err != nil {
		return nil, err
	}
	if err := w.checkTopics(t); err != nil {
		return nil, err
	}
	to, origin := &t.targets[0], w.correctionOrigin()
	encode, err := w.sink.keys.Encoder(formats.Schema{Fields: []types.Field{tableIDField}})
	if err != nil {
		return nil, err
	}
	onlyName, err := encode(nil, &column.Batch{N: 1, Columns: []column.Column{{Texts: []string{to.name}}}}, 0)
	return func(key string, rows reconcile.Change) error {
		if key == "" {
			return w.sendCorrection(to, onlyName, rows, origin)
		}
		return w.sendCorrection(to, []byte(key), rows, origin)
	}, err
}

// repair gives the repairs a turn, if one is due.
func (w *messageWriter) repair() (err error) {
	clock := timeservice.Wall{}
	if !w.repairs.Busy() || clock.Nanos() < w.nextTurn {
		return nil
	}
	for more, end := true, clock.Nanos()+int64(repairTurn); more && err == nil; more = more && clock.Nanos() < end {
		more, err = w.repairs.Step()
	}
	w.nextTurn = clock.Nanos() + int64(repairTurn)
	return err
}

func (w *messageWriter) Flush() error {
	if !w.ending {
		if err := w.repair(); err != nil {
			return w.restartable(err)
		}
	}
	return w.restartable(w.Writer.Flush())
}

// FlushDue implements connectors.Deferrer.
func (w *messageWriter) FlushDue() flow.Time {
	if w.repairs.Busy() {
		return w.clock.Now().Add(flow.Time(repairTurn.Milliseconds()))
	}
	return w.WrappedWriter.FlushDue()
}

func (w *messageWriter) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	w.ending = last
	if err := w.reviewTopics(); err != nil {
		return nil, err
	}
	committables, err := w.Writer.Prepare(id, last)
	return committables, w.restartable(err)
}

func (w *messageWriter) Close() error {
	w.repairs.Close()
	return w.Writer.Close()
}

// repairStatus has the results of reconcile.Status.
type repairStatus struct {
	pending  []uint64
	warnings []string
}

func (s *repairStatus) read(state []byte) error {
	pending, warnings, err := reconcile.Status(state)
	s.pending, s.warnings = append(s.pending, pending...), append(s.warnings, warnings...)
	return err
}

// addTo keeps a table from counting as following until its corrections are written.
func (s *repairStatus) addTo(p *cdcprogress.Progress) {
	p.Warnings = append(p.Warnings, s.warnings...)
	for i, t := range p.Tables {
		if t.Phase == cdcprogress.Following && slices.Contains(s.pending, t.ID) {
			p.Tables[i].Phase = cdcprogress.CatchingUp
		}
	}
}

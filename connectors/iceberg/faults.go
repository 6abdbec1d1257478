package iceberg

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"sync"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
)

// This file stops a pipeline's table that a writer or the committer finds broken, and lets a new copy resume it (I12).
//
// A fault is a lasting failure of one table, as opposed to an outage; diagnosis.go tells them apart. An epoch numbers
// the periods between a table's faults, and each committable carries its epoch. A target is the distributor's record of
// an Iceberg table, and its sources are the database's tables that are copied into it. A target is a mirror if a new
// copy would restore all its rows. Any other target has a fault only if it is gone, because a new copy would erase
// rows.
//
// A fault passes through the sink's stages, in the order of this file:
//
//   - A writer that finds it discards the table's files, and reports the fault in place of them (indexedTable.abandon).
//   - The committer adds a fault that it finds directly to the faultList (tablesCommitter.abandon). The remaining
//     commits of a listed epoch are dropped.
//   - At its next barrier, the distributor stops the table's sources, and begins the next epoch (stopAtFault).
//   - A new copy of the table clears the fault (target.resume).

// fault ends an epoch of a table.
type fault struct {
	Epoch  int    `json:"epoch"`
	Reason string `json:"reason"`
}

// faultsPrefix tells the faults from the other state of the gatherer.
const faultsPrefix = "iceberg.faults/1\n"

// faultList has the last fault of each table, by UUID. The gatherer keeps it in its state.
type faultList struct {
	// Guards tables: the distributor, the gatherer and the committer share a slot, but no goroutine.
	mu     sync.Mutex
	tables map[string]fault
}

// add records a fault, unless the table already has one of the same or a later epoch.
func (l *faultList) add(uuid string, f fault) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tables == nil {
		l.tables = map[string]fault{}
	}
	if old, known := l.tables[uuid]; !known || old.Epoch < f.Epoch {
		l.tables[uuid] = f
	}
}

// ending reports whether an epoch of a table has ended. If so, it returns the table's last fault, which may be of a
// later epoch.
func (l *faultList) ending(uuid string, epoch int) (_ fault, ended bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f, known := l.tables[uuid]
	return f, known && f.Epoch >= epoch
}

// voids reports whether a committable belongs to an epoch that has ended.
func (l *faultList) voids(c *committable) bool {
	_, ended := l.ending(c.Table, c.Indexed.Epoch)
	return ended
}

// states encodes the faults as one entry of the gatherer's state. It returns no entry if there is no fault.
func (l *faultList) states() [][]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tables) == 0 {
		return nil
	}
	return [][]byte{append([]byte(faultsPrefix), mustJSON(l.tables)...)}
}

// restore adds the faults of a state that states has encoded. It reports false for any other state of the gatherer.
func (l *faultList) restore(state []byte) bool {
	var all map[string]fault
	encoded, ok := bytes.CutPrefix(state, []byte(faultsPrefix))
	if !ok || json.Unmarshal(encoded, &all) != nil {
		return false
	}
	for uuid, f := range all {
		l.add(uuid, f)
	}
	return true
}

// diagnose returns the reason of a fault, or "" if err is not one. mirror is as in diagnosis.
func (t *indexedTable) diagnose(ctx context.Context, err error, mirror bool) string {
	return diagnosis{sink: t.operator.sink, catalog: t.tables.catalog, table: t.Table, uuid: t.uuid, mirror: mirror}.reason(ctx, err)
}

// prefetch reloads the metadata of a table whose files the writer has just sealed, that is, completed for a commit.
// That happens for several tables in parallel, whereas their next rows would load them one after another.
//
// A failure matters only if the sealed files may be lost. If the table is gone, prefetch abandons it. If there is an
// outage, as when the warehouse is unmounted, it returns the error.
func (t *indexedTable) prefetch(ctx context.Context) error {
	_, err := t.tables.reload(ctx)
	switch {
	case err == nil:
		return nil
	case isGone(err):
		return t.abandon(ctx, err)
	case t.diagnose(ctx, err, true) == "":
		return t.Table.failure(t.operator.sink.restartable(err))
	}
	t.tables.table = nil // the next rows load it again
	return nil
}

// abandon handles a writer's error. If that is a fault, it discards all that the writer has for the table's next
// commit, puts the fault in its place, and returns nil. The writer then ignores the table's rows until a new copy
// begins. Any other error is returned, to fail the subtask.
func (t *indexedTable) abandon(ctx context.Context, err error) error {
	reason := t.diagnose(ctx, err, t.binding.Mirror)
	if reason == "" {
		return t.Table.failure(t.operator.sink.restartable(err))
	}
	t.ctx.Log.Warn("a table cannot be written", "table", t.Table.String(), "error", err)
	t.discard()
	t.sealed = []committable{{Table: t.uuid, Indexed: &indexedCommit{Epoch: t.binding.Epoch, Fault: reason}}}
	t.abandoned, t.files, t.tables.table = true, nil, nil
	t.copying, t.truncated, t.ambiguous, t.ends, t.change = false, false, false, false, nil
	return nil
}

// failed handles an error that has occurred while a piece, which is a batch of rows or a change of one table, was
// written to t. If the error is that of spilling another table's rows to make room, that table is abandoned instead.
func (o *indexedWriter) failed(t *indexedTable, err error) {
	if spilled, ok := errors.AsType[*spillError](err); ok {
		t = o.active[slices.IndexFunc(o.active, func(t *indexedTable) bool { return &t.writer == spilled.writer })]
	}
	ctx, cancel := stopping(o.ctx)
	defer cancel()
	if err := t.abandon(ctx, err); err != nil {
		o.ctx.Fail(err)
	}
	o.emitSealed(t, flow.MinTime)
	o.active = slices.DeleteFunc(o.active, func(other *indexedTable) bool { return other == t })
}

// abandon handles the error of committing some committables to a table. If that is a fault, it records the fault and
// reports true, and the caller drops the committables.
func (c *tablesCommitter) abandon(ctx context.Context, uuid string, committables [][]byte, err error) bool {
	t := c.tables[uuid]
	pending := func(path string) bool {
		return slices.ContainsFunc(committables, func(encoded []byte) bool { return bytes.Contains(encoded, mustJSON(path)) })
	}
	reason := diagnosis{c.tablesSink, t.catalog, t.Table, uuid, t.mirror, pending}.reason(ctx, err)
	if reason != "" {
		c.ctx.Log.Warn("the commits to a table are dropped", "error", err)
		c.faults.add(uuid, fault{t.epoch, reason})
	}
	return reason != ""
}

// stopAtFault does nothing unless a fault has ended the target's epoch. It then begins the next epoch, and stops the
// target's sources.
func (d *distributor) stopAtFault(t *target) error {
	f, ended := d.sink.faults.ending(t.UUID, t.Epoch)
	if !ended {
		return nil
	}
	t.Epoch, t.Fault, d.life.Changed = f.Epoch+1, f.Reason, true
	return d.life.StopSources(t, d.tableOf(t.Name).failure(errors.New(f.Reason)))
}

// isMirror reports whether a target has only rows that its sources have. t is nil for a new one.
func (d *distributor) isMirror(t *target, source *replica.Table) bool {
	return !d.options.Archives(source) && (t == nil || !t.Inherited && !t.SoftDeletes)
}

// refuseBroken turns err into a replica.Refusal if the diagnosis blames the table, so that the other tables can continue.
func (d *distributor) refuseBroken(b *replica.Batch, name replica.Name, err error) error {
	if err == nil || errors.As(err, new(replica.Refusal)) {
		return err
	}
	ctx, cancel := stopping(d.ctx)
	defer cancel()
	t, known := d.life.Named(name)
	examined := diagnosis{sink: d.sink, catalog: d.catalog, table: d.tableOf(name), mirror: b.Requested() || d.isMirror(t, b.Table)}
	if known {
		examined.uuid = t.UUID
	} else if _, loadErr := d.catalog.load(ctx, name.Database, name.Table); errors.Is(loadErr, ErrNotExist) { // its creation has failed
		return err
	}
	if reason := examined.reason(ctx, err); reason != "" {
		return refusef("%s", reason)
	} else if known {
		return d.sink.restartable(err)
	}
	return err
}

// mayReturn reports whether a missing table may reappear, because its absence looks like an outage, such as an unmounted warehouse.
func (d *distributor) mayReturn(ctx context.Context, absent *target, source *replica.Table) bool {
	examined := diagnosis{sink: d.sink, catalog: d.catalog, table: d.tableOf(absent.Name), mirror: d.isMirror(absent, source)}
	return d.sink.isolates && !d.sink.config.SkipLostCommits && examined.reason(ctx, ErrNotExist) == ""
}

// resume clears the fault of a target whose sources are announced again. It refuses unless they start with a new copy,
// because the dropped commits have lost rows. Those commits may also have had schema changes, so it returns the change
// from the schema of loaded, the table in the catalog, to the target's.
func (t *target) resume(loaded *table, start replica.Start) (*schemaChange, error) {
	if start != replica.CopiesRows {
		return nil, refusef("%s", t.Fault)
	}
	if _, err := loaded.currentFiles(); err != nil { // the commit of the copy would fail
		return nil, err
	}
	c, current := &schemaChange{LastID: t.LastID, Key: append([]int{}, t.Key...)}, loaded.schema(loaded.CurrentSchema).Fields
	for _, f := range t.Stored {
		switch was := fieldWithID(current, f.ID); {
		case slices.Contains(t.Foreign, f.ID):
		case was == nil:
			c.Add = append(c.Add, f)
		case !reflect.DeepEqual(*was, f):
			c.Alter = append(c.Alter, f)
		}
	}
	for _, f := range current {
		if t.IndexOf(f.ID) < 0 {
			c.Drop = append(c.Drop, f.ID)
		}
	}
	t.Fault = ""
	return c, nil
}

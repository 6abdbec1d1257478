package pipeline

import (
	"cmp"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/state"
)

// maxHeldBytes bounds the text of the rows that wait for their batches to fill.
const maxHeldBytes = 4 << 20

// converter is the operator that turns the source's events into typed batches, one table in each. It emits what it holds before
// each barrier, so its only state is the tables that it has stopped, the copies that are due, and the owners of merged keys.
type converter struct {
	operators.Stateless
	*definition
	in   operators.Input[database.Event]
	out  operators.Output[replica.Batch]
	emit operators.Next[replica.Batch]

	ctx   *operators.Context
	stops *replica.Stops
	now   func() time.Time
	// refuse is called for a table whose schema or rows cannot be converted. Its held rows are discarded.
	refuse func(t *replica.Table, reason error)

	tables    map[uint64]*tableRows
	holding   []*tableRows
	heldBytes int
	changed   flow.Time       // the commit time of the first change since the last Flush, which is the timestamp of the batches; or 0
	origin    *replica.Origin // of the held rows; nil unless the sink asks for it
	orders    map[keySpace]*keyOrder
	owners    *owners                  // nil if the sink replaces no rows by key, or gets no deletes
	compacted map[replica.Name]bool    // the topics that were looked up in this attempt
	resyncing string                   // the mode of a resync whose snapshots are not complete
	renamed   map[uint64]renameRequest // by table, until its copy begins
	copies    map[uint64]*laterCopy    // nil unless the sink corrects its targets
	copied    bool                     // the held rows are those of a later copy
}

// tableRows collects the rows of one table.
type tableRows struct {
	*mappedTable
	evaluator *evaluator    // nil without a transform
	rows      *formats.Rows // nil while it holds none
	spaces    []keySpace    // nil if no other table can have its keys
	orders    []*keyOrder   // one for each of spaces
	members   []*member     // likewise, if there are owners
}

func (c *converter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

func (c *converter) Open(ctx *operators.Context) (err error) {
	next := c.out.Next()
	c.ctx, c.tables = ctx, map[uint64]*tableRows{}
	c.emit = func(b *replica.Batch, _ flow.Time) {
		b.Origin, b.Copied = c.origin, c.copied
		next(b, cmp.Or(c.changed, flow.MinTime))
	}
	c.orders, c.compacted = map[keySpace]*keyOrder{}, map[replica.Name]bool{}
	c.now, c.refuse = func() time.Time { return ctx.Clock.Now().Std() }, c.stop
	c.in.Record = func(e *database.Event, _ flow.Time) {
		if c.capture.Origins {
			c.noteOrigin(e)
		}
		if c.copies != nil {
			c.followCopies(e)
		}
		if c.changed == 0 {
			c.changed = e.Time
		}
		c.noteReplay(e)
		if e.Kind == database.EventReload || e.Kind == database.EventDrop {
			delete(c.renamed, e.Table.ID)
		}
		if kind, changes := changeKind(e.Kind); kind == replica.Reload && e.Repeats {
			c.warnOfRepeating(e.Table)
		} else if changes {
			c.change(kind, e)
		} else if e.Kind == database.EventConsistent {
			c.resyncing = ""
			c.logUnmatchedRules()
		} else if e.Table != nil && !c.stops.Stopped(e.Table.ID) {
			c.take(e)
		}
	}
	if err := cmp.Or(c.openResync(), c.openRenames(), c.openCopies()); err != nil {
		return err
	}
	c.stops, err = replica.OpenStops(ctx, c.options)
	if _, compacts := c.sink.(compactor); err == nil && (compacts || c.keepsTables()) && !c.options.Bounded {
		c.owners, err = openOwners(ctx, c.tracksKeys)
	}
	return err
}

// warnOfRepeating reports a change of a table whose rows the database has not logged, if the sink is a log.
func (c *converter) warnOfRepeating(s *database.TableSchema) {
	consequence := "its rows are written again, as updates with equal old and new rows, and no message deletes those that it no longer has"
	if len(s.Key) == 0 {
		consequence = "it has no key, so its rows are not written again"
	} else if c.corrects() {
		consequence = "it is copied again, and its topics get the difference"
	}
	c.ctx.Log.Warn(c.tableID(s.TableName) + " may have changed in a way that the database does not log; " + consequence)
}

// tracksKeys is owners.tracks. A compacted topic counts as a table. Any other is a log, which must get every change.
func (c *converter) tracksKeys(m *member, shared bool) bool {
	topics, isLog := c.sink.(compactor)
	if !isLog {
		return shared || c.merges(m.Source, m.Target)
	}
	compacted, known := c.compacted[m.Target]
	if known || !shared {
		return compacted
	}
	compacted, err := topics.compacts(m.Target, c.ctx.Log)
	if err != nil {
		c.ctx.Fail(err)
	}
	c.compacted[m.Target] = compacted
	return compacted
}

// noteReplay follows whether the source is replaying its log over a snapshot.
func (c *converter) noteReplay(e *database.Event) {
	if c.owners != nil && (e.Kind == database.EventRead || e.Kind == database.EventConsistent) {
		c.owners.Replaying = e.Kind == database.EventRead
	}
}

func (c *converter) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	c.stops.Snapshot(c.ctx, s)
	c.snapshotResync(s)
	c.snapshotRenames(s)
	c.snapshotCopies(s)
	if c.owners == nil {
		return nil
	}
	return c.owners.snapshot(s)
}

func (c *converter) stop(t *replica.Table, reason error) {
	c.forgetKeys(t.ID)
	if err := c.stops.Stop(t, reason); err != nil {
		c.ctx.Fail(err)
	} else if c.keepsTables() {
		c.emit(&replica.Batch{Kind: replica.Halt, Table: &replica.Table{ID: t.ID, Source: t.Source}}, flow.MinTime)
	}
}

func (c *converter) forgetKeys(table uint64) {
	if c.owners != nil {
		c.owners.leave(table)
	}
}

// logUnmatchedRules warns of routes and transforms without a table. A stopped table may not be among those that it knows.
func (c *converter) logUnmatchedRules() {
	if c.stops.States() != nil {
		return
	}
	var ids []string
	for _, t := range c.tables {
		ids = append(ids, t.Source)
	}
	for _, warning := range c.unmatchedRules(ids) {
		c.ctx.Log.Warn(warning)
	}
}

// nameOf returns a table with only its ID and name.
func (c *converter) nameOf(s *database.TableSchema) *replica.Table {
	return &replica.Table{ID: s.ID, Source: c.tableID(s.TableName)}
}

// Flush implements operators.Flusher.
func (c *converter) Flush() {
	for _, t := range c.holding {
		c.flush(t)
		t.rows = nil
		for _, o := range t.orders {
			clear(o.holders)
		}
	}
	c.holding, c.heldBytes, c.changed = c.holding[:0], 0, 0
}

// EmitDeferred implements operators.Deferrer.
func (c *converter) EmitDeferred() {
	c.Flush()
	if c.owners != nil {
		c.owners.refuseIncomplete(c.refuse)
		c.owners.warnOfUnrecorded()
		c.owners.sweep()
	}
}

func (c *converter) Finish() bool {
	c.Flush()
	return true
}

func (c *converter) flush(t *tableRows) {
	if t.rows != nil && t.rows.Len() > 0 {
		c.emitRows(t, t.rows.Take())
	}
}

func (c *converter) emitRows(t *tableRows, rows column.Batch) {
	if t.evaluator != nil {
		result, err := t.evaluator.apply(&rows)
		if err != nil {
			t.rows = nil
			c.refuse(t.Table, fmt.Errorf("the transform of %s: %w", t.Source, err))
			return
		}
		rows = column.Batch{}
		rows.Gather(column.Forms(t.Types()), &result, result.Rows)
	}
	switch {
	case rows.N == 0:
		c.explainFiltered(t)
	case t.members != nil:
		c.owners.pass(t, &rows, c.emit)
	default:
		c.emit(&replica.Batch{Table: t.Table, Rows: rows}, flow.MinTime)
	}
}

// changeKind returns the kind of batch for an event that reports a change of a table.
func changeKind(kind database.EventKind) (_ replica.Kind, changes bool) {
	switch kind {
	case database.EventSchema:
		return replica.Schema, true
	case database.EventTruncate:
		return replica.Truncate, true
	case database.EventReload:
		return replica.Reload, true
	case database.EventDrop:
		return replica.Drop, true
	case database.EventSnapshotEnd:
		return replica.SnapshotEnd, true
	}
	return replica.Rows, false
}

// take adds the rows of an event to those that are held.
func (c *converter) take(e *database.Event) {
	switch e.Kind {
	case database.EventRead, database.EventInsert, database.EventUpdate, database.EventDelete:
	default:
		return
	}
	t, err := c.rowsOf(e)
	if err != nil {
		c.refuse(c.nameOf(e.Table), err)
	} else if err := c.addChange(t, e); err != nil {
		t.rows = nil
		c.refuse(t.Table, err)
	}
}

// change emits a change of a table, after all held rows.
func (c *converter) change(kind replica.Kind, e *database.Event) {
	c.Flush()
	if kind == replica.Reload && c.stops.Stopped(e.Table.ID) { // its schema may have changed meanwhile
		delete(c.tables, e.Table.ID)
	}
	if !c.stops.Admit(&replica.Batch{Kind: kind, Table: c.nameOf(e.Table)}) {
		return
	}
	t, err := c.rowsOf(e)
	switch {
	case err == nil && c.replaces(e, t.Table):
		c.emit(&replica.Batch{Kind: replica.Reload, Group: resyncGroup, Table: t.Table}, flow.MinTime)
	case err == nil:
		c.emit(&replica.Batch{
			Kind: kind, Gone: e.Gone, Group: e.Group, Table: t.Table, ByKey: t.variesByChange(),
			Incomplete: kind == replica.Reload && c.corrects() && c.copyLacksRows(t.mappedTable),
		}, flow.MinTime)
		c.noteRename(e, t.mappedTable)
	case kind == replica.Drop: // the sink may know it from an earlier attempt
		c.emit(&replica.Batch{Kind: kind, Gone: e.Gone, Table: c.nameOf(e.Table)}, flow.MinTime)
	default:
		c.refuse(c.nameOf(e.Table), err)
	}
	switch {
	case kind == replica.Drop:
		delete(c.tables, e.Table.ID)
		c.forgetKeys(e.Table.ID)
	case (kind == replica.Reload || kind == replica.Truncate) && err == nil && t.members != nil:
		c.forgetKeys(t.ID)
		t.members = c.owners.join(t, false)
	}
}

// rowsOf returns the table of an event. It maps the table if that is new or has changed.
func (c *converter) rowsOf(e *database.Event) (*tableRows, error) {
	if t := c.tables[e.Table.ID]; t != nil && e.Kind != database.EventSchema {
		return t, nil
	}
	table, err := c.tableOf(e.Table, e.Previous)
	if err != nil {
		return nil, err
	}
	t := &tableRows{mappedTable: table}
	if len(c.routes) > 0 && len(t.Key) > 0 {
		t.spaces = t.keySpaces()
		t.orders = c.ordersOf(t)
	}
	if c.owners != nil {
		t.members = c.owners.join(t, !c.options.Snapshots || e.Previous == e.Table) // the latter: a restored table
	}
	if table.transform != nil {
		t.evaluator = table.transform.compile(t.Key, &expr.Env{Zone: c.zone, Now: c.now})
	}
	c.tables[e.Table.ID] = t
	return t, nil
}

package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// This file commits the parts of all indexed writers: one snapshot for each table that has changed in a checkpoint.

var errUnaligned = permanentf("iceberg: the sink needs aligned checkpoints; unset execution.checkpointing.unaligned.forced")

// tablesSink is the last operator of WriteTables and of an IndexedSink, and has the settings of all.
type tablesSink struct {
	catalog Catalog
	config  SinkConfig // it names a table only for an IndexedSink
	// postpones says that a forbidden table waits, instead of failing the job. The committer must then have one subtask.
	postpones bool
	// isolates says that a broken table is stopped, instead of failing the job. That needs one subtask too.
	isolates bool
	faults   faultList
	// used has the replica.Name of each table that the operators of this process have used.
	used sync.Map
	// lacking has the values of lackingProperty that this process has committed, by the tables' UUIDs. The committer shares a slot with the
	// distributor, which would otherwise see them only after a restart.
	lacking sync.Map
}

func (s *tablesSink) destination(database, name string) *destination {
	d := &destination{SinkConfig: s.config}
	d.Table = Table{s.catalog, database, name}
	return d
}

func (s *tablesSink) Check() error {
	return cmp.Or(s.catalog.Check(), checkProperties(s.config.Properties))
}

func (s *tablesSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[commitPart], error) {
	g := &gatherer{
		only: s.config.Table, writer: writerID(ctx), tables: map[stage]gathered{}, opened: map[string]bool{}, copies: map[string]*heldCopy{},
		clock: ctx.Clock, faults: &s.faults,
	}
	info := connectors.WriterInfo{Destination: "Iceberg tables"}
	if g.only.Name != "" {
		info.Destination = "Iceberg table " + g.only.String()
	}
	ctx.DescribeWriter(info)
	for _, encoded := range states {
		if !s.faults.restore(encoded) && json.Unmarshal(encoded, &g.copies) != nil {
			return nil, permanentf("iceberg: the checkpoint belongs to another sink")
		}
	}
	return g, nil
}

func (s *tablesSink) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	return &tablesCommitter{tablesSink: s, ctx: ctx, pool: catalogPool{catalog: s.catalog}, tables: map[string]*tableCommitter{}}, nil
}

// gatherer merges the parts that arrive between two barriers.
type gatherer struct {
	only   Table // of an IndexedSink
	writer string
	tables map[stage]gathered
	opened map[string]bool      // the tables that it has prepared a commit for
	copies map[string]*heldCopy // by UUID; they are its state
	faults *faultList           // so are these

	barrier flow.CheckpointID // the last one

	clock timeservice.Clock
	queue []*queuedCommit
	await chan struct{} // the last barrier waits for it, unless it is nil
}

// stage is the time between two schema changes of a table.
type stage struct {
	table  string // its UUID
	number int
}

// gathered are the parts of one stage, by subtask. A subtask has several after an aborted checkpoint.
type gathered [][]committable

func (g *gatherer) Write(p *commitPart, _ flow.Time) error {
	if p.After < g.barrier { // that has overtaken it, and the writer will take its files for committed
		return errUnaligned
	}
	var c committable
	if err := json.Unmarshal(p.Committable, &c); err != nil {
		return err
	}
	if c.Indexed.Fault != "" {
		g.faults.add(c.Table, fault{c.Indexed.Epoch, c.Indexed.Fault})
		return nil
	}
	of := stage{c.Table, c.Indexed.Stage}
	if g.tables[of] == nil {
		g.tables[of] = make(gathered, p.Parallelism)
	}
	parts := g.tables[of]
	parts[p.Subtask] = append(parts[p.Subtask], c)
	return nil
}

// merge returns one committable with the files of all parts.
func (g gathered) merge() (committable, error) {
	sum := slices.Concat(g...)[0]
	indexed := *sum.Indexed
	indexed.Marks, indexed.Deleted = nil, nil
	sum.Files, sum.Indexed = nil, &indexed
	truncated, altered, ended := 0, 0, 0
	for _, parts := range g {
		var files, deleted []dataFile
		for _, c := range parts {
			if c.Series != sum.Series {
				return sum, errUnaligned
			}
			if c.Replace {
				indexed.Truncated, files, deleted = slices.Concat(indexed.Truncated, files, deleted), nil, nil
			}
			files, sum.Since, sum.Sequence = append(files, c.Files...), min(sum.Since, c.Since), min(sum.Sequence, c.Sequence)
			indexed.Marks, deleted = withMarks(indexed.Marks, c.Indexed.Marks...), append(deleted, c.Indexed.Deleted...)
			indexed.Ambiguous = indexed.Ambiguous || c.Indexed.Ambiguous
			if c.Indexed.Tally.Round > indexed.Tally.Round {
				indexed.Tally = c.Indexed.Tally
			}
			if c.Indexed.Change != nil {
				altered++
			}
			if c.Indexed.Ends {
				ended++
			}
			indexed.Copy = indexed.Copy || c.Indexed.Copy
		}
		sum.Files, indexed.Deleted = append(sum.Files, files...), append(indexed.Deleted, deleted...)
		if slices.ContainsFunc(parts, func(c committable) bool { return c.Replace }) {
			truncated++
		}
	}
	sum.Replace, indexed.Ends = truncated > 0, ended > 0
	if truncated%len(g) != 0 || ended%len(g) != 0 || altered%len(g) != 0 {
		return sum, errUnaligned
	}
	return sum, nil
}

func (g *gatherer) Prepare(id flow.CheckpointID, last bool) (out [][]byte, err error) {
	maps.DeleteFunc(g.copies, func(_ string, held *heldCopy) bool { return g.faults.voids(&held.Steps[0]) })
	inOrder := func(a, b stage) int { return cmp.Or(cmp.Compare(a.table, b.table), cmp.Compare(a.number, b.number)) }
	for _, s := range slices.SortedFunc(maps.Keys(g.tables), inOrder) {
		c, err := g.tables[s].merge()
		if g.faults.voids(&c) { // it may lack the parts of some writers
			continue
		} else if err != nil {
			return nil, err
		}
		if c.Indexed.Copy {
			held := cmp.Or(g.copies[s.table], &heldCopy{})
			held.add(c)
			g.copies[s.table] = held
			if !c.Indexed.Ends {
				continue
			}
			c = held.whole(c)
			delete(g.copies, s.table)
		}
		c.ID, c.Writer, c.Checkpoint, c.Number, c.Opens = newUUID(), g.writer, id, commitNumber(s.number, id), !g.opened[s.table]
		out, g.opened[s.table] = append(out, mustJSON(c)), true
	}
	clear(g.tables)
	g.barrier = id
	g.enqueue(out, last)
	if last && g.only.Name != "" {
		for uuid := range g.opened { // there is at most one
			names := &indexedCommit{Database: g.only.Database, Name: g.only.Name}
			out = append(out, mustJSON(committable{Table: uuid, Indexed: names, Tasks: tasks{Last: true}}))
		}
	}
	return out, nil
}

// Snapshot returns the copies as one state, which a rescale gives to the first subtask. Only that one gets parts.
func (g *gatherer) Snapshot() ([][]byte, error) {
	if len(g.copies) == 0 {
		return g.faults.states(), nil
	}
	return append([][]byte{mustJSON(g.copies)}, g.faults.states()...), nil
}

func (g *gatherer) Flush() error { return nil }

type tablesCommitter struct {
	*tablesSink
	ctx    connectors.WriterContext
	pool   catalogPool
	tables map[string]*tableCommitter // by UUID
}

type tableCommitter struct {
	committer
	maintenance *maintenanceSettings // nil until its first commit
	last        bool                 // the job ends or stops
	gone        bool                 // the table of a pipeline was dropped, replaced or abandoned
	epoch       int                  // of its last committable
	mirror      bool                 // likewise
	denial      *denial              // nil unless its commits are postponed
}

func (c *tablesCommitter) Close() error {
	c.pool.close()
	return nil
}

// Recover commits what the checkpoint has, in order, whichever subtask it was dealt to.
func (c *tablesCommitter) Recover(ctx context.Context, r connectors.Recovery) error {
	_, err := c.commitAll(ctx, r.Committables)
	return err
}

func (c *tablesCommitter) Commit(ctx context.Context, encoded [][]byte) error {
	tables, err := c.commitAll(ctx, encoded)
	for i := 0; i < len(tables) && err == nil; i++ { // one at a time, which bounds the memory
		t := c.tables[tables[i]]
		if !t.gone && t.denial == nil {
			t.catalog = c.pool.first()
			err = t.maintainIfDue(ctx, tables[i])
		}
	}
	return cmp.Or(err, c.postponed(tables))
}

// commitAll returns the UUIDs of the tables.
func (c *tablesCommitter) commitAll(ctx context.Context, encoded [][]byte) ([]string, error) {
	byTable, scratch := map[string][][]byte{}, map[string][]dataFile{}
	for _, data := range encoded {
		var one committable
		if err := json.Unmarshal(data, &one); err != nil || one.Indexed == nil {
			return nil, permanentf("iceberg: the checkpoint belongs to another sink")
		}
		if c.faults.voids(&one) {
			continue
		}
		if t := c.tables[one.Table]; t == nil || t.epoch != one.Indexed.Epoch {
			to := c.destination(one.Indexed.Database, one.Indexed.Name)
			c.tables[one.Table] = &tableCommitter{
				committer: committer{destination: to, ctx: c.ctx, writer: writerID(c.ctx), shared: c.isolates}, epoch: one.Indexed.Epoch,
			}
		}
		c.tables[one.Table].last, c.tables[one.Table].mirror = one.Tasks.Last, one.Indexed.Mirror
		if one.Tasks.Last {
			byTable[one.Table] = slices.Clip(byTable[one.Table]) // it is maintained also without a commit
			continue
		}
		byTable[one.Table] = append(byTable[one.Table], data)
		scratch[one.Table] = slices.Concat(scratch[one.Table], one.Indexed.Deleted, one.Indexed.Truncated)
	}
	tables := slices.Sorted(maps.Keys(byTable))
	return tables, c.pool.each(len(tables), func(i int, b backend) error {
		t := c.tables[tables[i]]
		t.catalog = b
		err := c.commitOrPostpone(t, byTable[tables[i]], func() error {
			_, err := t.commitAll(ctx, byTable[tables[i]])
			return err
		})
		if t.lacking != "" {
			c.lacking.Store(tables[i], t.lacking)
		}
		t.gone = c.config.Table.Name == "" && isGone(err)
		switch {
		case c.abandon(ctx, tables[i], byTable[tables[i]], err):
			t.gone = true
			return nil
		case t.gone && t.SkipLostCommits:
			c.ctx.Log.Warn("skipping the commits to a table that was dropped or replaced", "table", t.Table.String())
			return nil
		case t.gone:
			return fmt.Errorf("%w; if it is gone for good, set 'sink.skip-lost-commits' and resume from the last checkpoint", err)
		case err != nil, t.denial != nil:
			return err
		}
		for _, f := range scratch[tables[i]] {
			t.files.discard(f.Path)
		}
		return nil
	})
}

func (c *tableCommitter) maintainIfDue(ctx context.Context, uuid string) error {
	now := timeservice.Wall{}.Nanos()
	if c.maintenance == nil {
		t, err := c.loadOwn(ctx, uuid)
		if err != nil {
			return c.Table.failure(err)
		}
		s, err := writeSettingsOf(t.Properties, c.Properties)
		if err != nil {
			return c.Table.failure(err)
		}
		c.maintenance = &s.maintenance
		c.maintenance.rewrite.since, c.maintenance.expire.since = now, now
	}
	due := tasks{Rewrite: c.maintenance.rewrite.due(1, c.last, now), Expire: c.maintenance.expire.due(1, c.last, now), Last: c.last}
	if !due.Rewrite && !due.Expire {
		return nil
	}
	return c.maintain(ctx, uuid, due)
}

package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

const (
	indexSection, marksSection, jsonFormat = "index", "marks", "json"
	// sweepKeys is how many keys of the index are checked at each barrier after a truncation.
	sweepKeys = 256 * keyed.BatchKeys
)

// commitPart is what one writer contributes to the commit of one table.
type commitPart struct {
	Subtask, Parallelism int
	After                flow.CheckpointID // the writer's last barrier, or 0
	Committable          []byte            // as JSON
}

// ChangeTimed implements operators.ChangeTimed.
func (*commitPart) ChangeTimed() {}

// indexedWriter is the operator that writes the files of many tables. Its keyed state has the location of each key's row, so that it
// can delete by position.
type indexedWriter struct {
	operators.Stateless
	sink *tablesSink
	in   operators.Input[piece]
	out  operators.Output[commitPart]
	emit operators.Next[commitPart]

	ctx       *operators.Context
	catalog   catalogPool
	series    string
	barrier   flow.CheckpointID // the last one
	changed   flow.Time         // the first timestamp since then
	usage     usage
	index     *state.Table[string, location]
	restored  map[string][]indexMark   // by piece.Table, of the tables that have had no rows since the restore
	copies    map[string]heldFiles     // likewise
	tables    map[string]*indexedTable // by tablePrefix
	active    []*indexedTable          // have had rows since the last barrier
	recent    []*indexedTable          // were active before that barrier
	unsealed  []*indexedFile
	buffer    keyBuffer
	locations []*location
	sweeps    int // passes through the index that are still to do
	sweepAt   int
	traces    operators.Links[*indexedTable, struct{}]
}

func (o *indexedWriter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

func (o *indexedWriter) Open(ctx *operators.Context) error {
	o.ctx, o.emit, o.tables, o.catalog = ctx, o.out.Next(), map[string]*indexedTable{}, catalogPool{catalog: o.sink.catalog}
	o.in.Record = func(p *piece, t flow.Time) {
		if o.changed <= 0 {
			o.changed = t
		}
		o.take(p)
	}
	key, err := codec.KeyFor[string]()
	if err != nil {
		return err
	}
	if o.index, err = keyed.OpenTable(ctx.State(), indexSection, key, codec.MustFor[location]()); err != nil {
		return err
	}
	return cmp.Or(o.restoreMarks(), o.restoreCopies())
}

// restoreMarks reads the marks of all old subtasks, since any of them may have had some of this one's keys.
func (o *indexedWriter) restoreMarks() error {
	var all []map[string][]indexMark
	err := o.ctx.Restore.All(o.ctx.UID, marksSection, jsonFormat, func(body []byte) error {
		all = append(all, nil)
		return json.Unmarshal(body, &all[len(all)-1])
	})
	o.restored = map[string][]indexMark{}
	for _, of := range all {
		for uuid, marks := range of {
			o.restored[uuid] = withMarks(o.restored[uuid], marks...)
		}
	}
	for _, of := range all {
		for uuid, marks := range o.restored {
			if of[uuid] == nil {
				o.restored[uuid] = withMarks(marks, nothingIndexed)
			}
		}
	}
	return err
}

// stopping returns a context that ends when a subtask is told to stop.
func stopping(c *operators.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	// Ends when the caller cancels ctx.
	go func() {
		select {
		case <-c.Stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

func (o *indexedWriter) tableOf(index string) *indexedTable {
	prefix := tablePrefix(index)
	if t := o.tables[prefix]; t != nil {
		return t
	}
	c := o.ctx
	if o.series == "" { // not in Open: a standby does not know its attempt yet
		o.series = fmt.Sprintf("%016x", flow.HashString(fmt.Sprint(c.Job, "/", c.Run, "/", c.UID, "/", c.Attempt)))
	}
	uuid, _, _ := strings.Cut(index, keySeparator)
	t := &indexedTable{operator: o, index: index, uuid: uuid, prefix: prefix, marks: o.restored[index]}
	t.writer = writer{
		destination: o.sink.destination("", ""), usage: &o.usage, ctx: connectors.WriterContext{Subtask: c.Subtask, Log: c.Log},
		tables: tableCache{catalog: o.catalog.first()}, series: o.series, tag: fileTag(o.series),
	}
	if t.marks == nil {
		t.marks = []indexMark{nothingIndexed}
	}
	if files, ok := o.copies[index]; ok {
		t.resumeCopy(files)
	}
	delete(o.restored, index)
	delete(o.copies, index)
	o.tables[prefix] = t
	return t
}

func (o *indexedWriter) take(p *piece) {
	if p.Parallelism != o.ctx.Parallelism {
		o.ctx.Fail(errUnaligned)
	}
	t := o.tableOf(p.Table)
	if t.active && (p.Kind == schemaPiece || p.Kind == copyPiece) { // before the binding changes, and with it perhaps the epoch
		if err := t.seal(); err != nil {
			o.failed(t, err)
		}
	}
	t.abandoned = t.abandoned && p.Kind != copyPiece
	if !t.abandoned {
		if err := o.write(t, p); err != nil {
			o.failed(t, err)
		}
	}
	if p.Kind == schemaPiece || p.Kind == copyPiece { // all writers must count alike
		t.stage++
	}
}

func (o *indexedWriter) write(t *indexedTable, p *piece) error {
	if p.Kind == copyPiece { // before begin, which would index the old rows
		t.resumeCopy(nil)
	}
	if !t.active || p.Binding != t.text {
		if !t.active {
			o.active = append(o.active, t)
		}
		ctx, cancel := stopping(o.ctx)
		defer cancel()
		if err := t.begin(ctx, p.Binding); err != nil {
			return err
		}
	}
	switch p.Kind {
	case schemaPiece:
		return json.Unmarshal([]byte(p.Change), &t.change)
	case copyPiece:
		t.truncate()
		return nil
	case truncatePiece, endPiece:
		if p.Kind == endPiece {
			t.endCopy()
		} else {
			t.truncate()
		}
		o.sweeps = min(o.sweeps+1, 2) // the rest of the current pass, and a whole one
		return nil
	}
	if err := t.write(p.Rows); err != nil {
		return err
	}
	return o.usage.spill(func(yield func(*partition) bool) {
		for _, t := range o.active {
			for _, p := range t.order {
				if !yield(p) {
					return
				}
			}
		}
	})
}

// lookUp returns the entries of the first n keys of the buffer, and creates those that are missing. They are valid until the next
// call on the index.
func (o *indexedWriter) lookUp(n int) []*location {
	if cap(o.locations) < n {
		o.locations = make([]*location, n)
	}
	o.index.UpsertBatch(o.buffer.hashes[:n], o.buffer.keys[:n], o.locations[:n])
	return o.locations[:n]
}

// EmitDeferred implements operators.Deferrer.
func (o *indexedWriter) EmitDeferred() {
	for _, t := range o.recent {
		if !t.active {
			t.tables.table = nil // the metadata of idle tables would add up
		}
	}
	ctx, cancel := stopping(o.ctx)
	defer cancel()
	own := o.catalog.first()
	if err := o.catalog.each(len(o.active), func(i int, b backend) error {
		t := o.active[i]
		t.usage, t.tables.catalog = &usage{}, b
		defer func() { t.usage, t.tables.catalog = &o.usage, own }()
		if err := t.seal(); err != nil {
			return t.abandon(ctx, err)
		}
		return t.prefetch(ctx)
	}); err != nil {
		o.ctx.Fail(err)
	}
	for _, t := range o.active {
		o.emitSealed(t, cmp.Or(o.changed, flow.MinTime))
	}
	o.recent, o.active, o.usage, o.changed = o.active, nil, usage{}, 0
	o.sweep()
}

func (o *indexedWriter) emitSealed(t *indexedTable, changed flow.Time) {
	o.traces.Resume(o.traces.Take(t, nil), "files", "", func() {
		for _, c := range t.sealed {
			o.emit(&commitPart{o.ctx.Subtask, o.ctx.Parallelism, o.barrier, mustJSON(c)}, changed)
		}
	})
	t.active, t.sealed, t.table = false, nil, nil
}

// sweep removes some of the entries that truncations have left in the index.
func (o *indexedWriter) sweep() {
	for visited := 0; o.sweeps > 0 && visited < sweepKeys; visited += keyed.BatchKeys {
		var done bool
		o.sweepAt, done = o.index.Read(o.sweepAt, keyed.BatchKeys, func(key *string, at *location) bool {
			if t := o.tables[(*key)[:tablePrefixSize]]; t != nil && t.files != nil && t.files[at.File] == nil && *at != severalRows {
				o.index.Delete(flow.HashString(*key), key)
			}
			return true
		})
		o.ctx.State().Trim()
		if done {
			o.sweeps, o.sweepAt = o.sweeps-1, 0
		}
	}
}

func (o *indexedWriter) Finish() bool {
	o.EmitDeferred()
	return true
}

func (o *indexedWriter) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	for _, f := range o.unsealed {
		f.pending = f.pending&^maxCheckpoint | int(b.Checkpoint)
	}
	o.unsealed, o.barrier = nil, b.Checkpoint
	marks := make(map[string][]indexMark, len(o.restored)+len(o.tables))
	for uuid, m := range o.restored {
		marks[uuid] = m
	}
	for _, t := range o.tables {
		marks[t.index] = t.marks
	}
	s.AddBytes(o.ctx.Section(marksSection, state.Union, jsonFormat), mustJSON(marks))
	s.AddBytes(o.ctx.Section(copiesSection, state.Union, jsonFormat), o.encodeCopies())
	return nil
}

// Close deletes the files that no checkpoint has.
func (o *indexedWriter) Close() error {
	for _, t := range o.active {
		t.discard()
	}
	o.catalog.close()
	return nil
}

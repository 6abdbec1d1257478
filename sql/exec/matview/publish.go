package matview

import (
	"encoding/json"
	"slices"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// readersState lists, as JSON, the readers that have all rows of a table, or are in backfillsState.
const readersState, readersFormat = "readers", "readers1"

// A backfill works in turns, between which the operator takes its input.
const (
	// A turn ends after turnRows or turnTime. The first may take firstTurnTime, so a small table is complete in the first checkpoint.
	turnRows                = 16 * column.BatchRows
	turnTime, firstTurnTime = 20 * time.Millisecond, 500 * time.Millisecond
	// maxPause bounds the time for input between two turns. If the table is changing, that is as long as the last turn.
	maxPause = 200 * time.Millisecond
)

// Publisher emits the changes of a stored table to the other tables of its job. It has an output for each reader.
//
// A reader that the restored checkpoint does not list gets all rows by a backfill. Changes and barriers pass meanwhile, so the
// other readers advance, and a restore resumes the backfill.
type Publisher struct {
	types   []types.Type
	names   []string // of the readers
	outs    []exec.Out
	readers []reader
	// Text formats a batch of changes for traces.
	Text func(v any) string

	ctx    *operators.Context
	read   groupReader
	turn   turn
	merged merger // empty during a backfill, which reads the table's present rows
}

type reader struct {
	out  *rowdata.Builder
	fill *backfill // nil once it has all rows
}

// turn paces the backfills of a Publisher. Times are those of Clock.Nanos.
type turn struct {
	count          int  // of the turns that have ended
	blocked        bool // the first has not begun
	running        bool
	began, pieceAt int64
	rows, piece    int  // sent in this turn, and the most for one call
	mayEnd         bool // the backfill is at its position
	changed        bool // the table has changed since the previous turn
}

// NewPublisher returns the Publisher of a table.
func NewPublisher(spec opspec.SinkSpec) *Publisher {
	p := &Publisher{types: spec.Types, Text: exec.RowsText(spec.Names, spec.Types[:min(len(spec.Names), len(spec.Types))])}
	if spec.Readers != nil {
		p.names = *spec.Readers
	}
	p.outs = make([]exec.Out, len(p.names))
	for i := range p.outs {
		p.outs[i].Form = rowdata.FormOf(spec.Types...)
	}
	return p
}

// Ports returns the outputs of the operator.
func (p *Publisher) Ports() (ports []operators.OutputPort) {
	for i := range p.outs {
		ports = append(ports, &p.outs[i])
	}
	return ports
}

// OpenPublisher prepares p for the table of its operator. rowOf returns the packed row of an entry, and its copies.
func OpenPublisher[V any](p *Publisher, ctx *operators.Context, t *opstate.Table[V], rowOf func(key string, v *V) (string, int64)) error {
	p.read = groupsOf(t, rowOf)
	return p.open(ctx)
}

func groupsOf[V any](t *opstate.Table[V], rowOf func(key string, v *V) (string, int64)) groupReader {
	return func(group int, visit func(key string, row storedRow)) {
		t.Rows.ReadGroup(group, func(k, v unsafe.Pointer) {
			if row, copies := rowOf(*(*string)(k), (*V)(v)); copies > 0 {
				visit(*(*string)(k), storedRow{row, copies})
			}
		})
	}
}

func (p *Publisher) open(ctx *operators.Context) error {
	p.ctx = ctx
	lacking, err := p.restore()
	for i, name := range p.names {
		r := reader{out: rowdata.NewBuilder(p.types, p.outs[i].Emitter())}
		if len(lacking[name]) > 0 {
			r.fill = &backfill{unsent: lacking[name], maxGroups: ctx.MaxParallelism, limit: windowBytes}
			p.turn.blocked = true
			ctx.Task.WakeAt(ctx.Clock.Now())
		}
		p.readers = append(p.readers, r)
	}
	return err
}

// restore returns what each reader lacks of the subtask's key groups.
func (p *Publisher) restore() (map[string]unsent, error) {
	ctx, lacking := p.ctx, map[string]unsent{}
	if ctx.Restore == nil || ctx.Restore.IsDryRun() {
		return nil, nil
	}
	var known []string
	restore := func(body []byte) error { return json.Unmarshal(body, &known) } // all subtasks have written the same
	if err := ctx.Restore.All(ctx.UID, readersState, readersFormat, restore); err != nil {
		return nil, err
	}
	for _, name := range p.names {
		lacking[name] = unsent{}
		if !slices.Contains(known, name) {
			for i := range ctx.Groups.Len() {
				lacking[name][ctx.Groups.From+i] = 0
			}
		}
	}
	return lacking, ctx.Restore.All(ctx.UID, backfillsState, backfillsFormat, func(body []byte) error {
		var stored map[string]unsent
		err := json.Unmarshal(body, &stored)
		for _, name := range p.names {
			for group, from := range stored[name] {
				if ctx.Groups.Contains(group) {
					lacking[name][group] = from
				}
			}
		}
		return err
	})
}

// filling returns the first reader that lacks rows, or nil. They are filled one after the other, which bounds the memory.
func (p *Publisher) filling() *reader {
	if i := slices.IndexFunc(p.readers, func(r reader) bool { return r.fill != nil }); i >= 0 {
		return &p.readers[i]
	}
	return nil
}

// Blocked is operators.Blocker's. It holds input back until the first turn of a backfill.
func (p *Publisher) Blocked() bool { return p.turn.blocked }

// Backfill is the operator's ProcessingTime. It emits the next rows to a new reader, and is done at the end of a turn. A turn ends
// only while the outputs have credit, because input could not be taken before the next one otherwise.
func (p *Publisher) Backfill() (done bool) {
	r, t := p.filling(), &p.turn
	t.blocked = false
	if r == nil {
		return true
	} else if p.ctx.Task.Full() {
		return false
	}
	now := p.ctx.Clock.Nanos()
	if !t.running {
		t.running, t.began, t.pieceAt, t.rows = true, now, now, 0
	}
	// Pieces start with one row, and follow the reader's speed: a barrier waits for all that a call has emitted.
	if time.Duration(now-t.pieceAt) > turnTime {
		t.piece = max(t.piece/2, 1)
	} else {
		t.piece = min(t.piece+t.piece/8+1, column.BatchRows)
	}
	took := time.Duration(now - t.began)
	if t.mayEnd && (t.rows >= turnRows || took >= firstTurnTime || took >= turnTime && t.count > 0) {
		var pause flow.Time
		if t.changed {
			pause = flow.Duration(min(took, maxPause))
		}
		*t = turn{count: t.count + 1, piece: t.piece}
		p.ctx.Task.WakeAt(p.ctx.Clock.Now().Add(max(pause, 1)))
		return true
	}
	t.pieceAt = now
	p.sendPiece(r)
	return false
}

func (p *Publisher) sendPiece(r *reader) {
	sent, atPosition := r.fill.send(p.read, max(p.turn.piece, 1), func(row string) { r.out.Packed(operators.Insert, row) })
	p.turn.rows, p.turn.mayEnd = p.turn.rows+sent, atPosition
	r.out.Flush()
	if len(r.fill.unsent) == 0 {
		r.fill = nil
	}
}

// Watermark is the operator's. At the end of its input it completes the backfills, since no alarm follows.
func (p *Publisher) Watermark(w flow.Watermark) (done bool) {
	if w.Time < flow.MaxTime {
		return true
	}
	p.EmitDeferred()
	if p.filling() == nil {
		return true
	}
	p.sendPiece(p.filling())
	return false
}

// HasReaders reports whether changes must be published.
func (p *Publisher) HasReaders() bool { return len(p.readers) > 0 }

// Replace publishes the change of a key from one packed row to another. An empty string stands for no row. It may keep after.
func (p *Publisher) Replace(key, before, after string) {
	c := opstate.NetChange{Key: key, Before: before, After: after}
	if before != after && !p.holdsBack(c) {
		p.publishNet(c)
	}
}

// count publishes that a table without a key has gained or lost a copy of a row, and has so many now. Only the first copy is held back, so
// a reader never loses one that it lacks.
func (p *Publisher) count(row string, gained bool, copies int64) {
	c, isFirst := opstate.NetChange{Key: row, Before: row}, copies == 0
	if gained {
		c, isFirst = opstate.NetChange{Key: row, After: row}, copies == 1
	}
	if !isFirst || !p.holdsBack(c) {
		p.publish(row, c.Before, c.After, storedRow{row, copies})
	}
}

// holdsBack reports whether a change is left to EmitDeferred. Otherwise no earlier change of its key is.
func (p *Publisher) holdsBack(c opstate.NetChange) bool {
	if p.ctx.IsTraced() {
		p.ctx.Untraced(p.EmitDeferred)
		return false
	}
	return p.filling() == nil && p.merged.take(c)
}

func (p *Publisher) publishNet(c opstate.NetChange) {
	p.publish(c.Key, c.Before, c.After, storedRow{c.After, int64(min(len(c.After), 1))})
}

// EmitDeferred is operators.Deferrer's. It emits all changes so far, also those that were held back to be merged.
func (p *Publisher) EmitDeferred() {
	p.merged.release(p.publishNet)
	p.Flush()
}

// publish is Replace for a key whose entry is now.
func (p *Publisher) publish(key, before, after string, now storedRow) {
	p.turn.changed = true
	for _, r := range p.readers {
		switch {
		case r.fill != nil && r.fill.withholds(key, now):
		case before == "":
			r.out.Packed(operators.Insert, after)
		case after == "":
			r.out.Packed(operators.Delete, before)
		default:
			r.out.Packed(operators.UpdateBefore, before)
			r.out.Packed(operators.UpdateAfter, after)
		}
	}
}

// Flush emits the changes that are not held back. Call it after each input batch.
func (p *Publisher) Flush() {
	if p.merged.isFull() {
		p.merged.release(p.publishNet)
	}
	for _, r := range p.readers {
		r.out.Flush()
	}
}

// Snapshot adds the list of readers, and the positions of their backfills, to a snapshot.
func (p *Publisher) Snapshot(s *state.Snapshot) {
	lacking := map[string]unsent{}
	for i, r := range p.readers {
		if r.fill != nil {
			lacking[p.names[i]] = r.fill.unsent
		}
	}
	if len(p.names) > 0 {
		list, _ := json.Marshal(p.names) // strings always encode
		s.AddBytes(p.ctx.Section(readersState, state.Task, readersFormat), list)
	}
	if len(lacking) > 0 {
		positions, _ := json.Marshal(lacking) // so do integers
		s.AddBytes(p.ctx.Section(backfillsState, state.Task, backfillsFormat), positions)
	}
}

// subscriber is the first operator of a reader.
type subscriber struct {
	operators.Stateless
	in      operators.Input[column.Batch]
	out     exec.Out
	columns []int
}

// NewSubscriber returns an operator that passes on some columns of a Publisher's output. ts are their types.
func NewSubscriber(ts []types.Type, columns []int) operators.Operator {
	return &subscriber{out: exec.Out{Form: rowdata.FormOf(ts...)}, columns: columns}
}

// Ports implements operators.Operator.
func (o *subscriber) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *subscriber) Open(*operators.Context) error {
	emit, picked := o.out.Emitter(), make([]column.Column, len(o.columns))
	var out column.Batch
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		for i, c := range o.columns {
			picked[i] = b.Columns[c]
		}
		out = *b
		out.Columns = picked
		emit(&out)
	}
	return nil
}

package matview

import (
	"encoding/json"
	"slices"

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

// readersState lists, as JSON, the readers that have all rows of a table.
const readersState, readersFormat = "readers", "readers1"

// Publisher emits the changes of a stored table to the other tables of its job. It has an output for each reader.
//
// A reader that the restored checkpoint does not list first gets all rows. The operator takes no input until then, and
// so no barrier: each checkpoint of the job has either all of that backfill, or nothing of the reader.
type Publisher struct {
	types   []types.Type
	readers []string
	outs    []exec.Out
	all     []*rowdata.Builder // by reader
	empty   []*rowdata.Builder // those that wait for the backfill

	ctx     *operators.Context
	scan    func(entries int) // appends the next entries of the table to waiting
	scanned bool              // all of them
	waiting []storedRow
	piece   int // the rows that the last call of Backfill could emit; 0 before the first
}

// NewPublisher returns the Publisher of a table.
func NewPublisher(spec opspec.SinkSpec) *Publisher {
	p := &Publisher{types: spec.Types}
	if spec.Readers != nil {
		p.readers = *spec.Readers
	}
	p.outs = make([]exec.Out, len(p.readers))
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
	var filled []string
	restore := func(body []byte) error { return json.Unmarshal(body, &filled) } // all subtasks have written the same
	if err := ctx.Restore.All(ctx.UID, readersState, readersFormat, restore); err != nil {
		return err
	}
	for i, name := range p.readers {
		out := rowdata.NewBuilder(p.types, p.outs[i].Emitter())
		p.all = append(p.all, out)
		if ctx.Restore != nil && !ctx.Restore.IsDryRun() && !slices.Contains(filled, name) {
			p.empty = append(p.empty, out)
		}
	}
	at := 0
	p.ctx = ctx
	p.scan = func(entries int) {
		at, p.scanned = t.Read(at, entries, func(key *string, v *V) bool {
			if row, copies := rowOf(*key, v); copies > 0 {
				p.waiting = append(p.waiting, storedRow{row, copies})
			}
			return true
		})
	}
	if p.empty != nil {
		ctx.Task.WakeAt(ctx.Clock.Now())
	}
	return nil
}

// Blocked is operators.Blocker's. It holds input back until the first call of Backfill. From then on that call is
// unfinished work, which has priority over input.
func (p *Publisher) Blocked() bool { return p.empty != nil && p.piece == 0 }

// Backfill is the operator's ProcessingTime. It emits the next rows to the new readers.
//
// The pieces start with one row. The first calls may precede the start of the consumers, and a call that overdraws its
// credit by far would wait for them, and never hear of that start.
func (p *Publisher) Backfill() (done bool) {
	if p.empty == nil {
		return true
	}
	p.piece = min(p.piece+1, column.BatchRows)
	if len(p.waiting) == 0 {
		p.scan(p.piece)
	}
	for n := 0; n < p.piece && len(p.waiting) > 0; n++ {
		next := &p.waiting[0]
		emitTo(p.empty, operators.Insert, next.row)
		next.copies--
		if next.copies == 0 {
			p.waiting = p.waiting[1:]
		}
	}
	p.Flush()
	if p.scanned && len(p.waiting) == 0 {
		p.empty = nil
	}
	return p.empty == nil
}

// HasReaders reports whether changes must be published.
func (p *Publisher) HasReaders() bool { return len(p.all) > 0 }

// Replace publishes the change from one packed row to another. An empty string stands for no row.
func (p *Publisher) Replace(before, after string) {
	switch {
	case before == after:
	case before == "":
		emitTo(p.all, operators.Insert, after)
	case after == "":
		emitTo(p.all, operators.Delete, before)
	default:
		emitTo(p.all, operators.UpdateBefore, before)
		emitTo(p.all, operators.UpdateAfter, after)
	}
}

func emitTo(outs []*rowdata.Builder, op operators.Op, row string) {
	for _, out := range outs {
		out.Packed(op, row)
	}
}

// Flush emits the changes so far. Call it after each input batch.
func (p *Publisher) Flush() {
	for _, out := range p.all {
		out.Flush()
	}
}

// Snapshot adds the list of readers to a snapshot.
func (p *Publisher) Snapshot(s *state.Snapshot) {
	if len(p.readers) > 0 {
		list, _ := json.Marshal(p.readers) // strings always encode
		s.AddBytes(p.ctx.Section(readersState, state.Task, readersFormat), list)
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

package iceberg

import (
	"cmp"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// flushBytes bounds the rows that wait in the exchange, which counts a piece as one record.
const flushBytes = 1 << 20

// exchangeOutput learns how many writers there are. It has no exchange if the only writer is chained to it.
type exchangeOutput struct {
	operators.Output[piece]
	exchange        operators.Partition
	writers, groups int
}

func (o *exchangeOutput) Partition(spec operators.PartitionSpec, ship operators.Shipper) (_ operators.Partition, err error) {
	o.writers, o.groups = spec.Channels, spec.MaxParallelism
	o.exchange, err = o.Output.Partition(spec, ship)
	return o.exchange, err
}

// dealer is the part of an operator that sends pieces to indexed writers.
type dealer struct {
	out       exchangeOutput
	emit      operators.Next[piece]
	buffer    keyBuffer
	unflushed int  // bytes
	owns      bool // its batches are never reused, so a piece may keep one

	changed flow.Time // the timestamp of a pipeline's current batch; 0 in other jobs
}

// route describes the rows of a table's pieces.
type route struct {
	index   string // see piece.Table
	binding string // a pieceLayout as JSON
	forms   []types.Physical
	key     []accessor
}

func newRoute(index string, l pieceLayout) route {
	r := route{index: index, binding: string(mustJSON(l)), forms: column.Forms(sqlTypes(l.Fields))}
	for _, at := range l.Key {
		r.key = append(r.key, accessorOf(l.Fields, l.Fields[at].ID))
	}
	return r
}

func (d *dealer) open() { d.emit, d.out.writers = d.out.Next(), max(1, d.out.writers) }

// broadcast sends a change of a table to all writers.
func (d *dealer) broadcast(r *route, p piece) {
	for p.Subtask = range d.out.writers {
		d.send(r, &p)
	}
}

func (d *dealer) send(r *route, p *piece) {
	p.Parallelism, p.Table, p.Binding = d.out.writers, r.index, r.binding
	d.emit(p, cmp.Or(d.changed, flow.MinTime))
	if d.out.exchange == nil {
		return
	}
	d.unflushed += len(p.Binding) + p.Rows.RowCount()*rowBytes(&p.Rows)
	if d.unflushed >= flushBytes {
		d.out.exchange.Flush()
		d.unflushed = 0
	}
}

// deal sends each row to the writer of its key. Rows without a key go to the one that pick selects.
func (d *dealer) deal(r *route, b *column.Batch, pick uint64) {
	if d.out.writers == 1 && (d.owns || d.out.exchange == nil) { // a chained writer borrows it in turn
		d.send(r, &piece{Rows: *b})
		return
	}
	rows, selected := make([][]int32, d.out.writers), b.Selected()
	if r.key == nil || d.out.writers == 1 {
		rows[pick%uint64(len(rows))] = selected
	} else {
		d.buffer.fill(tablePrefix(r.index), r.key, b, selected)
		for i, row := range selected {
			to := flow.SubtaskOf(flow.KeyGroup(d.buffer.hashes[i], d.out.groups), d.out.writers, d.out.groups)
			rows[to] = append(rows[to], row)
		}
	}
	for to := range rows {
		if len(rows[to]) > 0 {
			p := piece{Subtask: to}
			p.Rows.Gather(r.forms, b, rows[to])
			d.send(r, &p)
		}
	}
}

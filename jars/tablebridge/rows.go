package tablebridge

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// A record is a Java byte array: a byte that says whether it has a timestamp, its length in 4 bytes, and the row. That
// is Flink's RowKind in a byte, and then each column: a byte that is 0 for null, and else the value in its
// types.Physical form, as 8 bytes or after its length in 4. SqlRows.java is the other side.
const rowStart = 5

// ops are in the order of RowKind.
var ops = []operators.Op{operators.Insert, operators.UpdateBefore, operators.UpdateAfter, operators.Delete}

var (
	be         = binary.BigEndian
	errDamaged = connectors.Permanent(errors.New("the JVM has sent a damaged row"))
)

// appendRecord encodes row i of b.
func appendRecord(to []byte, forms []types.Physical, b *column.Batch, i int, timed bool) []byte {
	start := len(to)
	if to = append(to, 0, 0, 0, 0, 0, byte(slices.Index(ops, b.Op(i)))); timed {
		to[start] = 1
	}
	for k, form := range forms {
		switch c := &b.Columns[k]; {
		case c.Null(i):
			to = append(to, 0)
		case form == types.Ints:
			to = be.AppendUint64(append(to, 1), uint64(c.Ints[i]))
		case form == types.Floats:
			to = be.AppendUint64(append(to, 1), math.Float64bits(c.Floats[i]))
		default:
			to = append(be.AppendUint32(append(to, 1), uint32(len(c.Texts[i]))), c.Texts[i]...)
		}
	}
	be.PutUint32(to[start+1:], uint32(len(to)-start-rowStart))
	return to
}

// decode replaces the rows of b. Its strings point into the records, whose bytes are never reused.
func decode(b *column.Batch, forms []types.Physical, records []jars.Record) error {
	b.N, b.Ops = len(records), nil
	for k, form := range forms {
		c := &b.Columns[k]
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
		c.Grow(form, b.N)
	}
	for i := range records {
		data := records[i].Data
		if len(data) <= rowStart || int(data[rowStart]) >= len(ops) || !decodeColumns(b, forms, i, data[rowStart+1:]) {
			return errDamaged
		}
		if op := ops[data[rowStart]]; op != operators.Insert {
			if b.Ops == nil {
				b.Ops = make([]operators.Op, b.N)
			}
			b.Ops[i] = op
		}
	}
	return nil
}

func decodeColumns(b *column.Batch, forms []types.Physical, i int, data []byte) (ok bool) {
	for k, form := range forms {
		switch c := &b.Columns[k]; {
		case len(data) > 0 && data[0] == 0:
			c.SetNull(i)
			data = data[1:]
		case form == types.Ints && len(data) >= 9:
			c.Ints[i], data = int64(be.Uint64(data[1:])), data[9:]
		case form == types.Floats && len(data) >= 9:
			c.Floats[i], data = math.Float64frombits(be.Uint64(data[1:])), data[9:]
		case form == types.Texts && len(data) >= 5 && uint64(be.Uint32(data[1:])) <= uint64(len(data)-5):
			n := int(be.Uint32(data[1:]))
			c.Texts[i], data = unsafe.String(unsafe.SliceData(data[5:]), n), data[5+n:]
		default:
			return false
		}
	}
	return len(data) == 0
}

// rowReader is the port from a chain. It is the head of its own chain.
type rowReader struct {
	operators.Stateless
	in         operators.Input[jars.Record]
	out        exec.Out
	forms      []types.Physical
	watermarks bool // those of the JVM are the table's
	ctx        *operators.Context
}

func newRowReader(ts []types.Type, watermarks bool) *rowReader {
	return &rowReader{out: exec.Out{Form: rowdata.FormOf(ts...)}, forms: column.Forms(ts), watermarks: watermarks}
}

func (r *rowReader) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&r.in}, []operators.OutputPort{&r.out}
}

func (r *rowReader) Open(ctx *operators.Context) error {
	next, b := r.out.Next(), column.Batch{Columns: make([]column.Column, len(r.forms))}
	r.ctx = ctx
	r.in.Many = func(records []jars.Record, _ []flow.Time) {
		for part := range slices.Chunk(records, column.BatchRows) {
			if err := decode(&b, r.forms, part); err != nil {
				ctx.Fail(err)
			}
			next(&b, flow.MinTime)
		}
	}
	r.in.Record = func(v *jars.Record, _ flow.Time) { r.in.Many(unsafe.Slice(v, 1), nil) }
	return nil
}

// OwnsWatermarks implements operators.WatermarkOwner.
func (r *rowReader) OwnsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer. Idleness always passes.
func (r *rowReader) HearWatermark(w flow.Watermark) {
	if !r.watermarks {
		w.Time = flow.MinTime
	}
	r.ctx.Task.EmitWatermark(w)
}

// rowWriter is the port to a chain.
type rowWriter struct {
	operators.Stateless
	in     operators.Input[column.Batch]
	out    operators.Output[jars.Record]
	forms  []types.Physical
	accept func(*column.Batch) (*column.Batch, error)
	time   plan.EventTime // nil for rows without
}

// blockBytes is how much memory the records of a rowWriter share. Channels keep them, so it cannot be reused.
const blockBytes = 32 << 10

func (w *rowWriter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&w.in}, []operators.OutputPort{&w.out}
}

func (w *rowWriter) Open(ctx *operators.Context) error {
	next := w.out.Next()
	var record jars.Record
	var free []byte
	w.in.Record = func(b *column.Batch, _ flow.Time) {
		b, err := w.accept(b)
		if err != nil {
			ctx.Fail(err)
		}
		if b == nil {
			return
		}
		for _, i := range b.Selected() {
			t := flow.MinTime
			if w.time != nil {
				t = w.time(b, int(i))
			}
			if cap(free) <= len(record.Data) {
				free = make([]byte, 0, blockBytes)
			}
			data := appendRecord(free, w.forms, b, int(i), t != flow.MinTime)
			record.Data, free = slices.Clip(data), data[len(data):]
			next(&record, t)
		}
	}
	return nil
}

// Account implements operators.Accountable.
func (*rowWriter) Account() (flow.Outcome, string) {
	return flow.Filtered, exec.DroppedForNull
}

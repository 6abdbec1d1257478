package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// NormalizeSpec describes a table whose rows come by primary key: each takes the place of the one before, and a Delete needs no more than
// the key.
type NormalizeSpec struct {
	Types []types.Type
	Key   []int
	TTL   flow.Time
}

type lastRow struct {
	row  string
	seen flow.Time
}

type normalize struct {
	spec  NormalizeSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	table *table[lastRow]
	emit  *Builder
	ttl   expiry
}

// NewNormalize returns an operator that makes a changelog of all ops: what goes is taken back as it was.
func NewNormalize(spec NormalizeSpec) operators.Operator {
	return &normalize{spec: spec, out: Out{Form: FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *normalize) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *normalize) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	next := o.out.Next()
	o.emit = NewBuilder(o.spec.Types, func(b *column.Batch) { next(b, flow.MinTime) })
	o.table, err = openTable(ctx, "rows", o.coding())
	if err != nil {
		return err
	}
	o.ttl.open(ctx, o.spec.TTL)
	err = o.table.openIndexes(ctx, nil, func(key string, v *lastRow) { o.ttl.touch(key, v.seen) }, o.ttl.keys)
	if err != nil {
		return err
	}
	o.ttl.arm()
	key, all := pick(o.out.Form, o.spec.Key), upTo(len(o.spec.Types))
	var buf []byte
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		now := o.ttl.now()
		for _, i := range rowsOf(b) {
			op := operators.Insert
			if b.Ops != nil {
				op = b.Ops[i]
			}
			if op == operators.UpdateBefore {
				continue
			}
			buf = key.Append(buf[:0], b, o.spec.Key, int(i))
			k := string(buf)
			v, fresh := o.table.at(k)
			if op == operators.Delete {
				if !fresh {
					o.emit.Packed(operators.Delete, v.row)
				}
				o.table.drop(k)
				continue
			}
			if o.ttl.ttl > 0 && v.seen != now {
				v.seen = now
				o.ttl.touch(k, now)
			}
			buf = o.out.Form.Append(buf[:0], b, all, int(i))
			switch row := string(buf); {
			case fresh:
				v.row = row
				o.emit.Packed(operators.Insert, row)
			case v.row != row:
				o.emit.Packed(operators.UpdateBefore, v.row)
				o.emit.Packed(operators.UpdateAfter, row)
				v.row = row
			}
		}
		o.emit.Flush()
	}
	return nil
}

func (o *normalize) coding() coding[lastRow] {
	return coding[lastRow]{
		name:   "last1:" + o.out.Form.fingerprint(),
		append: func(buf []byte, v *lastRow) []byte { return appendInt(appendText(buf, v.row), int64(v.seen)) },
		read:   func(d *decoder, v *lastRow) { *v = lastRow{d.text(), flow.Time(d.int())} },
	}
}

// Watermark implements operators.Operator.
func (o *normalize) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements operators.Operator.
func (o *normalize) ProcessingTime(now flow.Time) bool {
	o.ttl.expire(now, func(key string) flow.Time {
		if v := o.table.find(key); v != nil {
			return v.seen
		}
		return flow.MinTime
	}, o.table.drop)
	return true
}

// Finish implements operators.Operator.
func (o *normalize) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *normalize) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *normalize) Close() error { return nil }

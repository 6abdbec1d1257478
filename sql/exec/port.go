package exec

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Route says by which columns an exchange spreads rows.
type Route struct {
	Form    Form
	Columns []int
	// Types are those of all columns of the rows. They are needed to show keys to people.
	Types []types.Type
}

// hash is that of the packed key, by which state is found as well.
func (r *Route) hash(buf []byte, b *column.Batch, i int) (uint64, []byte) {
	buf = r.Form.Append(buf[:0], b, r.Columns, i)
	return flow.HashBytes(buf), buf
}

// Out is an output for batches. An exchange behind it copies the rows that count, and spreads them one by one.
type Out struct {
	operators.Output[column.Batch]
	Form Form
	held [2]heldRows // of each input
}

// Partition implements operators.OutputPort.
func (o *Out) Partition(spec operators.PartitionSpec, ship operators.Shipper) (operators.Partition, error) {
	s := &splitter{form: o.Form}
	if spec.Strategy == operators.Hash && spec.Channels > 1 {
		route, ok := spec.Route.(*Route)
		if !ok {
			return nil, fmt.Errorf("HASH: batches are routed by a %T", spec.Route)
		}
		s.route, s.parts = route, make([][]int32, spec.Channels)
		s.channel = make([]uint16, spec.MaxParallelism)
		for g := range s.channel {
			s.channel[g] = uint16(flow.SubtaskOf(g, spec.Channels, spec.MaxParallelism))
		}
		spec.Strategy = operators.Custom
		spec.Route = func(*column.Batch, int) int { return s.target }
	}
	p, err := s.out.Partition(spec, ship)
	if err != nil {
		return nil, err
	}
	s.next = s.out.Next()
	return p, o.Attach(&operators.Input[column.Batch]{Record: s.record})
}

// splitter is in front of an exchange.
type splitter struct {
	out     operators.Output[column.Batch]
	next    operators.Next[column.Batch]
	form    Form
	route   *Route // nil if a batch stays whole
	channel []uint16
	parts   [][]int32 // the rows of each channel
	target  int
	key     []byte
}

func (s *splitter) record(b *column.Batch, t flow.Time) {
	rows := rowsOf(b)
	if len(rows) == 0 {
		return
	}
	if s.route == nil {
		whole := compact(b, s.form)
		s.next(&whole, t)
		return
	}
	for c := range s.parts {
		s.parts[c] = s.parts[c][:0]
	}
	for _, r := range rows {
		var h uint64
		h, s.key = s.route.hash(s.key, b, int(r))
		c := s.channel[flow.KeyGroup(h, len(s.channel))]
		s.parts[c] = append(s.parts[c], r)
	}
	part := *b
	for c, rows := range s.parts {
		if len(rows) == 0 {
			continue
		}
		part.Rows, s.target = rows, c
		own := compact(&part, s.form)
		s.next(&own, t)
	}
}

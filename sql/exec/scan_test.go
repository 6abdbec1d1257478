package exec

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// A split that is far ahead does not move the watermark of another.
func TestWatermarkOfEachSplit(t *testing.T) {
	r := &scanReader{
		clock: timeservice.NewManual(1), unit: 1000, calc: func(b *column.Batch) *column.Batch { return b },
		watermark: func(b *column.Batch, _ []int32) *column.Column { return &b.Columns[0] },
	}
	r.open(&opspec.CalcSpec{}, &opspec.Runtime{})
	var got []flow.Time
	for _, row := range []string{"9000", "1000"} {
		split := scanSplit{reader: r}
		batch := exectest.BatchOf([]types.Type{exectest.Datetime}, exectest.Inserted(row))
		split.process(batch, func(_ *column.Batch, t flow.Time) { got = append(got, t) })
	}
	if !slices.Equal(got, []flow.Time{9000, 1000}) {
		t.Error(got)
	}
}

// disorder is a split with ascending times, of which one in 300 is far out of order.
type disorder struct {
	connectors.SplitReader[column.Batch]
	random *rand.Rand
	now    int64
}

func (d *disorder) Poll(batches int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	for range batches {
		times := make([]int64, 1+d.random.IntN(500))
		for i := range times {
			d.now += d.random.Int64N(100)
			times[i] = d.now * 1000
			if d.random.IntN(300) == 0 {
				times[i] -= d.random.Int64N(400) * 1000
			}
		}
		emit(&column.Batch{N: len(times), Columns: []column.Column{{Ints: times}}}, flow.MinTime)
	}
	return connectors.More, 0, nil
}

// Each late row meets the same watermark, and so does a checkpoint, which comes between polls.
func TestCoalescedWatermarksMakeTheSameRowsLate(t *testing.T) {
	read := func(coalesce bool) (log []flow.Time, late, pieces int) {
		s := &scanSplit{SplitReader: &disorder{random: rand.New(rand.NewPCG(1, 2))}, reader: &scanReader{
			clock: timeservice.NewManual(1), unit: 1000, delay: 10, coalesce: coalesce,
			calc:      func(b *column.Batch) *column.Batch { return b },
			watermark: func(b *column.Batch, _ []int32) *column.Column { return &b.Columns[0] },
		}}
		s.reader.open(&opspec.CalcSpec{}, &opspec.Runtime{})
		watermark := flow.MinTime
		for range 300 {
			s.Poll(batchesPerPoll, func(b *column.Batch, mark flow.Time) {
				for _, i := range rowdata.RowsOf(b) {
					at := flow.Time(b.Columns[0].Ints[i] / 1000)
					log = append(log, at)
					if at <= watermark+1 {
						log, late = append(log, watermark), late+1
					}
				}
				watermark, pieces = max(watermark, mark), pieces+1
			})
			log = append(log, watermark)
		}
		return log, late, pieces
	}
	want, late, many := read(false)
	got, _, few := read(true)
	if !slices.Equal(got, want) || late < 100 || few > many/10 {
		t.Errorf("equal: %v, with %d late rows; %d pieces instead of %d", slices.Equal(got, want), late, few, many)
	}
}

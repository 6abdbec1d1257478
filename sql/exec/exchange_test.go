package exec

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// limitedChannel accepts frames of a limited number of rows, and records the first column of each batch of each frame.
type limitedChannel struct {
	rows   int
	frames [][][]int64
}

func (l *limitedChannel) Empty(int) flow.Batch { return nil }

func (l *limitedChannel) FrameRows(int) int { return l.rows }

func (l *limitedChannel) Backlogged(int) bool { return false }

func (l *limitedChannel) Ship(_ int, e flow.Element) {
	var frame [][]int64
	for _, b := range e.(*flow.Records[column.Batch]).Values {
		frame = append(frame, b.Columns[0].Ints)
	}
	l.frames = append(l.frames, frame)
}

func TestExchangeKeepsToTheRowLimit(t *testing.T) {
	const insert, before, after = operators.Insert, operators.UpdateBefore, operators.UpdateAfter
	for name, c := range map[string]struct {
		limit   int
		ops     []operators.Op
		batches [][]int64
		want    [][][]int64
	}{
		"a batch is cut":           {2, nil, [][]int64{{1, 2, 3, 4, 5}}, [][][]int64{{{1, 2}}, {{3, 4}}, {{5}}}},
		"small ones share a frame": {3, nil, [][]int64{{1}, {2}, {3, 4}, {5}, {6}}, [][][]int64{{{1}, {2}}, {{3, 4}, {5}}, {{6}}}},
		"an update stays together": {1, []operators.Op{insert, before, after, before}, [][]int64{{1, 2, 3, 4}}, [][][]int64{{{1}}, {{2, 3}}, {{4}}}},
	} {
		t.Run(name, func(t *testing.T) {
			out, to := &Out{Form: rowdata.Form{types.Ints}}, &limitedChannel{rows: c.limit}
			p, err := out.Partition(operators.PartitionSpec{Strategy: operators.Forward, Channels: 1, Limits: to}, to)
			if err != nil {
				t.Fatal(err)
			}
			for _, values := range c.batches {
				out.Emitter()(&column.Batch{Columns: []column.Column{{Ints: values}}, N: len(values), Ops: c.ops})
			}
			p.Flush()
			if !reflect.DeepEqual(to.frames, c.want) {
				t.Errorf("frames %v, want %v", to.frames, c.want)
			}
		})
	}
}

func TestFirstBurstOfManyChannelsTakesFewFrames(t *testing.T) {
	out, to := &Out{Form: rowdata.Form{types.Ints}}, &limitedChannel{rows: 1}
	route := &Route{Form: out.Form, Columns: []int{0}}
	spec := operators.PartitionSpec{Strategy: operators.Hash, Channels: 8, MaxParallelism: 8, Route: route, Limits: to}
	if _, err := out.Partition(spec, to); err != nil {
		t.Fatal(err)
	}
	const doublings = 5
	for i, want := range []int{doublings + column.BatchRows/maxFirstPiece, column.BatchRows} {
		to.frames = nil
		out.Emitter()(&column.Batch{Columns: []column.Column{{Ints: make([]int64, column.BatchRows)}}, N: column.BatchRows})
		if len(to.frames) != want {
			t.Errorf("batch %d takes %d frames, want %d", i, len(to.frames), want)
		}
	}
}

func TestExchangeBoundsTheBytesOfAFrame(t *testing.T) {
	const before, after = operators.UpdateBefore, operators.UpdateAfter
	const small, third, huge = 1, frameBytes / 3, frameBytes + 1
	text := string(make([]byte, huge))
	for name, c := range map[string]struct {
		ops     []operators.Op
		batches [][]int64 // the lengths of the strings
		want    [][][]int64
	}{
		"a batch is cut":           {nil, [][]int64{{third, third, third, third}}, [][][]int64{{{third, third}}, {{third, third}}}},
		"batches do not add up":    {nil, [][]int64{{third}, {third}, {third}}, [][][]int64{{{third}, {third}}, {{third}}}},
		"a huge row is alone":      {nil, [][]int64{{small, huge, small}}, [][][]int64{{{small}}, {{huge}}, {{small}}}},
		"an update stays together": {[]operators.Op{before, after, after}, [][]int64{{huge, huge, huge}}, [][][]int64{{{huge, huge}}, {{huge}}}},
	} {
		t.Run(name, func(t *testing.T) {
			out, to := &Out{Form: rowdata.Form{types.Ints, types.Texts}}, &limitedChannel{rows: column.BatchRows}
			p, err := out.Partition(operators.PartitionSpec{Strategy: operators.Forward, Channels: 1, Limits: to}, to)
			if err != nil {
				t.Fatal(err)
			}
			for _, lengths := range c.batches {
				var texts []string
				for _, n := range lengths {
					texts = append(texts, text[:n])
				}
				out.Emitter()(&column.Batch{Columns: []column.Column{{Ints: lengths}, {Texts: texts}}, N: len(lengths), Ops: c.ops})
			}
			p.Flush()
			if !reflect.DeepEqual(to.frames, c.want) {
				t.Errorf("frames %v, want %v", to.frames, c.want)
			}
		})
	}
}

// weighedChannel records the sizes of large frames.
type weighedChannel struct {
	limitedChannel
	large []int
}

func (w *weighedChannel) ShipLarge(_ int, _ flow.Batch, bytes int) { w.large = append(w.large, bytes) }

func TestExchangeWeighsLargeFrames(t *testing.T) {
	const large = operators.LargeFrameBytes
	text := string(make([]byte, large))
	for _, strategy := range []operators.Strategy{operators.Forward, operators.Broadcast} {
		out, to := &Out{Form: rowdata.Form{types.Ints, types.Texts}}, &weighedChannel{limitedChannel: limitedChannel{rows: column.BatchRows}}
		p, err := out.Partition(operators.PartitionSpec{Strategy: strategy, Channels: 1, Limits: to}, to)
		if err != nil {
			t.Fatal(err)
		}
		for _, texts := range [][]string{{"a", "b"}, {text[1:], ""}, {text, "c"}} {
			out.Emitter()(&column.Batch{Columns: []column.Column{{Ints: []int64{1, 2}}, {Texts: texts}}, N: 2})
			p.Flush()
		}
		if len(to.frames) != 2 || !slices.Equal(to.large, []int{large + 1}) {
			t.Errorf("%v: %d ordinary frames, and large ones of %v bytes", strategy, len(to.frames), to.large)
		}
	}
}

// recordingChannels records the rows that each channel receives, with their watermarks, and returns its frames for
// reuse.
type recordingChannels struct {
	limitedChannel
	got     [3][]string
	free    [3]flow.Batch
	marks   [3]flow.Time
	batches int
	bloated bool
}

func (r *recordingChannels) Debloated() bool { return !r.bloated }

func (*recordingChannels) AllowedRows(int) int { return 0 }

var exchangedTypes = []types.Type{{Kind: types.BigInt}, {Kind: types.Double}, {Kind: types.Varchar}}

func exchangedRow(b *column.Batch, i int) string {
	return fmt.Sprint(b.Op(i), b.Values(exchangedTypes, i))
}

func (r *recordingChannels) Empty(c int) (b flow.Batch) {
	b, r.free[c] = r.free[c], nil
	if b != nil {
		b.Reset()
	}
	return b
}

func (r *recordingChannels) Ship(c int, e flow.Element) {
	if w, ok := e.(flow.Watermark); ok {
		r.marks[c] = w.Time
		return
	}
	frame, ok := e.(*flow.Records[column.Batch])
	if !ok {
		return
	}
	for at := range frame.Len() + 1 {
		for _, m := range frame.Watermarks() {
			if m.At == at {
				r.marks[c] = m.Time
			}
		}
		if at == frame.Len() {
			break
		}
		for i := range frame.Values[at].N {
			r.got[c] = append(r.got[c], fmt.Sprint(r.marks[c], frame.Times[at], exchangedRow(&frame.Values[at], i)))
		}
	}
	r.batches, r.free[c] = r.batches+frame.Len(), frame
}

func TestExchangeJoinsBatchesBetweenWatermarks(t *testing.T) {
	if sent, got := exchangeSmallBatches(t, &recordingChannels{}); got > sent/4 {
		t.Errorf("%d batches have become %d", sent, got)
	}
}

func TestExchangeJoinsNoBatchesWithoutDebloating(t *testing.T) {
	if sent, got := exchangeSmallBatches(t, &recordingChannels{bloated: true}); got < sent {
		t.Errorf("%d batches have become %d", sent, got)
	}
}

// exchangeSmallBatches checks that each row keeps its channel, order, time and watermark. It returns how many batches
// were sent and received.
func exchangeSmallBatches(t *testing.T, to *recordingChannels) (sent, got int) {
	t.Helper()
	to.rows = 100
	random, form := rand.New(rand.NewPCG(1, 2)), rowdata.FormOf(exchangedTypes...)
	out, route := &Out{Form: form}, &Route{Form: form[:1], Columns: []int{0}}
	p, err := out.Partition(operators.PartitionSpec{Strategy: operators.Hash, Channels: 3, MaxParallelism: 3, Route: route, Limits: to}, to)
	if err != nil {
		t.Fatal(err)
	}
	const batches = 2000
	var want [3][]string
	var watermark, at flow.Time
	for range batches {
		b, changes := column.Builder{Types: exchangedTypes}, random.IntN(2)
		for i := range 1 + random.IntN(8) {
			values := []types.Value{random.Int64N(50), random.Float64(), fmt.Sprint(random.Int())}
			if k := random.IntN(30); k < len(values) {
				values[k] = nil
			}
			b.Row(operators.Op(changes*random.IntN(4)), values...)
			hash, _ := route.hash(nil, &b.Batch, i)
			c := flow.KeyGroup(hash, 3)
			want[c] = append(want[c], fmt.Sprint(watermark, at, exchangedRow(&b.Batch, i)))
		}
		out.Next()(&b.Batch, at)
		switch random.IntN(40) {
		case 0:
			at++
		case 1:
			watermark++
			p.Watermark(flow.Watermark{Time: watermark})
		}
	}
	p.Flush()
	for c := range want {
		if !slices.Equal(to.got[c], want[c]) {
			t.Errorf("channel %d has got other rows", c)
		}
	}
	return batches, to.batches
}

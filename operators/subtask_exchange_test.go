package operators

import (
	"testing"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// tally is a Shipper that counts records.
type tally int

func (*tally) Empty(int) flow.Batch { return nil }

func (c *tally) Ship(_ int, e flow.Element) {
	if b, ok := e.(flow.Batch); ok {
		*c += tally(b.Len())
	}
}

// framesByChannel is a Shipper that counts the frames of two channels.
type framesByChannel [2]int

func (*framesByChannel) Empty(int) flow.Batch { return nil }

func (f *framesByChannel) Ship(c int, _ flow.Element) { f[c]++ }

func TestHeldWatermarksDelayNothingElse(t *testing.T) {
	var out Output[int64]
	var frames framesByChannel
	p, err := out.Partition(PartitionSpec{Strategy: Rebalance, Channels: 2}, &frames)
	if err != nil {
		t.Fatal(err)
	}
	(&TaskRunner{chain: &Chain{tails: []Partition{p}}}).HoldWatermarks(true)
	out.Next()(new(int64), 1)
	p.Watermark(flow.Watermark{Time: 1})
	if p.Flush(); frames != [2]int{1, 0} || !p.Open() {
		t.Errorf("a flush has shipped %v frames, want only the record", frames)
	}
	if p.Broadcast(flow.Barrier{Checkpoint: 1}); frames != [2]int{2, 2} || p.Open() {
		t.Errorf("%v frames after a barrier, which the watermark must precede", frames)
	}
}

// TestLentBatch is for a source that rejects lines while it writes records straight into the batch that is to be sent: however many
// they are, that batch stays where it is.
func TestLentBatch(t *testing.T) {
	var out, rejects Output[int64]
	var sent, rejected tally
	spec := PartitionSpec{Strategy: Hash, Channels: 1, MaxParallelism: 128, Route: func(*int64) uint64 { return 0 }}
	a, err := out.Partition(spec, &sent)
	if err != nil {
		t.Fatal(err)
	}
	b, err := rejects.Partition(spec, &rejected)
	if err != nil {
		t.Fatal(err)
	}
	linkSiblings([]Partition{a, b}, []PartitionSpec{spec, spec})
	to, reject := out.bulk(), rejects.Next()
	for range 10 {
		values, times := to.room()
		for i := range int64(3000) {
			reject(&i, 0)
		}
		copy(unsafe.Slice((*int64)(values), len(times)), []int64{1, 2, 3})
		to.filled(3)
	}
	a.Flush()
	b.Flush()
	if sent != 30 || rejected != 30_000 {
		t.Errorf("%d records were sent and %d rejected", sent, rejected)
	}
}

package shuffle

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

var numbers = codec.BatchOf(codec.MustFor[int64]())

// write ships the numbers below n to channels 0 and 1 in turn, each batch followed by a watermark. Channel 2 stays empty.
func write(t *testing.T, d Dir, o Output, n int64) {
	w := d.Create(o, 3, false, numbers, func(err error) { t.Fatal(err) })
	for i := range n {
		b := flow.NewRecords[int64](1)
		b.Append(&i, 0)
		w.Ship(int(i%2), b)
		w.Ship(int(i%2), flow.Watermark{Time: flow.Time(-i)})
		w.Ship(0, flow.Barrier{})
	}
	for channel := range 3 {
		if _, err := readAll(d, o, 0); !errors.Is(err, checkpoint.ErrNotFound) {
			t.Fatalf("an unfinished file is visible: %v", err)
		}
		w.Ship(channel, flow.EndOfInput{})
	}
}

func readAll(d Dir, o Output, channel int) (all []int64, err error) {
	err = d.Read(o, channel, numbers, func(e flow.Element) error {
		if w, ok := e.(flow.Watermark); ok {
			all = append(all, int64(w.Time))
		} else {
			all = append(all, e.(*flow.Records[int64]).Values...)
		}
		return nil
	})
	return all, err
}

func TestChannelsKeepTheirOrder(t *testing.T) {
	const n = 100_000 // several blocks
	d := Dir{Store: checkpoint.NewMemory(nil), Job: "job", Run: "run"}
	write(t, d, Output{}, n)
	want := make([][]int64, 3)
	for i := range int64(n) {
		want[i%2] = append(want[i%2], i, -i)
	}
	for channel := range want {
		if got, err := readAll(d, Output{}, channel); err != nil || !slices.Equal(got, want[channel]) {
			t.Errorf("channel %d has %d values, want %d: %v", channel, len(got), len(want[channel]), err)
		}
	}
}

// Every flipped byte and every truncation is found by the reader of some channel.
func TestDamage(t *testing.T) {
	d := Dir{Store: checkpoint.NewMemory(nil), Job: "job", Run: "run"}
	write(t, d, Output{}, 4)
	good, err := checkpoint.ReadAll(d.Store, d.file(Output{}), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 2 * len(good) {
		bad, o := slices.Clone(good), Output{Edge: i + 1}
		if i < len(good) {
			bad[i] ^= 0x81
		} else {
			bad = bad[:i-len(good)]
		}
		if err := d.Store.CreateIfAbsent(d.file(o), bad); err != nil {
			t.Fatal(err)
		}
		_, first := readAll(d, o, 0)
		if _, second := readAll(d, o, 1); !errors.Is(errors.Join(first, second), checkpoint.ErrDamaged) {
			t.Errorf("damage %d: %v, %v", i, first, second)
		}
	}
}

func TestFirstSealStays(t *testing.T) {
	d := Dir{Store: checkpoint.NewMemory(nil), Job: "job", Run: "run"}
	if err := errors.Join(d.Seal(1, []flow.Attempt{4, 5}), d.Seal(1, []flow.Attempt{6, 7}), d.RemoveStage(1)); err != nil {
		t.Fatal(err)
	}
	if got, err := d.Attempts(1, 2); err != nil || !slices.Equal(got, []flow.Attempt{4, 5}) {
		t.Errorf("got %v, %v", got, err)
	}
}

// A block that is read wrongly once is read again, and the blocks before it are not delivered twice.
func TestOneBadRead(t *testing.T) {
	var next checkpoint.Fault
	d := Dir{Job: "job", Run: "run", Store: checkpoint.NewMemory(func(op checkpoint.Op) (f checkpoint.Fault) {
		if op.Kind == checkpoint.OpOpen {
			f, next = next, f
		}
		return f
	})}
	write(t, d, Output{}, 100_000)
	for channel := range 2 {
		want, err := readAll(d, Output{}, channel)
		next.Alter = func(b []byte) []byte { b[len(b)*9/10] ^= 1; return b }
		if got, again := readAll(d, Output{}, channel); err != nil || again != nil || !slices.Equal(got, want) {
			t.Errorf("channel %d has %d values, want %d: %v, %v", channel, len(got), len(want), err, again)
		}
	}
}

// Release 0.5 reads the blocks that have the plain number of a channel, and knows no traces.
func TestTracesAreHiddenFromEarlierReleases(t *testing.T) {
	d := Dir{Store: checkpoint.NewMemory(nil), Job: "job", Run: "run"}
	w := d.Create(Output{}, 1, false, numbers, func(err error) { t.Fatal(err) })
	sent := []flow.Element{flow.Watermark{Time: 1}, flow.Trace{ID: flow.TraceID{2}, Span: flow.SpanID{3}, Sent: 4}, flow.Watermark{Time: 5}}
	for _, e := range sent {
		w.Ship(0, e)
	}
	w.Ship(0, flow.EndOfInput{})
	var got []flow.Element
	collect := func(e flow.Element) error { got = append(got, e); return nil }
	if err := d.Read(Output{}, 0, numbers, collect); err != nil || !slices.Equal(got, sent) {
		t.Fatalf("got %v, %v", got, err)
	}

	got = nil
	file, err := checkpoint.ReadAll(d.Store, d.file(Output{}), 1<<20)
	footer := len(file) - footerSize
	for entry := range slices.Chunk(file[footer-int(binary.LittleEndian.Uint64(file[footer:])):footer], indexEntry) {
		size := binary.LittleEndian.Uint32(entry[4:])
		if binary.LittleEndian.Uint32(entry) == 0 {
			err = errors.Join(err, decode(file[:size], numbers, collect))
		}
		file = file[size:]
	}
	if err != nil || !slices.Equal(got, []flow.Element{sent[0], sent[2]}) {
		t.Errorf("an earlier release gets %v, %v", got, err)
	}
}

package timeservice

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/blocks"
)

// Frozen is timers as they stood at Freeze. It is read once, by Each or Sections.
type Frozen[K, N comparable] struct {
	nodes   blocks.Frozen
	end     uint32
	held    *atomic.Int32     // nil for no timers in memory
	disk    *frozenDisk[K, N] // nil for none on a disk
	leaving *Frozen[K, N]     // those on their way to the disk; nil for none
}

// Freeze keeps the timers as they are now, so that they can be written while the operator goes on. It costs a pointer for
// each block of them; a block is copied when a timer in it changes before the Frozen was read.
func (ts *Timers[K, N]) Freeze() Frozen[K, N] {
	f := ts.FreezeMemory()
	f.disk = ts.cold.freeze()
	return f
}

// FreezeMemory is Freeze without the timers that OnDisk tells of.
func (ts *Timers[K, N]) FreezeMemory() (f Frozen[K, N]) {
	if ts.cold != nil && ts.cold.leaving != nil {
		f.leaving = new(ts.cold.leaving.FreezeMemory())
	}
	if ts.live > 0 {
		ts.held.Add(1)
		f.nodes, f.end, f.held = ts.nodes.Freeze(), ts.end, ts.held
	}
	return f
}

// release says that nothing will be read any more.
func (f *Frozen[K, N]) release() {
	if f.held != nil {
		f.held.Add(-1)
	}
	if f.disk != nil {
		f.disk.release()
	}
}

// alive has the timers, in no meaningful order, but the same one after the same history, each with its number.
func (f *Frozen[K, N]) alive(yield func(uint32, *Timer[K, N]) bool) {
	for i := range f.end {
		if n := f.at(i); n.state == nodeLive && !yield(i, &n.Timer) {
			return
		}
	}
}

func (f *Frozen[K, N]) at(i uint32) *node[K, N] { return (*node[K, N])(f.nodes.At(i)) }

// Each calls f for every timer, in no meaningful order, but the same one after the same history. It panics if a disk fails.
func (f Frozen[K, N]) Each(each func(Timer[K, N])) {
	defer f.release()
	if f.leaving != nil {
		f.leaving.Each(each)
	}
	for _, t := range f.alive {
		each(*t)
	}
	if f.disk != nil {
		if err := f.disk.each(each); err != nil {
			panic(fmt.Errorf("timeservice: timers on disk: %w", err))
		}
	}
}

// TimerCodec writes and reads timers.
type TimerCodec[K, N comparable] struct {
	Key  flow.Codec[K]
	NS   flow.Codec[N] // nil when N says nothing, as struct{} does
	Hash func(k *K) uint64
}

// Fingerprint names the format.
func (c TimerCodec[K, N]) Fingerprint() string {
	if c.NS == nil {
		return "timers1(" + c.Key.Fingerprint() + ")"
	}
	return "timers1(" + c.Key.Fingerprint() + "," + c.NS.Fingerprint() + ")"
}

// maxBody is about the most bytes of timers from memory in one section.
const maxBody = 1 << 20

// Sections writes the timers of each of max key groups that has any: their times, keys and namespaces, one after the
// other. body is valid during the call of write. A key group may have several bodies.
func (f Frozen[K, N]) Sections(max int, c TimerCodec[K, N], write func(group int, body []byte) error) error {
	defer f.release()
	if f.leaving != nil {
		if err := f.leaving.Sections(max, c, write); err != nil {
			return err
		}
	}
	first := make([]int, max+1) // by counting sort: where each group's timers begin
	n := 0
	for _, t := range f.alive {
		first[flow.KeyGroup(t.Hash, max)+1]++
		n++
	}
	for g := range max {
		first[g+1] += first[g]
	}
	order, fill := make([]uint32, n), slices.Clone(first)
	for i, t := range f.alive {
		g := flow.KeyGroup(t.Hash, max)
		order[fill[g]] = i
		fill[g]++
	}
	var buf []byte
	var err error
	for g := range max {
		if first[g] == first[g+1] {
			continue
		}
		buf = buf[:0]
		for _, i := range order[first[g]:first[g+1]] {
			if len(buf) >= maxBody {
				if err := write(g, buf); err != nil {
					return err
				}
				buf = buf[:0]
			}
			if buf, err = c.append(buf, &f.at(i).Timer); err != nil {
				return err
			}
		}
		if err := write(g, buf); err != nil {
			return err
		}
	}
	if f.disk != nil {
		return f.disk.sections(max, write)
	}
	return nil
}

func (c TimerCodec[K, N]) append(buf []byte, t *Timer[K, N]) ([]byte, error) {
	buf = binary.AppendVarint(buf, int64(t.Time))
	buf, err := c.Key.Append(buf, &t.Key)
	if err == nil && c.NS != nil {
		buf, err = c.NS.Append(buf, &t.NS)
	}
	if err != nil {
		return buf, fmt.Errorf("timer at %v: %w", t.Time, err)
	}
	return buf, nil
}

var errTimer = errors.New("a timer's time does not parse")

// read reads all of a timer but its hash.
func (c TimerCodec[K, N]) read(buf []byte, t *Timer[K, N]) (rest []byte, err error) {
	at, n := binary.Varint(buf)
	if n <= 0 {
		return nil, errTimer
	}
	t.Time = flow.Time(at)
	if rest, err = c.Key.Read(buf[n:], &t.Key); err == nil && c.NS != nil {
		rest, err = c.NS.Read(rest, &t.NS)
	}
	if err != nil {
		return nil, fmt.Errorf("timer at %v: %w", t.Time, err)
	}
	return rest, nil
}

// Restore registers the timers of one section that Frozen.Sections has written.
func (ts *Timers[K, N]) Restore(body []byte, c TimerCodec[K, N]) (err error) {
	var t Timer[K, N]
	for len(body) > 0 {
		t = Timer[K, N]{}
		if body, err = c.read(body, &t); err != nil {
			return err
		}
		ts.Register(t.Time, c.Hash(&t.Key), t.Key, t.NS)
	}
	return nil
}

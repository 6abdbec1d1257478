package state

import (
	"encoding/binary"
	"fmt"
	"github.com/weirstream/weir/internal/blocks"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// TTL lets state expire, by the clock (WithTTL) or by event time (WithEventTimeTTL).
// What has expired is never returned again; its memory is freed when it is
// come across, or by Backend.Sweep and SweepAdded. Values expire as a whole; of lists and maps, each element by itself.
type TTL struct {
	// Duration is how long after its last update a value lives. It is at least a millisecond.
	Duration time.Duration
	// UpdateOnRead has reads count as updates.
	UpdateOnRead bool
}

// lifetime is a checked TTL. The zero lifetime is for ever.
type lifetime struct {
	d      flow.Time
	onRead bool
	event  bool
}

func (t TTL) lifetime() (lifetime, error) {
	d := flow.Duration(t.Duration)
	if d <= 0 {
		return lifetime{}, fmt.Errorf("its time to live is %v: make it at least a millisecond", t.Duration)
	}
	return lifetime{d: d, onRead: t.UpdateOnRead}, nil
}

func (l lifetime) on() bool { return l.d > 0 }

// moment is now, by the clock and in event time.
type moment struct{ clock, event flow.Time }

// of is the time that a state goes by.
func (m moment) of(st declared) flow.Time {
	if st.lifetime().event {
		return m.event
	}
	return m.clock
}

// expired reports whether what was stamped then is gone now.
func (l lifetime) expired(then, now flow.Time) bool { return then.Add(l.d) <= now }

// stamps are the times of the last updates of rows; they take no memory when there is no lifetime.
type stamps struct {
	blocks.Array
	life lifetime
}

// mark stamps row r.
func (s *stamps) mark(r uint32, now flow.Time) {
	s.Extend(r)
	*(*flow.Time)(s.Write(r)) = now
}

// update stamps row r for the record at hand. Records come out of order, so a stamp of event time never goes back.
func (s *stamps) update(r uint32, sc *Scope, fresh bool) {
	now := sc.stamp(s.life)
	if fresh {
		sc.backend.added++
	} else if s.life.event {
		now = max(now, s.get(r))
	}
	s.mark(r, now)
}

func (s *stamps) get(r uint32) flow.Time { return *(*flow.Time)(s.At(r)) }

func stampAt(f *blocks.Frozen, r uint32) flow.Time { return *(*flow.Time)(f.At(r)) }

// timeCells are a flow.Time each.
var timeCells = blocks.Cells{Size: unsafe.Sizeof(flow.Time(0))}

// flags say what a body of a Backend's section has for each value beside it.
type flags byte

const (
	stamped  flags = 1 // 8 bytes: the time of the last update
	allFlags       = stamped
)

func (l lifetime) flags() flags {
	if l.on() {
		return stamped
	}
	return 0
}

func appendStamp(buf []byte, t flow.Time) []byte {
	return binary.LittleEndian.AppendUint64(buf, uint64(t))
}

// readStamp reads the stamp of a value; values that were written without are stamped now.
func (f flags) readStamp(buf []byte, now flow.Time) (flow.Time, []byte, error) {
	if f&stamped == 0 {
		return now, buf, nil
	}
	if len(buf) < 8 {
		return 0, buf, fmt.Errorf("%w: %d bytes are too short for a time", ErrDamaged, len(buf))
	}
	return flow.Time(binary.LittleEndian.Uint64(buf)), buf[8:], nil
}

package ledger

import (
	"encoding/binary"
	"math/rand/v2"

	"github.com/weirstream/weir/stream"
)

const (
	// splits is how many subtasks can make events side by side, and so the most that a rescale can be seen to change.
	splits = 8
	// visits is how often a key is in its split's pattern, on average. The keys of a pattern are drawn, so some come often
	// and some rarely.
	visits = 4
)

// Event is one record. Seq counts the events of its key from 0.
type Event struct {
	Key, Seq, Amount int64
}

// events makes the events. Each split goes through a pattern of keys over and over.
type events struct {
	seed     uint64
	patterns [splits]pattern
}

// pattern is the keys of one round of a split.
type pattern struct {
	keys   []int64
	before []int64 // how often the key was in the pattern before
	times  []int64 // how often the key is in it altogether
}

// newEvents draws the patterns. Key k belongs to split k mod splits.
func newEvents(seed uint64, keys int64) *events {
	e := &events{seed: seed}
	for s := range int64(splits) {
		own := max(0, (keys-s+splits-1)/splits)
		if own == 0 {
			own = 1 // too few keys for all splits: this one has a key of its own
		}
		rng := rand.New(rand.NewPCG(seed, uint64(s)))
		p := &e.patterns[s]
		seen := map[int64]int64{}
		for range own * visits {
			k := s + splits*rng.Int64N(own)
			p.keys, p.before = append(p.keys, k), append(p.before, seen[k])
			seen[k]++
		}
		for _, k := range p.keys {
			p.times = append(p.times, seen[k])
		}
	}
	return e
}

// Fill makes event n in *v and returns its time: events are a millisecond apart.
func (e *events) Fill(n int64, v *Event) stream.Time {
	p := &e.patterns[n%splits]
	round, at := n/splits/int64(len(p.keys)), n/splits%int64(len(p.keys))
	*v = Event{Key: p.keys[at], Seq: round*p.times[at] + p.before[at], Amount: int64(mix(e.seed, uint64(n)) % 1000)}
	return stream.Time(n)
}

// Encoded returns the events for a job in another language: key, number, amount and mark, each in 8 big-endian bytes.
func Encoded(c Config) (all []byte) {
	events := newEvents(c.Seed, c.Keys)
	for n := range c.Count {
		var v Event
		events.Fill(n, &v)
		for _, field := range []int64{v.Key, v.Seq, v.Amount, v.mark()} {
			all = binary.BigEndian.AppendUint64(all, uint64(field))
		}
	}
	return all
}

// mark is a number that tells the events of a key apart: sums of it show what counts alone do not.
func (v *Event) mark() int64 { return int64(mix(uint64(v.Key), uint64(v.Seq)) >> 24) }

// mix spreads two numbers over all bits.
func mix(a, b uint64) uint64 {
	x := a*0x9e3779b97f4a7c15 + b + 0x632be59bd9b4e019
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

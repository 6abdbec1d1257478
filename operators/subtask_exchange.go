package operators

import (
	"fmt"
	"math/rand/v2"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// Partition implements OutputPort: it puts the tail of a chain behind this output.
func (o *Output[T]) Partition(spec PartitionSpec, ship Shipper) (Partition, error) {
	p, err := newExchange(spec, ship, unsafe.Sizeof(*new(T)), func(room int) flow.Batch { return flow.NewRecords[T](room) })
	if err != nil {
		return nil, err
	}
	if p.bundles = isBundle(o.Type()); p.bundles {
		p.max = min(p.max, batchBundles)
		if a, ok := p.limits.(Allowances); ok && a.Debloated() {
			if p.joins = true; spec.Channels > fewLanes {
				p.max = min(p.max, joinedBundles)
			}
		}
	}
	r := &router[T]{exchange: p}
	if r.next, r.scatter, err = route[T](p, spec); err != nil {
		return nil, err
	}
	o.targets = append(o.targets, r)
	return p, nil
}

// router is the way into an exchange.
type router[T any] struct {
	exchange *exchange
	next     Next[T]
	scatter  func(values []T, times []flow.Time) // nil if all go to channel 0
}

func (r *router[T]) one() Next[T] { return r.next }

func (r *router[T]) take(values []T, times []flow.Time) {
	if r.scatter != nil {
		r.scatter(values, times)
		return
	}
	for i := range values {
		r.next(&values[i], times[i])
	}
}

// batchRecords is how many records of size bytes a batch holds.
func batchRecords(size uintptr) int {
	const timeBytes = 8
	return max(minBatchRecords, min(BatchRecords, BatchBytes/int(size+timeBytes)))
}

// exchange is the Partition. It does not know the type of its records: add and only, which copy them, do. Every channel has at
// most one open batch.
type exchange struct {
	ship     Shipper
	limits   Limits
	channels []channel
	wm       flow.Time
	idle     bool
	size     uintptr // of a record
	max      int     // records of a batch
	records  int64
	bundles  bool // rows are counted, when they are shipped
	joins    bool // see Extend
	holds    bool // see TaskRunner.HoldWatermarks
	newBatch func(room int) flow.Batch
	siblings []*exchange
	follow   *following // nil for most of the time
}

// channel has the open batch of one consumer. Its records are written through values and times, which are the whole of its room;
// the batch is told how much of it is used when it is closed. Go does not inline a function that would write a record, so four
// loops do: scatterByHash, add and only here, and the exchange's target in subtask_bulk.go.
type channel struct {
	open   flow.Batch // nil for none
	values unsafe.Pointer
	times  []flow.Time
	n      int
	rows   int        // in the open batch, if its records are Bundles
	sent   int64      // rows, lately: see headroom
	sealed int        // so many Bundles of the open batch take no more rows
	told   flow.Time  // the watermark it was told, in an open batch or a shipped one
	spare  flow.Batch // to be opened next
}

func newExchange(spec PartitionSpec, ship Shipper, size uintptr, newBatch func(room int) flow.Batch) (*exchange, error) {
	if spec.Channels < 1 {
		return nil, fmt.Errorf("%v: no channels", spec.Strategy)
	}
	p := &exchange{ship: ship, channels: make([]channel, spec.Channels), wm: flow.MinTime, size: size, max: batchRecords(size), newBatch: newBatch}
	if p.limits = spec.Limits; p.limits == nil {
		p.limits = noLimits{}
	}
	for i := range p.channels {
		p.channels[i].told = flow.MinTime
	}
	return p, nil
}

// linkSiblings links the exchanges that send to the same consumer by key: when one ships a batch to a subtask, the others ship theirs, too.
func linkSiblings(tails []Partition, specs []PartitionSpec) {
	for i, a := range specs {
		for j, b := range specs {
			if i != j && a.Strategy == Hash && b.Strategy == Hash && a.Consumer == b.Consumer {
				p := tails[i].(*exchange)
				p.siblings = append(p.siblings, tails[j].(*exchange))
			}
		}
	}
}

// isSingle reports whether all records go to channel 0: with one channel every strategy but Custom is the same.
func (s *PartitionSpec) isSingle() bool {
	switch s.Strategy {
	case Custom:
		return false
	case Forward, First:
		return true
	}
	return s.Channels == 1
}

// route makes the function that a record enters by, and one for many records at once; that is nil if all go to channel 0.
func route[T any](p *exchange, spec PartitionSpec) (next Next[T], scatter func(values []T, times []flow.Time), err error) {
	var pick func(v *T) int
	switch {
	case spec.isSingle() && p.bundles:
		pick = func(*T) int { return 0 }
	case spec.isSingle():
		return only[T](p), nil, nil
	case spec.Strategy == Hash:
		hash, channel, err := hashing[T](spec)
		if err != nil {
			return nil, nil, err
		}
		one := hash.One
		next = func(v *T, t flow.Time) { add(p, int(channel[flow.KeyGroup(one(v), len(channel))]), v, t) }
		if hash.Many != nil {
			scatter = scatterByHash(p, hash.Many(), channel)
		}
	case spec.Strategy == Custom:
		f, ok := spec.Route.(func(*T, int) int)
		if !ok {
			return nil, nil, fmt.Errorf("CUSTOM: the partitioner is a %T", spec.Route)
		}
		pick = func(v *T) int { return spec.checked(f(v, spec.Channels)) }
	case spec.Strategy == Broadcast && p.bundles:
		next = func(v *T, t flow.Time) {
			for c := range p.channels {
				addBundle(p, c, v, t)
			}
		}
	case spec.Strategy == Broadcast:
		next = func(v *T, t flow.Time) {
			for c := range p.channels {
				add(p, c, v, t)
			}
		}
	default:
		turn, err := spec.turns()
		if err != nil {
			return nil, nil, err
		}
		pick = func(*T) int { return turn() }
	}
	if next == nil && p.bundles {
		next = func(v *T, t flow.Time) { addBundle(p, pick(v), v, t) }
	} else if next == nil {
		next = func(v *T, t flow.Time) { add(p, pick(v), v, t) }
	}
	if scatter == nil {
		scatter = func(values []T, times []flow.Time) {
			for i := range values {
				next(&values[i], times[i])
			}
		}
	}
	return next, scatter, nil
}

// checked is a channel that a user's function has picked.
func (s *PartitionSpec) checked(c int) int {
	if uint(c) >= uint(s.Channels) {
		panic(fmt.Errorf("custom partitioner returned channel %d of %d", c, s.Channels))
	}
	return c
}

// turns picks channels for records whatever they are.
func (s *PartitionSpec) turns() (func() int, error) {
	n := s.Channels
	switch s.Strategy {
	case Rebalance, Rescale:
		next := s.Subtask % n
		return func() int {
			c := next
			if next++; next == n {
				next = 0
			}
			return c
		}, nil
	case Pinned:
		c := s.Subtask % n
		return func() int { return c }, nil
	case Shuffle:
		rng := rand.New(rand.NewPCG(uint64(s.Subtask), uint64(n)))
		return func() int { return rng.IntN(n) }, nil
	}
	return nil, fmt.Errorf("unknown partition strategy %v", s.Strategy)
}

// hashing is how records are hashed, and the channel of each key group.
func hashing[T any](spec PartitionSpec) (hash HashRoute[T], channel []uint16, err error) {
	switch r := spec.Route.(type) {
	case HashRoute[T]:
		hash = r
	case func(*T) uint64:
		hash.One = r
	default:
		return hash, nil, fmt.Errorf("HASH: the key function is a %T", spec.Route)
	}
	return hash, spec.owners(), nil
}

// owners is the channel of each key group.
func (s *PartitionSpec) owners() []uint16 {
	channel := make([]uint16, s.MaxParallelism)
	for g := range channel {
		channel[g] = uint16(flow.SubtaskOf(g, s.Channels, s.MaxParallelism))
	}
	return channel
}

// scatterByHash does one thing after the other for many records: short loops keep more of a core busy than a long one.
func scatterByHash[T any](p *exchange, hash func(values []T, hashes []uint64), channel []uint16) func(values []T, times []flow.Time) {
	var hashes []uint64
	return func(values []T, times []flow.Time) {
		hashes = grown(hashes, len(values))
		hash(values, hashes)
		wm, channels := p.wm, p.channels
		for i, h := range hashes {
			c := int(channel[flow.KeyGroup(h, len(channel))])
			ch := &channels[c]
			n := ch.n
			if n+1 >= len(ch.times) || ch.told != wm {
				add(p, c, &values[i], times[i])
				continue
			}
			ch.times[n] = times[i] // the rest is add, without the call
			*(*T)(unsafe.Add(ch.values, uintptr(n)*unsafe.Sizeof(values[i]))) = values[i]
			ch.n = n + 1
		}
	}
}

// add appends a record to the open batch of channel c. It is the hot path of every exchange.
func add[T any](p *exchange, c int, v *T, t flow.Time) {
	ch := &p.channels[c]
	if ch.n >= len(ch.times) || ch.told != p.wm {
		if p.follow != nil {
			p.announce(c)
		}
		p.begin(c)
	}
	n := ch.n
	ch.times[n] = t
	*(*T)(unsafe.Add(ch.values, uintptr(n)*unsafe.Sizeof(*v))) = *v
	ch.n = n + 1
	if ch.n == len(ch.times) {
		p.close(c)
	}
}

// addBundle is add for a Bundle, whose rows count against the channel's limit. Cutting a Bundle that exceeds it is the caller's job.
func addBundle[T any](p *exchange, c int, v *T, t flow.Time) {
	ch := &p.channels[c]
	rows, limit := any(v).(Bundle).RowCount(), p.limits.FrameRows(c)
	if ch.n > 0 && ch.rows+rows > limit {
		p.close(c)
	}
	if add(p, c, v, t); ch.open == nil {
		return
	}
	if ch.rows += rows; ch.rows >= limit {
		p.close(c)
	}
}

// Extend lets the producer of Bundles append rows to the last one of a channel, so that Bundles do not shrink at each exchange. It
// calls grow with that Bundle, unless there is none, its time is not t, a watermark or a trace has come since, or the channel's limit
// forbids it. It reports whether grow has appended them. to must be the Partition of an Output[T].
//
// Without buffer debloating it never does. Only the number of Bundles then bounds the data in flight, on this edge and on all that
// follow, so larger Bundles would delay each barrier that cannot overtake them.
func Extend[T any](to Partition, c, rows int, t flow.Time, grow func(last *T) bool) bool {
	p := to.(*exchange)
	ch := &p.channels[c]
	if !p.joins || ch.n <= ch.sealed || ch.times[ch.n-1] != t || ch.told != p.wm || p.follow != nil {
		return false
	}
	limit := p.limits.FrameRows(c)
	if ch.rows+rows > limit || !grow((*T)(unsafe.Add(ch.values, uintptr(ch.n-1)*p.size))) {
		return false
	}
	if ch.rows += rows; ch.rows >= limit {
		p.close(c)
	}
	return true
}

// only makes the function that is add for a single channel.
func only[T any](p *exchange) Next[T] {
	ch := &p.channels[0]
	return func(v *T, t flow.Time) {
		n := ch.n
		if n+1 >= len(ch.times) || ch.told != p.wm {
			add(p, 0, v, t)
			return
		}
		ch.times[n] = t
		*(*T)(unsafe.Add(ch.values, uintptr(n)*unsafe.Sizeof(*v))) = *v
		ch.n = n + 1
	}
}

// begin makes channel c ready for a record: it has a batch, and was told the watermark.
func (p *exchange) begin(c int) {
	ch := &p.channels[c]
	if ch.open == nil {
		p.idle = false
		p.open(c)
	}
	p.tell(ch)
}

// open opens a batch for channel c.
func (p *exchange) open(c int) {
	ch := &p.channels[c]
	b := ch.spare
	if ch.spare = nil; b == nil {
		b = p.ship.Empty(c)
	}
	if b == nil || b.Memory().Values.Cap < p.max || cap(b.Memory().Times) < p.max {
		b = p.newBatch(p.max)
	}
	m := b.Memory()
	ch.open, ch.values, ch.times, ch.n, ch.rows = b, m.Values.First, m.Times[:min(p.max, p.limits.FrameRows(c))], 0, 0
	ch.sealed = 0
}

// tell puts the watermark into the open batch, unless the channel was told.
func (p *exchange) tell(ch *channel) {
	if ch.told != p.wm {
		ch.told = p.wm
		m := ch.open.Memory()
		m.Marks = append(m.Marks, flow.Mark{At: ch.n, Time: p.wm})
	}
}

// close ships the batch of channel c, which is full, and before it those that siblings have open for the same subtask: what is rare
// would else come long after what was made at the same time, and joins would keep all that until then.
func (p *exchange) close(c int) {
	for _, m := range p.siblings {
		if m.channels[c].open != nil {
			m.begin(c) // tells it the watermark
			m.send(c)
		}
	}
	p.send(c)
}

func (p *exchange) send(c int) {
	ch := &p.channels[c]
	b := ch.open
	m := b.Memory()
	m.Values.Len, m.Times = ch.n, ch.times[:ch.n]
	rows := int64(ch.n)
	if p.bundles {
		rows = int64(rowCount(b))
	}
	p.records, ch.sent = p.records+rows, ch.sent+rows
	ch.open, ch.values, ch.times, ch.n = nil, nil, nil, 0
	p.ship.Ship(c, b)
}

func (p *exchange) Watermark(w flow.Watermark) {
	if w.Time == flow.MaxTime && p.wm != flow.MaxTime {
		// Timers behave differently at the end of the input, so the last real watermark must not be merged into the final one.
		p.holds = false
		p.Flush()
	}
	p.wm = max(p.wm, w.Time)
	if w.Idle && !p.idle {
		p.Broadcast(flow.Watermark{Time: p.wm, Idle: true})
		p.idle = true
	} else if !w.Idle && p.idle {
		p.idle = false
		for c := range p.channels {
			p.channels[c].told = flow.MinTime // an idle channel is awake again only when it is told a watermark
		}
	}
}

func (p *exchange) Flush() { p.flush(noLimits{}) }

// flush ships what is open on the channels that l does not call backlogged.
func (p *exchange) flush(l Limits) {
	for c := range p.channels {
		switch ch := &p.channels[c]; {
		case ch.open == nil && ch.told == p.wm, l.Backlogged(c):
		case ch.open == nil && p.holds && p.wm != flow.MaxTime:
		case ch.open != nil:
			p.begin(c) // tells it the watermark
			p.send(c)
		default:
			ch.told = p.wm
			p.ship.Ship(c, flow.Watermark{Time: p.wm})
		}
	}
}

// HoldWatermarks makes Flush and Idle skip the channels that have only a new watermark. It must be switched off after that call.
func (t *TaskRunner) HoldWatermarks(on bool) {
	for _, tail := range t.chain.tails {
		if p, ok := tail.(*exchange); ok {
			p.holds = on
		}
	}
}

func (p *exchange) Open() bool {
	for i := range p.channels {
		if ch := &p.channels[i]; ch.open != nil || ch.told != p.wm {
			return true
		}
	}
	return false
}

func (p *exchange) Broadcast(e flow.Element) {
	p.holds = false // nothing overtakes a watermark
	p.Flush()
	for c := range p.channels {
		p.ship.Ship(c, e)
	}
}

func (p *exchange) Records() int64 {
	n := p.records
	if p.bundles {
		return n
	}
	for i := range p.channels {
		n += int64(p.channels[i].n)
	}
	return n
}

// following is the current record that is followed.
type following struct {
	tracer *Tracer
	told   []flow.Time // of each channel, whose own is notTold until the record has come to it
	sent   []bool      // for each channel, whether it has the trace
}

// notTold is no watermark that an exchange has while records come: it makes add look.
const notTold = flow.MinTime + 1

// Follow implements Partition.
func (p *exchange) Follow(t *Tracer) {
	if t != nil {
		p.follow = &following{t, make([]flow.Time, len(p.channels)), make([]bool, len(p.channels))}
		for c := range p.channels {
			p.follow.told[c], p.channels[c].told = p.channels[c].told, notTold
		}
		return
	}
	for c := range p.channels {
		if ch := &p.channels[c]; ch.told == notTold {
			ch.told = p.follow.told[c]
		}
		p.channels[c].sealed = p.channels[c].n // a traced record stays a Bundle of its own
	}
	p.follow = nil
}

// announce ships what is open on channel c and says that the next batch begins with a record that is followed.
func (p *exchange) announce(c int) {
	ch := &p.channels[c]
	if p.follow.sent[c] {
		return
	}
	p.follow.sent[c] = true
	if ch.told == notTold { // otherwise a flush has told the channel the watermark
		ch.told = p.follow.told[c]
	}
	if ch.open != nil {
		p.send(c)
	}
	p.ship.Ship(c, p.follow.tracer.sent())
}

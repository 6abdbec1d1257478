package multijoin

import (
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file moves rows that have no results out of the join, and back when they may have some. See "Waiting rows" in doc.go.
//
// Read side.go first. A side is one join key of one input, and is guarded if rows need a partner there. The delta has the changes of the
// current round. A row's keys belong to different subtasks, so each operation is a sequence of messages, called moves:
//
//   - Eviction: moveEvict takes the row from its table, and sends moveUnlink to its indexes and moveWait to the side that lacks a partner.
//   - Release: moveAnnounce reports a new partner. The row passes its guarded sides by moveCheck, and returns by moveRestore and moveLink.
//   - Insertion: the row passes the checked sides by moveCheck, and returns to the delta by moveAdmit. If it lacks a partner, it is held
//     at that side, and begins to wait unless the partner arrives in the same admitting phase.
//   - Retraction: moveWithdraw visits the guarded sides that have waiting rows, until it has found the row.

// A subtask accepts firstTolerance dead ends when it opens, and saves up at most maxTolerance, which are about a second of work. They are
// variables so that tests can lower them.
var firstTolerance, maxTolerance int64 = 8 << 10, 4 << 20

// retractionWeight is for how many dead ends that of a retraction counts. Those of insertions may only mean that a table is still
// loading, whereas a retraction visits rows that have been visited before.
const retractionWeight = 8

// gracePerRow is how much input.grace each additional row brings. An eviction and a release cost about so many visits. The grace halves
// with each round, so it ends soon after the input has loaded.
const gracePerRow = 16

// releaseRows is about how many waiting rows are released before they move on.
const releaseRows = 1024

// move is one hop of a row, or of news about it, to a side in the subtask of hash.
type move struct {
	row string
	// count is the number of equal rows. For moveLink and moveUnlink it is the row's locator, and for moveReject the row's length.
	count  int64
	hash   uint32
	side   uint8
	kind   moveKind
	origin origin
	// arrival is that of a stored row with a time to live.
	arrival flow.Time
}

// moveKind says how a subtask handles a move. It handles the kinds in this order.
type moveKind uint8

const (
	// moveWithdraw removes a retracted row from the waiting rows.
	moveWithdraw moveKind = iota
	// moveAnnounce says that the round brings a row with the hash.
	moveAnnounce
	// moveCheck keeps a row at the side if it lacks a partner there, and otherwise passes it on.
	moveCheck
	// moveAdmit returns an inserted row to the delta.
	moveAdmit
	// moveRestore returns a released row to the rows of its input, and moveLink adds it to an index.
	moveRestore
	moveLink
	// moveReject has a row followed by a partner with which it fails a condition. It evicts the row if that has no other partner.
	moveReject
	// moveEvict takes a row from the rows of its input, so its hash is that of their key. moveUnlink removes the row from an index,
	// and moveWait adds it to the waiting rows.
	moveEvict
	moveUnlink
	moveWait
	// moveInherit has a row of the join's predecessor. It stays queued until the next round begins.
	moveInherit
	moveKinds
)

// origin says what a checked row is.
type origin uint8

const (
	released origin = iota // it has waited, and the round does not change it
	inserted
	// passing: the round joins the row without storing it. It is transient, or the retraction of an unknown row.
	passing
)

// release stands for the waiting rows of a hash that have yet to be released.
type release struct {
	hash uint32
	side uint8
}

// sendMove passes a move to a side, in the subtask of a hash.
func (o *operator) sendMove(kind moveKind, s *side, hash uint32, m move) {
	m.kind, m.side, m.hash = kind, uint8(s.number), hash
	subtask := o.subtaskOf(hash)
	if subtask == o.ctx.Subtask {
		o.enqueueMove(m)
		return
	}
	next := &o.peers[subtask].next
	next.moves = append(next.moves, m)
	o.budget -= len(m.row) / budgetBytes
	switch o.phase {
	case withdrawing: // the receiver keeps the other kinds for the next phase
		o.moved = o.moved || kind == moveWithdraw
	case joining: // an announcement then only prevents evictions
		o.moved = o.moved || kind != moveAnnounce
	default:
		o.moved = true
	}
}

// sendRow is sendMove to the subtask of the row's key at the side.
func (o *operator) sendRow(kind moveKind, s *side, m move) {
	o.sendMove(kind, s, s.input.format.hash(m.row, s.key), m)
}

func (o *operator) enqueueMove(m move) {
	queue := &o.sides[m.side].moves[m.kind]
	*queue = append(*queue, m)
	o.queuedMoves++
}

// runMoves handles the queued moves up to a kind, and those that they cause in this subtask. No move causes one of its own kind for
// its own side, so a queue does not grow while it is read.
func (o *operator) runMoves(last moveKind) {
	for again := o.queuedMoves > 0; again; {
		again = false
		for kind := range last + 1 {
			for _, s := range o.sides {
				if moves := s.moves[kind]; len(moves) > 0 {
					o.runSide(s, kind, moves)
					clear(moves)
					s.moves[kind], o.queuedMoves, again = moves[:0], o.queuedMoves-len(moves), true
				}
			}
		}
	}
}

// runSide handles the moves of one kind for one side.
func (o *operator) runSide(s *side, kind moveKind, moves []move) {
	if kind == moveAnnounce {
		for _, m := range moves {
			s.arrivals = append(s.arrivals, m.hash)
		}
		if o.phase != admitting {
			return
		}
	}
	for chunk := range slices.Chunk(moves, releaseRows) {
		o.tables = s.tablesFor(o.tables[:0], kind)
		for _, table := range o.tables {
			table.readAhead(len(chunk), func(i int) uint32 { return chunk[i].hash })
		}
		for group := range slices.Chunk(chunk, accessGroup) {
			for _, table := range o.tables {
				o.group.load(table, len(group), kind == moveEvict, func(i int) uint32 { return group[i].hash }, nil)
			}
			for _, m := range group {
				o.runMove(s, m)
			}
			o.budget -= len(group)
			o.trim(len(group))
		}
	}
}

// tablesFor appends the tables that moves of a kind are likely to read.
func (s *side) tablesFor(all []*buckets, kind moveKind) []*buckets {
	switch kind {
	case moveWithdraw, moveWait:
		return append(all, s.waiting)
	case moveEvict:
		return append(all, s.input.rows)
	case moveRestore, moveLink, moveUnlink:
		return append(all, s.active())
	case moveCheck, moveReject:
		for _, other := range s.needs {
			all = append(all, other.active())
		}
	case moveAnnounce:
		for _, other := range s.neededBy {
			if other.mayHaveWaiting() {
				all = append(all, other.waiting)
			}
		}
	}
	return all
}

func (o *operator) runMove(s *side, m move) {
	in := s.input
	var room [8]byte
	switch m.kind {
	case moveWithdraw:
		for had := int64(1); m.count > 0 && had > 0 && s.waiting.has(m.hash); m.count -= min(had, m.count) {
			had, _ = s.waiting.remove(m.hash, m.row, m.count, false)
		}
		if m.count > 0 {
			o.withdraw(in, in.guardedAfter(s), m.row, m.count)
		}
	case moveAnnounce:
		o.releasePartners(s, m.hash)
	case moveCheck:
		switch {
		case !s.lacksPartner(m.hash):
			o.check(in, in.guardedAfter(s), m)
		case m.origin == released:
			s.wait(m)
		default:
			s.held.add(m)
		}
	case moveAdmit:
		d := &in.delta[insertion]
		d.changes = append(d.changes, change{m.row, m.hash, insertion, m.count})
	case moveRestore:
		if in.rows.add(m.hash, m.row, m.count, m.arrival, 0) {
			o.sendLocator(moveLink, in, m)
		}
		o.releasePartners(s, m.hash)
	case moveLink:
		s.index.locators.add(m.hash, locator(m.count).entry(&room, in.locatorWidth()), 1, 0, 0)
		o.releasePartners(s, m.hash)
	case moveReject:
		if row := m.row[:m.count]; s.needs[0].isOnlyRow(m.hash, m.row[m.count:]) {
			o.sendMove(moveEvict, s, in.format.hash(row, in.key), move{row: row})
		}
	case moveEvict:
		o.evictRow(s, m)
	case moveUnlink:
		s.index.locators.remove(m.hash, locator(m.count).entry(&room, in.locatorWidth()), 1, false)
	case moveWait:
		s.wait(m)
	}
}

// evictRow moves all stored copies of a row to a side. There are none if the row is in the delta, or another tuple has evicted it.
func (o *operator) evictRow(s *side, m move) {
	in := s.input
	o.stuck = o.stuck || in.delta[insertion].hasBucket(m.hash)
	for more := true; more; more = in.rows.has(m.hash) {
		m.count, m.arrival = in.rows.remove(m.hash, m.row, math.MaxInt64, false)
		if m.count == 0 {
			return
		}
		o.sendLocator(moveUnlink, in, m)
		o.sendRow(moveWait, s, m)
	}
}

func (in *input) guardedAfter(s *side) []*side { return in.guarded[slices.Index(in.guarded, s)+1:] }

// sendLocator sends the locator of a row to each index of its input. m has the hash by which the row is stored.
func (o *operator) sendLocator(kind moveKind, in *input, m move) {
	for _, s := range in.sides[1:] {
		if !hasNull(m.row, s.key) {
			o.sendMove(kind, s, in.format.hash(m.row, s.key), move{count: int64(in.locatorOf(m.hash, m.row))})
		}
	}
}

// withdraw looks for a retracted row that is not among the rows of its input, at those of some sides that have waiting rows.
func (o *operator) withdraw(in *input, sides []*side, row string, count int64) {
	if i := slices.IndexFunc(sides, o.waiting.has); i >= 0 {
		o.sendRow(moveWithdraw, sides[i], move{row: row, count: count})
		return
	}
	// A job that began in the middle of a changelog sees retractions of rows that it never had. A sink may have their results,
	// so they are retracted as a join of two inputs would. They affect no other result.
	if !in.Outer {
		o.start(o.rowPaths[retraction][in.number], row, count)
		o.check(in, in.guarded, move{row: row, count: count, origin: passing})
	}
}

// ownWaiting returns the sides at which this subtask may have waiting rows. A subtask that is stuck claims all, so that all changed
// rows are checked. It claims a sparse side for the same reason.
func (o *operator) ownWaiting() (set sideSet) {
	for _, s := range o.sides {
		if o.stuck || s.isSparse() || s.mayHaveWaiting() {
			set |= 1 << s.number
		}
	}
	return set
}

// setWaiting takes the sides at which any subtask may have waiting rows, and selects those at which changed rows are checked. A check
// pays where other rows lack a partner, and where it may keep a row from releasing those that wait for it at another side.
func (o *operator) setWaiting(set sideSet) {
	o.waiting, o.checked = set, 0
	for _, s := range o.sides {
		isAwaited := func(other *side) bool { return other != s && o.waiting.hasAny(other.neededBy) }
		if s.needs != nil && !s.isRejected && (o.waiting.has(s) || slices.ContainsFunc(s.input.sides, isAwaited)) {
			o.checked |= 1 << s.number
		}
	}
}

// introduce tells the other inputs about the rows that the round inserts. Rows that are checked first leave the delta meanwhile.
func (o *operator) introduce() {
	for _, in := range o.inputs {
		d := &in.delta[insertion]
		if o.checked.hasAny(in.guarded) {
			for _, c := range d.changes {
				o.check(in, in.guarded, move{row: c.row, count: c.count, origin: inserted, arrival: in.arrival(o.now)})
			}
			d.reset()
		}
		for _, c := range d.changes {
			o.announce(in, c.row, c.hash)
		}
		for _, c := range in.transient.changes {
			o.check(in, in.guarded, move{row: c.row, count: 1, origin: passing})
		}
	}
}

// check sends a row to the first of some sides at which it is to be checked. If there is none, the row enters the join.
func (o *operator) check(in *input, sides []*side, m move) {
	for _, s := range sides {
		if m.origin == released && !s.isRejected || o.checked.has(s) {
			o.sendRow(moveCheck, s, m)
			return
		}
	}
	hash := in.format.hash(m.row, in.key)
	switch m.origin {
	case released:
		o.sendMove(moveRestore, in.sides[0], hash, m)
	case inserted:
		o.sendMove(moveAdmit, in.sides[0], hash, m)
		o.announce(in, m.row, hash)
	case passing:
		o.announce(in, m.row, hash)
	}
}

// announce tells each side at which a changed row may be needed about it. hash is that of the key by which its input is stored.
func (o *operator) announce(in *input, row string, hash uint32) {
	for _, s := range in.sides {
		if s.neededBy == nil || hasNull(row, s.key) {
			continue
		}
		at := hash
		if s.index != nil {
			at = in.format.hash(row, s.key)
		}
		if o.phase == joining && o.subtaskOf(at) == o.ctx.Subtask { // it releases nothing, so it need not queue
			s.arrivals = append(s.arrivals, at)
		} else {
			o.sendMove(moveAnnounce, s, at, move{})
		}
	}
}

// releasePartners is called when a side has gained a row with a hash. It releases the rows that now have all their partners there.
func (o *operator) releasePartners(gained *side, hash uint32) {
	for _, s := range gained.neededBy {
		if !s.hasWaiting(hash) || s.touched[hash] || s.lacksPartner(hash) {
			continue
		}
		s.touch(hash, true) // the side stays present while its rows are on their way
		s.held.take(hash, func(m move) { o.check(s.input, s.input.guardedAfter(s), m) })
		if s.mayHaveWaiting() && s.waiting.has(hash) {
			o.releases = append(o.releases, release{hash, uint8(s.number)})
		}
	}
}

// admit does one step of the admitting phase. The latest releases come first, which keeps their list short.
func (o *operator) admit() {
	o.runMoves(moveWait)
	for o.budget > 0 && len(o.releases) > 0 {
		for rows := 0; rows < min(releaseRows, o.budget) && len(o.releases) > 0; {
			r := o.releases[len(o.releases)-1]
			s := o.sides[r.side]
			entries, more := s.waiting.takePage(r.hash)
			if !more {
				o.releases = o.releases[:len(o.releases)-1]
			}
			for ; entries != ""; rows++ {
				m := move{origin: released, arrival: s.waiting.arrivalOf(entries)}
				m.row, m.count, entries = s.waiting.next(entries)
				o.check(s.input, s.input.guarded, m)
			}
			o.trim(1)
		}
		o.runMoves(moveWait)
	}
	o.moved = o.moved || len(o.releases) > 0
}

// endAdmission lets the inserted rows that still lack a partner wait for it.
func (o *operator) endAdmission() {
	o.releases = nil
	for _, s := range o.sides {
		for _, m := range s.held.moves {
			if m.count > 0 && m.origin == inserted {
				o.sendMove(moveWait, s, m.hash, m)
			}
		}
		s.held.reset()
	}
}

// tolerate allows n more dead ends.
func (o *operator) tolerate(n int) { o.tolerance = min(o.tolerance+int64(n), maxTolerance) }

// countDeadEnds deducts n dead ends from the tolerance.
func (o *operator) countDeadEnds(n int, ofRetractions bool) {
	if ofRetractions {
		n *= retractionWeight
	}
	o.tolerance = max(0, o.tolerance-int64(n))
}

// deadEnd is called when a row has found no partner with a hash, after its path has multiplied a change. Once the subtask has used up
// its tolerance, the row is evicted.
func (o *operator) deadEnd(at *stage, row string, hash uint32) {
	switch s := at.evicts; {
	case at.target.grace > 0 && at.path.sign == retraction: // loading does not explain a second visit
		at.target.grace = max(0, at.target.grace-retractionWeight)
	case at.target.grace > 0:
		at.target.grace--
	case o.tolerance > 0:
		o.countDeadEnds(1, at.path.sign == retraction)
	case !o.knowsArrivals:
		o.budget = 0 // the next step can evict
	case s.mayEvict(hash):
		o.sendMove(moveEvict, s, s.input.format.hash(row, s.input.key), move{row: row})
	default:
		o.stuck = true
	}
}

// evict handles the moves of the joining phase, between two runs of stages. The buckets in which a stage has paused keep their pages.
func (o *operator) evict() {
	if o.queuedMoves == 0 && !o.hasPins {
		return
	}
	o.hasPins = false
	for _, s := range o.sides {
		s.active().pinned = s.active().pinned[:0]
	}
	for _, s := range o.stages {
		if s.cursor.active {
			table := s.table()
			table.pinned, o.hasPins = append(table.pinned, s.queue.batches[0].heads[s.queue.taken].hash()), true
		}
	}
	o.runMoves(moveWait)
	for _, s := range o.sides {
		s.active().shrinkUnpinned()
	}
}

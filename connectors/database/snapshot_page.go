package database

import "slices"

// batchRows is the most rows in an Event.Batch, between two of which a checkpoint can be taken.
const batchRows = 1024

// snapshotPage collects the rows of one query.
type snapshotPage struct {
	*rowMaker
	after, upTo []string // it has the keys above the first, up to and including the second; nil for no bound
	limit       int      // of its rows

	events      []event
	rows, bytes int
	last        []string // the key of the last row
	failure     error

	whole bool   // it has all the rows of its range, whatever the limits
	sum   uint64 // see blockProgress

	seen readPoint // see tableScan.order
	cut  []string  // the key at which its query has stopped, if its rows are not those of the query
}

// rowMaker turns the rows of one reader into events. It serves one page at a time.
type rowMaker struct {
	from    *rowOrigin
	slab    rowSlab
	buffer  []byte
	values  [][]byte
	builder BatchBuilder // nil if each row is an event

	// These describe the batch that is being built.
	built, builtBytes int
	key               [][]byte // of its last row
}

func (f *follower) newRowMaker(s *tableScan) *rowMaker {
	r := &rowMaker{from: s.from, key: make([][]byte, len(s.from.of.keyAt))}
	if f.snapshots.Batches != nil && !f.at.Snapshots[0].Repeats {
		r.builder = f.snapshots.Batches(s.from.schema)
	}
	return r
}

// addBytes adds a row that is valid only during the call. It reports whether the page has room for more.
func (p *snapshotPage) addBytes(values [][]byte) bool {
	if !p.build(values) {
		p.addEvent(p.slab.copyOf(values))
	}
	return !p.overflows()
}

// add is addBytes for a row that the page may keep.
func (p *snapshotPage) add(row []*string) bool {
	if p.builder == nil || !p.build(p.bytesOf(row)) {
		p.addEvent(row)
	}
	return !p.overflows()
}

// bytesOf returns a copy of a row that is valid until the next call.
func (r *rowMaker) bytesOf(row []*string) [][]byte {
	r.buffer, r.values = slices.Grow(r.buffer[:0], 1+rowBytes(row)), r.values[:0] // an empty value must not be nil
	for _, v := range row {
		var value []byte
		if v != nil {
			start := len(r.buffer)
			r.buffer = append(r.buffer, *v...)
			value = r.buffer[start:]
		}
		r.values = append(r.values, value)
	}
	return r.values
}

// build reports whether the builder has taken a row.
func (p *snapshotPage) build(values [][]byte) bool {
	if p.builder == nil || !p.builder.Add(values) {
		return false
	}
	size := 0
	for _, v := range values {
		size += len(v)
	}
	for i, at := range p.from.of.keyAt {
		p.key[i] = append(p.key[i][:0], values[at]...)
	}
	p.rows, p.bytes, p.built, p.builtBytes = p.rows+1, p.bytes+size, p.built+1, p.builtBytes+size
	if p.built == batchRows {
		p.endBatch()
	}
	return true
}

func (p *snapshotPage) addEvent(row []*string) {
	p.endBatch()
	p.rows, p.bytes = p.rows+1, p.bytes+rowBytes(row)
	p.events = append(p.events, event{kind: EventRead, row: row, from: p.from})
}

// endBatch makes an event of the rows that the builder has.
func (p *snapshotPage) endBatch() {
	if p.built == 0 {
		return
	}
	const cellBytes = 16 // what a value takes in a column, at most, besides its text
	last := make([]*string, len(p.from.of.columns))
	for i, at := range p.from.of.keyAt {
		last[at] = new(string(p.key[i]))
	}
	batch := &rowBatch{p.builder.Take(), p.builtBytes + p.built*len(last)*cellBytes}
	p.events = append(p.events, event{kind: EventRead, row: last, batch: batch, from: p.from})
	p.built, p.builtBytes = 0, 0
}

func (p *snapshotPage) finish() {
	p.endBatch()
	if p.cut != nil {
		p.last = p.cut
	} else if len(p.events) > 0 {
		p.last = rowKey(p.events[len(p.events)-1].row, p.from.of.keyAt)
	}
}

func (p *snapshotPage) overflows() bool { return p.bytes > 4*snapshotPageBytes }

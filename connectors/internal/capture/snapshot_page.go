package capture

import "slices"

// This file turns the rows of a snapshot's query into events. If the consumer provides a BatchBuilder, the rows go directly into columnar
// batches. A row that the builder declines ends the current batch and becomes an event of its own, so the order is kept.

// batchRows is the most rows in an Event.Batch, between two of which a checkpoint can be taken.
const batchRows = 1024

// SnapshotPage collects the rows of one query.
type SnapshotPage struct {
	*rowMaker
	After, UpTo []string // it has the keys above the first, up to and including the second; nil for no bound
	Limit       int      // of its rows

	events      []Item
	Rows, Bytes int
	last        []string // the key of the last row
	failure     error

	Whole bool   // it has all the rows of its range, whatever the limits
	Sum   uint64 // see BlockProgress

	Seen ReadPoint // see TableScan.Order
	Cut  []string  // the key at which its query has stopped, if its rows are not those of the query
}

// rowMaker turns the rows of one reader into events. It serves one page at a time.
type rowMaker struct {
	from    *RowOrigin
	slab    RowSlab
	buffer  []byte
	values  [][]byte
	builder BatchBuilder // nil if each row is an event

	lastEvents int // how many the previous page had

	// These describe the batch that is being built.
	built, builtBytes int
	key               [][]byte // of its last row
}

func (f *Follower) newRowMaker(s *TableScan) *rowMaker {
	r := &rowMaker{from: s.From, key: make([][]byte, len(s.From.Of.KeyAt))}
	if f.SnapshotConfig.Batches != nil && !f.At.Snapshots[0].Repeats {
		r.builder = f.SnapshotConfig.Batches(s.From.Definition)
	}
	return r
}

// AddBytes adds a row that is valid only during the call. It reports whether the page has room for more.
func (p *SnapshotPage) AddBytes(values [][]byte) bool {
	if !p.build(values) {
		p.addEvent(p.slab.CopyOf(values))
	}
	return !p.Overflows()
}

// Add adds a row that the page may keep without copying it. It reports whether the page has room for more.
func (p *SnapshotPage) Add(row []*string) bool {
	if p.builder == nil || !p.build(p.bytesOf(row)) {
		p.addEvent(row)
	}
	return !p.Overflows()
}

// bytesOf returns a copy of a row that is valid until the next call.
func (r *rowMaker) bytesOf(row []*string) [][]byte {
	r.buffer, r.values = slices.Grow(r.buffer[:0], 1+RowBytes(row)), r.values[:0] // an empty value must not be nil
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
func (p *SnapshotPage) build(values [][]byte) bool {
	if p.builder == nil || !p.builder.Add(values) {
		return false
	}
	size := 0
	for _, v := range values {
		size += len(v)
	}
	for i, at := range p.from.Of.KeyAt {
		p.key[i] = append(p.key[i][:0], values[at]...)
	}
	p.Rows, p.Bytes, p.built, p.builtBytes = p.Rows+1, p.Bytes+size, p.built+1, p.builtBytes+size
	if p.built == batchRows {
		p.endBatch()
	}
	return true
}

func (p *SnapshotPage) addEvent(row []*string) {
	p.endBatch()
	p.Rows, p.Bytes = p.Rows+1, p.Bytes+RowBytes(row)
	if len(p.events) == cap(p.events) { // append grows by a quarter, which would make four times the page's size in garbage
		p.events = slices.Grow(p.events, max(len(p.events), p.lastEvents))
	}
	p.events = append(p.events, Item{Kind: EventRead, Row: row, From: p.from})
}

// endBatch makes an event of the rows that the builder has.
func (p *SnapshotPage) endBatch() {
	if p.built == 0 {
		return
	}
	const cellBytes = 16 // what a value takes in a column, at most, besides its text
	last := make([]*string, len(p.from.Of.Columns))
	for i, at := range p.from.Of.KeyAt {
		last[at] = new(string(p.key[i]))
	}
	batch := &rowBatch{p.builder.Take(), p.builtBytes + p.built*len(last)*cellBytes}
	p.events = append(p.events, Item{Kind: EventRead, Row: last, batch: batch, From: p.from})
	p.built, p.builtBytes = 0, 0
}

func (p *SnapshotPage) finish() {
	p.endBatch()
	p.lastEvents = len(p.events)
	if p.Cut != nil {
		p.last = p.Cut
	} else if len(p.events) > 0 {
		p.last = RowKey(p.events[len(p.events)-1].Row, p.from.Of.KeyAt)
	}
}

// Overflows reports whether the page has grown so far beyond its intended size that the query should stop early.
func (p *SnapshotPage) Overflows() bool { return p.Bytes > 4*snapshotPageBytes }

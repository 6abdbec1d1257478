package database

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/weirstream/weir/connectors/internal/chunked"
	"github.com/weirstream/weir/connectors/kit"
)

// A snapshot is read in pages, so that no query stays open while the job is backpressured: an open query would block ALTER TABLE,
// and all writers queued after it. Pages need not be consistent with each other, because the log is replayed from a position
// before all of them.
//
// Several readers each take a chunk: a range of keys that the follower finds by skipping a page of rows in the key's index. So chunks
// are even however the keys are distributed. They are emitted in order, and the position is one key whatever the number of readers.

// The number of rows in a page grows from snapshotFirstRows to SnapshotConfig.ChunkRows, for as long as it has at most about
// snapshotPageBytes.
const (
	snapshotFirstRows, snapshotMostRows = 512, 8192
	snapshotPageBytes                   = 8 << 20
)

// lonePages is how many pages of a table are read before further connections are opened, which a small table would not repay.
const lonePages = 2

// pageReader fills a page from one connection.
type pageReader func(context.Context, *snapshotPage) error

// tableScan says how a snapshot reads its table. Its functions are called on the follower's goroutine.
type tableScan struct {
	from *rowOrigin
	// read uses the follower's connection. connect opens another, and is nil if the table has only one reader.
	read    pageReader
	connect func(context.Context) (_ pageReader, disconnect func(), _ error)
	// bound returns the end of the chunk of so many rows that follows a key, or nil if that is the last chunk.
	bound func(ctx context.Context, after []string, rows int) ([]string, error)
	// check is called after a query, with its error or nil. It fails if the table no longer has the definition of from. It may be nil.
	check func(ctx context.Context, failure error) error
	// byBlocks says that bounds are numbers of PostgreSQL's blocks. Each chunk is then one page, which no checkpoint divides.
	byBlocks bool
	// oneTransaction says that the blocks are read from the first, and that the position does not record them.
	oneTransaction bool
	// order is set for the first snapshot of a log's table with a key. Each page must then say what it has seen, and no checkpoint divides it.
	order []columnOrder
	// turnIsOver is asked between pages whether the scan must end with errTurnOver. It is nil if the scan cannot pause.
	turnIsOver func(context.Context) (bool, error)

	// These describe the next page.
	after []string
	rows  int
}

func (s *tableScan) checked(ctx context.Context, failure error) error {
	if s.check == nil {
		return failure
	}
	return s.check(ctx, failure)
}

func (s *tableScan) pauses(ctx context.Context) (bool, error) {
	if s.turnIsOver == nil {
		return false, nil
	}
	return s.turnIsOver(ctx)
}

// copyTable reads the first pending snapshot to its end.
func (f *follower) copyTable(ctx context.Context, s *tableScan) error {
	if err := f.scanTable(ctx, s); err != nil {
		return err
	}
	f.push(event{kind: EventSnapshotEnd, from: s.from})
	f.releaseChanges(s.from.schema)
	return f.endSnapshot(ctx)
}

func (f *follower) endSnapshot(ctx context.Context) error {
	f.at.Snapshots = f.at.Snapshots[1:]
	f.at.fill()
	return f.save(ctx)
}

// scanTable emits the rows that follow the position of the first pending snapshot.
func (f *follower) scanTable(ctx context.Context, s *tableScan) error {
	if s.rows == 0 { // otherwise the scan resumes
		s.after, s.rows = f.at.Snapshots[0].After, min(snapshotFirstRows, f.snapshots.mostRows())
		if s.oneTransaction {
			s.after = []string{"0"}
		}
	}
	rows := f.newRowMaker(s)
	for pages := 0; ; pages++ {
		if pages == lonePages && f.snapshots.Readers > 1 && s.connect != nil {
			if done, err := f.scanInParallel(ctx, s); done || err != nil {
				return err
			}
		}
		p := &snapshotPage{rowMaker: rows, after: s.after, limit: s.rows}
		var err error
		if s.byBlocks {
			p.upTo, err = s.bound(ctx, p.after, p.limit)
		}
		p.failure = err
		if err == nil {
			p.fill(ctx, s.read)
		}
		if done, err := f.emitPage(ctx, s, p); done || err != nil {
			return err
		}
		if over, err := s.pauses(ctx); over || err != nil {
			return cmp.Or(err, errTurnOver)
		}
	}
}

// emitPage passes on the rows of a page and the position after them. It reports whether they were the table's last.
func (f *follower) emitPage(ctx context.Context, s *tableScan, p *snapshotPage) (done bool, _ error) {
	if err := s.checked(ctx, p.failure); err != nil {
		return false, err
	}
	pending, undivided := f.at.Snapshots[0], s.byBlocks || s.order != nil
	if s.order != nil {
		f.at.copiedRange(s.order, readRange{p.after, p.seen})
	}
	replaces := pending.Partition != 0 || pending.Again || pending.Repairs || f.overlaps(&pending, s.from)
	for _, e := range p.events {
		e.replaces, e.repeats, e.undivided = replaces, pending.Repeats, undivided
		if undivided {
			f.push(e)
		} else if err := f.send(ctx, e); err != nil {
			return false, err
		}
	}
	f.at.Rows += int64(p.rows)
	next := p.upTo
	if p.continues() {
		next = p.last
	}
	s.after, done = next, next == nil
	switch {
	case s.oneTransaction:
		f.at.copiedUpTo([]string{}) // the empty key shows that the copy has begun
	case s.byBlocks:
		f.at.copiedBlocks(next, p.sum)
	case done: // the end of the snapshot follows, and the subtask knows the last key
		f.pace(ctx, p)
		return true, ctx.Err()
	default:
		f.at.copiedUpTo(next)
	}
	if err := f.save(ctx); err != nil {
		return false, err
	}
	s.rows = min(4*s.rows, f.snapshots.mostRows(), 1+f.snapshots.mostBytes()/(1+p.bytes/max(1, p.rows)))
	f.pace(ctx, p)
	return done, ctx.Err()
}

// chunk is a range of keys that one reader reads. It is one page, unless rows were inserted or are large.
type chunk struct {
	after, upTo []string
	rows        int
}

func chunkReader(read pageReader, rows *rowMaker) chunked.Reader[chunk, *snapshotPage] {
	return func(ctx context.Context, c chunk, send func(*snapshotPage) error) error {
		for {
			p := &snapshotPage{rowMaker: rows, after: c.after, upTo: c.upTo, limit: c.rows}
			p.fill(ctx, read)
			if err := send(p); err != nil || p.failure != nil || !p.continues() {
				return err
			}
			c.after, c.rows = p.last, p.rows
		}
	}
}

// scanInParallel is scanTable with further connections. It reports false if the server has refused the first of them.
func (f *follower) scanInParallel(ctx context.Context, s *tableScan) (done bool, _ error) {
	var readers []chunked.Reader[chunk, *snapshotPage]
	for n := range f.snapshots.Readers {
		read, disconnect, err := s.connect(ctx)
		if err != nil {
			f.ctx.Log.Warn("a snapshot has fewer readers than configured, because it cannot open another connection",
				"table", s.from.String(), "readers", max(1, n), "reason", err)
			break
		}
		defer disconnect()
		readers = append(readers, chunkReader(read, f.newRowMaker(s)))
	}
	if readers == nil {
		return false, nil
	}
	after, over := s.after, false
	next := func() (chunk, bool, error) {
		upTo, err := s.bound(ctx, after, s.rows)
		if err != nil {
			return chunk{}, false, s.checked(ctx, err)
		}
		c := chunk{after, upTo, s.rows}
		after = upTo
		if upTo != nil {
			over, err = s.pauses(ctx)
		}
		return c, upTo != nil && !over, err
	}
	err := chunked.Read(ctx, readers, next, func(p *snapshotPage) error {
		_, err := f.emitPage(ctx, s, p)
		return err
	})
	if err == nil && over {
		return true, errTurnOver
	}
	return true, err
}

// fill reads the page, and records the error.
func (p *snapshotPage) fill(ctx context.Context, read pageReader) {
	p.failure = kit.Guard(func() error {
		if err := read(ctx, p); err != nil {
			return err
		}
		p.finish()
		return nil
	})
}

// continues reports whether the page's range may have rows after its last. A full page that ends with upTo has none.
func (p *snapshotPage) continues() bool {
	return !p.whole && (p.cut != nil || p.rows >= p.limit || p.overflows()) && (p.upTo == nil || !slices.Equal(p.last, p.upTo))
}

// pace waits until the limits on the load allow for a page that was read.
func (f *follower) pace(ctx context.Context, p *snapshotPage) {
	if f.keepAlive != nil {
		_ = f.keepAlive(ctx) // see pgFollower.takeTurn
	}
	limits := chunked.Limits{RowsPerSecond: f.snapshots.RowsPerSecond, BytesPerSecond: f.snapshots.BytesPerSecond}
	f.pacer.Wait(ctx, limits.Cost(p.rows, p.bytes))
}

func (c *SnapshotConfig) numbers() [4]int {
	return [4]int{c.Readers, c.ChunkRows, c.RowsPerSecond, c.BytesPerSecond}
}

func (c *SnapshotConfig) check() error {
	if numbers := c.numbers(); slices.Min(numbers[:]) < 0 {
		return errors.New("database: the numbers of SnapshotConfig cannot be negative")
	}
	return nil
}

// mostRows and mostBytes bound a page. It has at most a second's worth of a limit, so that the load is even.
func (c *SnapshotConfig) mostRows() int {
	rows := cmp.Or(c.ChunkRows, snapshotMostRows)
	return min(rows, cmp.Or(c.RowsPerSecond, rows))
}

func (c *SnapshotConfig) mostBytes() int {
	return min(snapshotPageBytes, cmp.Or(c.BytesPerSecond, snapshotPageBytes))
}

// estimateRows gives Capture's pending snapshots the server's estimates. ask returns them by the keys of logPosition.Captured.
func (f *follower) estimateRows(ask func() (map[string]int64, error)) error {
	if f.selections[0].capture == nil || !slices.ContainsFunc(f.at.Snapshots, func(s snapshot) bool { return s.Estimate == nil }) {
		return nil
	}
	estimates, err := ask()
	if err != nil {
		return err
	}
	f.at.Snapshots = slices.Clone(f.at.Snapshots)
	for i := range f.at.Snapshots {
		s := &f.at.Snapshots[i]
		s.Estimate = cmp.Or(s.Estimate, new(estimates[s.Table]))
	}
	return nil
}

package capture

import (
	"cmp"
	"context"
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

// PageReader fills a page from one connection.
type PageReader func(context.Context, *SnapshotPage) error

// TableScan says how a snapshot reads its table. Its functions are called on the follower's goroutine.
type TableScan struct {
	From *RowOrigin
	// Read uses the follower's connection. Connect opens another, and is nil if the table has only one reader.
	Read    PageReader
	Connect func(context.Context) (_ PageReader, disconnect func(), _ error)
	// Bound returns the end of the chunk of so many rows that follows a key, or nil if that is the last chunk.
	Bound func(ctx context.Context, after []string, rows int) ([]string, error)
	// Check is called after a query, with its error or nil. It fails if the table no longer has the definition of From. It may be nil.
	Check func(ctx context.Context, failure error) error
	// ByBlocks says that bounds are numbers of PostgreSQL's blocks. Each chunk is then one page, which no checkpoint divides.
	ByBlocks bool
	// OneTransaction says that the blocks are read from the first, and that the position does not record them.
	OneTransaction bool
	// Order is set for the first snapshot of a log's table with a key. Each page must then say what it has seen, and no checkpoint divides it.
	Order []ColumnOrder
	// TurnIsOver is asked between pages whether the scan must end with ErrTurnOver. It is nil if the scan cannot pause.
	TurnIsOver func(context.Context) (bool, error)

	// These describe the next page.
	after []string
	rows  int
}

func (s *TableScan) checked(ctx context.Context, failure error) error {
	if s.Check == nil {
		return failure
	}
	return s.Check(ctx, failure)
}

func (s *TableScan) pauses(ctx context.Context) (bool, error) {
	if s.TurnIsOver == nil {
		return false, nil
	}
	return s.TurnIsOver(ctx)
}

// CopyTable reads the first pending snapshot to its end.
func (f *Follower) CopyTable(ctx context.Context, s *TableScan) error {
	if err := f.ScanTable(ctx, s); err != nil {
		return err
	}
	// A log would take the end of a partition for that of the later copy which it has been promised.
	first := &f.At.Snapshots[0]
	precedesCopy := func(later Snapshot) bool { return later.Table == first.Table && later.Again && later.Partition == 0 }
	if first.Partition == 0 || !slices.ContainsFunc(f.At.Snapshots, precedesCopy) {
		f.Push(Item{Kind: EventSnapshotEnd, From: s.From})
	}
	if err := f.releaseChanges(ctx, s.From.Definition); err != nil {
		return err
	}
	return f.EndSnapshot(ctx)
}

func (f *Follower) EndSnapshot(ctx context.Context) error {
	f.At.Snapshots = f.At.Snapshots[1:]
	f.At.Fill()
	return f.Save(ctx)
}

// ScanTable emits the rows that follow the position of the first pending snapshot.
func (f *Follower) ScanTable(ctx context.Context, s *TableScan) error {
	if s.rows == 0 { // otherwise the scan resumes
		s.after, s.rows = f.At.Snapshots[0].After, min(snapshotFirstRows, f.SnapshotConfig.mostRows())
		if s.OneTransaction {
			s.after = []string{"0"}
		}
	}
	rows := f.newRowMaker(s)
	for pages := 0; ; pages++ {
		if pages == lonePages && f.SnapshotConfig.Readers > 1 && s.Connect != nil {
			if done, err := f.scanInParallel(ctx, s); done || err != nil {
				return err
			}
		}
		p := &SnapshotPage{rowMaker: rows, After: s.after, Limit: s.rows}
		var err error
		if s.ByBlocks {
			p.UpTo, err = s.Bound(ctx, p.After, p.Limit)
		}
		p.failure = err
		if err == nil {
			p.fill(ctx, s.Read)
		}
		if done, err := f.emitPage(ctx, s, p); done || err != nil {
			return err
		}
		if over, err := s.pauses(ctx); over || err != nil {
			return cmp.Or(err, ErrTurnOver)
		}
	}
}

// emitPage passes on the rows of a page and the position after them. It reports whether they were the table's last.
func (f *Follower) emitPage(ctx context.Context, s *TableScan, p *SnapshotPage) (done bool, _ error) {
	if err := s.checked(ctx, p.failure); err != nil {
		return false, err
	}
	pending, undivided := f.At.Snapshots[0], s.ByBlocks || s.Order != nil
	if s.Order != nil {
		f.At.copiedRange(s.Order, ReadRange{p.After, p.Seen})
	}
	replaces := pending.Partition != 0 || pending.Again || f.overlaps(&pending, s.From)
	for _, e := range p.events {
		e.Replaces, e.Repeats, e.Undivided = replaces, pending.Repeats, undivided
		if undivided {
			f.Push(e)
		} else if err := f.Send(ctx, e); err != nil {
			return false, err
		}
	}
	f.At.Rows += int64(p.Rows)
	next := p.UpTo
	if p.continues() {
		next = p.last
	}
	s.after, done = next, next == nil
	switch {
	case s.OneTransaction:
		f.At.CopiedUpTo([]string{}) // the empty key shows that the copy has begun
	case s.ByBlocks:
		f.At.copiedBlocks(next, p.Sum)
	case done: // the end of the snapshot follows, and the subtask knows the last key
		f.pace(ctx, p)
		return true, ctx.Err()
	default:
		f.At.CopiedUpTo(next)
	}
	if err := f.Save(ctx); err != nil {
		return false, err
	}
	s.rows = min(4*s.rows, f.SnapshotConfig.mostRows(), 1+f.SnapshotConfig.mostBytes()/(1+p.Bytes/max(1, p.Rows)))
	f.pace(ctx, p)
	return done, ctx.Err()
}

// chunk is a range of keys that one reader reads. It is one page, unless rows were inserted or are large.
type chunk struct {
	after, upTo []string
	rows        int
}

func chunkReader(read PageReader, rows *rowMaker) chunked.Reader[chunk, *SnapshotPage] {
	return func(ctx context.Context, c chunk, send func(*SnapshotPage) error) error {
		for {
			p := &SnapshotPage{rowMaker: rows, After: c.after, UpTo: c.upTo, Limit: c.rows}
			p.fill(ctx, read)
			if err := send(p); err != nil || p.failure != nil || !p.continues() {
				return err
			}
			c.after, c.rows = p.last, p.Rows
		}
	}
}

// scanInParallel continues a scan on several new connections, and emits their pages in order. It reports false if it cannot open any, in
// which case the caller continues on its own connection.
func (f *Follower) scanInParallel(ctx context.Context, s *TableScan) (done bool, _ error) {
	var readers []chunked.Reader[chunk, *SnapshotPage]
	for n := range f.SnapshotConfig.Readers {
		read, disconnect, err := s.Connect(ctx)
		if err != nil {
			f.Context.Log.Warn("a snapshot has fewer readers than configured, because it cannot open another connection",
				"table", s.From.String(), "readers", max(1, n), "reason", err)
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
		upTo, err := s.Bound(ctx, after, s.rows)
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
	err := chunked.Read(ctx, readers, next, func(p *SnapshotPage) error {
		_, err := f.emitPage(ctx, s, p)
		return err
	})
	if err == nil && over {
		return true, ErrTurnOver
	}
	return true, err
}

// fill reads the page, and records the error.
func (p *SnapshotPage) fill(ctx context.Context, read PageReader) {
	p.failure = kit.Guard(func() error {
		if err := read(ctx, p); err != nil {
			return err
		}
		p.finish()
		return nil
	})
}

// continues reports whether the page's range may have rows after its last. A full page that ends with UpTo has none.
func (p *SnapshotPage) continues() bool {
	return !p.Whole && (p.Cut != nil || p.Rows >= p.Limit || p.Overflows()) && (p.UpTo == nil || !slices.Equal(p.last, p.UpTo))
}

// pace waits until the limits on the load allow for a page that was read.
func (f *Follower) pace(ctx context.Context, p *SnapshotPage) {
	if f.KeepAlive != nil {
		_ = f.KeepAlive(ctx) // a lost connection is noticed after the turn
	}
	limits := chunked.Limits{RowsPerSecond: f.SnapshotConfig.RowsPerSecond, BytesPerSecond: f.SnapshotConfig.BytesPerSecond}
	f.pacer.Wait(ctx, limits.Cost(p.Rows, p.Bytes))
}

// mostRows and mostBytes bound a page. It has at most a second's worth of a limit, so that the load is even.
func (c *SnapshotConfig) mostRows() int {
	rows := cmp.Or(c.ChunkRows, snapshotMostRows)
	return min(rows, cmp.Or(c.RowsPerSecond, rows))
}

func (c *SnapshotConfig) mostBytes() int {
	return min(snapshotPageBytes, cmp.Or(c.BytesPerSecond, snapshotPageBytes))
}

// EstimateRows gives Capture's pending snapshots the server's estimates. ask returns them by the keys of Position.Captured.
func (f *Follower) EstimateRows(ask func() (map[string]int64, error)) error {
	if f.Selections[0].Options == nil || !slices.ContainsFunc(f.At.Snapshots, func(s Snapshot) bool { return s.Estimate == nil }) {
		return nil
	}
	estimates, err := ask()
	if err != nil {
		return err
	}
	f.At.Snapshots = slices.Clone(f.At.Snapshots)
	for i := range f.At.Snapshots {
		s := &f.At.Snapshots[i]
		s.Estimate = cmp.Or(s.Estimate, new(estimates[s.Table]))
	}
	return nil
}

// A wait for open transactions warns after this many rounds of 0.1 s, and then at this interval.
const FirstWriterWarning, WriterWarningEvery = 30, 600

package postgres

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// Backend captures PostgreSQL.
type Backend struct{}

// Follow implements capture.Backend.
func (Backend) Follow(ctx context.Context, core *capture.Follower) error {
	f := &follower{Follower: core, met: map[uint64]bool{}, shown: map[uint64]*capture.TableSchema{}}
	// watching has the goroutine, which ends with ctx.
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() { f.watchRetained(ctx, retainedEvery) })
	return f.Run(ctx, f.session, f.origin)
}

// Mark implements capture.Backend.
func (Backend) Mark(ctx context.Context, r *capture.Reader) (func(*capture.Position) bool, error) {
	var end capture.Place
	err := inspect(ctx, r, "find the end of the log", func(ctx context.Context, f *follower) (err error) {
		end, err = f.logEnd(ctx)
		return err
	})
	return func(at *capture.Position) bool { return at.OldestLSN() >= end.Offset }, err
}

// inspect calls work with a follower that is connected and reads no log. It retries temporary errors.
func inspect(ctx context.Context, r *capture.Reader, what string, work func(context.Context, *follower) error) error {
	f := &follower{Follower: r.Inspector()}
	return r.Server.Retry(ctx, what, func(ctx context.Context) (err error) {
		if f.db, err = f.connect(ctx, false); err != nil {
			return err
		}
		defer f.db.Close(ctx) // the work has ended, and its error is returned
		return work(ctx, f)
	})
}

// ReadRows implements capture.Backend.
func (Backend) ReadRows(ctx context.Context, r *capture.Reader, rows *capture.RowReader) error {
	return inspect(ctx, r, "read "+rows.Name.String(), func(ctx context.Context, f *follower) error { return f.readTable(ctx, rows) })
}

func (f *follower) readTable(ctx context.Context, r *capture.RowReader) error {
	catalog, err := f.stableCatalog(ctx)
	if err != nil || len(catalog.tables) == 0 {
		return cmp.Or(err, capture.ErrMissingTable(r.Name.String()))
	}
	found := catalog.tables[0]
	if err := cmp.Or(f.checkTable(found), r.Begin(found.Definition)); err != nil {
		return err
	}
	f.At.Capture(found.id(), *found.captured())
	t := f.tableAt(found.id())
	if len(t.key) == 0 {
		return f.each(ctx, t.selectFrom()+"TRUE", nil, r.PassRow)
	}
	columns, params := t.keyLists()
	return r.ByKey(&t.RowOrigin, func(key []string, row func([]*string) bool) error {
		return f.each(ctx, fmt.Sprintf("%s(%s) = (%s)", t.selectFrom(), columns, params), key, row)
	}, func(p *capture.SnapshotPage) error {
		keys, args := t.keyRange(p.After, nil)
		return f.eachBytes(ctx, fmt.Sprint(t.selectFrom(), "TRUE", keys, " LIMIT ", p.Limit), args, p.AddBytes)
	})
}

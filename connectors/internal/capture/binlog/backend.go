package binlog

import (
	"cmp"
	"context"
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture"
)

// Backend captures MySQL and MariaDB.
type Backend struct{}

// Follow implements capture.Backend.
func (Backend) Follow(ctx context.Context, core *capture.Follower) error {
	f := &follower{Follower: core, Selection: core.Selections[0], warned: map[string]bool{}}
	err := f.Run(ctx, f.session, f.origin)
	if errors.As(err, new(*serverBehind)) {
		return connectors.Permanent(err)
	}
	return err
}

// ReadRows implements capture.Backend.
func (Backend) ReadRows(ctx context.Context, r *capture.Reader, rows *capture.RowReader) error {
	f := &follower{Follower: r.Inspector(), Selection: r.Selections[0]}
	return r.Server.Retry(ctx, "read "+rows.Name.String(), func(ctx context.Context) error { return f.readTable(ctx, rows) })
}

func (f *follower) readTable(ctx context.Context, r *capture.RowReader) error {
	if err := f.connect(); err != nil {
		return err
	}
	defer f.pool.Close()
	t, err := f.inspect(ctx, r.Name)
	if err != nil || t == nil {
		return cmp.Or(err, capture.ErrMissingTable(r.Name.String()))
	}
	t.readAs(t.definition(1))
	if err := r.Begin(t.Definition); err != nil {
		return err
	}
	if len(t.key) == 0 {
		return f.selectAll(ctx, t, r.PassRow)
	}
	return r.ByKey(&t.RowOrigin, func(key []string, row func([]*string) bool) error {
		where, args := f.keyCondition(t, "=", key)
		return f.selectRows(ctx, t, where, args, row)
	}, func(p *capture.SnapshotPage) error { return f.pagesOf(t)(ctx, p) })
}

package binlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// Describe implements capture.Backend.
func (Backend) Describe(ctx context.Context, r *capture.Reader) (plan capture.CapturePlan, err error) {
	f := &follower{Follower: r.Inspector(), Selection: r.Selections[0], warned: map[string]bool{}}
	err = r.Server.Retry(ctx, "describe the tables", func(ctx context.Context) error {
		if err := f.connect(); err != nil {
			return err
		}
		defer f.pool.Close()
		names, err := f.listNames(ctx)
		if err != nil {
			return err
		}
		plan = capture.CapturePlan{Problems: append([]error{f.tryLog(ctx)}, f.Options.Missing(names)...)}
		if len(names) == 0 && len(plan.Problems) == 1 {
			plan.Problems = append(plan.Problems, capture.ErrNothingSelected)
		}
		for i, name := range names {
			t, err := f.describe(ctx, name)
			if t != nil {
				err = f.checkFit(ctx, t)
			}
			if t != nil && t.all != nil {
				plan.Tables = append(plan.Tables, t.definition(uint64(i+1)))
			}
			plan.Problems = append(plan.Problems, err)
		}
		plan.Problems = slices.DeleteFunc(plan.Problems, func(err error) bool { return err == nil })
		if at := slices.IndexFunc(plan.Problems, dbserver.Temporary); at >= 0 {
			return plan.Problems[at]
		}
		plan.Warnings, err = f.cascadeWarnings(ctx)
		return err
	})
	return plan, err
}

// tryLog checks the server's settings, and that the user may read its log.
func (f *follower) tryLog(ctx context.Context) error {
	if err := f.checkServer(ctx); err != nil {
		return err
	}
	end, _, err := f.end(ctx)
	if err == nil {
		err = f.read(ctx, end, nil, func(context.Context, *replication.BinlogEvent) error { return capture.ErrNewSession })
	}
	if errors.Is(err, capture.ErrNewSession) {
		return nil
	}
	return fmt.Errorf("cannot read the log; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %s: %w",
		dbserver.Enclose("`", f.config.User), err)
}

package postgres

import (
	"context"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file finds out which transactions a snapshot's query sees, so that their changes can be skipped in the log. On a primary they are
// identified by their IDs, and on a standby by the LSN up to which it has replayed the log.

const (
	pgBeginSnapshot   = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"
	pgVisibilityQuery = "SELECT txid_snapshot_xmax(txid_current_snapshot()) UNION ALL SELECT txid_snapshot_xip(txid_current_snapshot())"
	pgReplayedQuery   = "SELECT pg_last_wal_replay_lsn() - '0/0'"
)

// beginSnapshot opens a transaction, runs statements that take no snapshot, and returns what the transaction sees.
func (f *follower) beginSnapshot(ctx context.Context, first ...string) (*capture.Visibility, error) {
	first = append([]string{pgBeginSnapshot}, first...)
	if f.db.ParameterStatus("in_hot_standby") == "on" {
		return f.beginOnStandby(ctx, first)
	}
	if err := f.execute(ctx, first...); err != nil {
		return nil, err
	}
	rows, err := f.query(ctx, pgVisibilityQuery)
	if err != nil {
		return nil, err
	}
	v := &capture.Visibility{Next: uint32(dbserver.ToNumber(rows[0][0]))}
	for _, row := range rows[1:] {
		v.Running = append(v.Running, uint32(dbserver.ToNumber(row[0])))
	}
	return v, nil
}

// beginOnStandby opens the transaction, and reads the replayed LSN before and after it takes its snapshot. It retries until both are
// equal, because only then is the snapshot's LSN known. All statements are sent at once, so the readings are a fraction of a millisecond
// apart.
func (f *follower) beginOnStandby(ctx context.Context, begin []string) (*capture.Visibility, error) {
	script := strings.Join(slices.Concat([]string{"BEGIN", pgReplayedQuery, "COMMIT"}, begin, []string{pgReplayedQuery}), "; ")
	for {
		var replayed []uint64
		err := f.Watch.Run(ctx, func(ctx context.Context) error {
			results, err := f.db.Exec(ctx, f.Watch.Tag+script).ReadAll()
			for _, r := range results {
				if len(r.Rows) > 0 {
					replayed = append(replayed, dbserver.ToNumber(new(string(r.Rows[0][0]))))
				}
			}
			return err
		})
		if err != nil {
			return nil, err
		} else if replayed[0] == replayed[1] {
			return &capture.Visibility{Replayed: replayed[0]}, nil
		}
		if err := f.execute(ctx, "ROLLBACK"); err != nil {
			return nil, err
		}
	}
}

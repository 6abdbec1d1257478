package database

import (
	"context"
	"slices"
	"strings"
)

// pgVisibility is the set of transactions that a query has seen: all before Next, except the Running ones. A standby does not list its
// running transactions, so there it is those that have committed before the LSN Replayed.
type pgVisibility struct {
	Next     uint32   `json:"next"`
	Running  []uint32 `json:"running,omitempty"`
	Replayed uint64   `json:"replayed,omitempty"`
}

// sees takes a transaction's ID and the LSN of its commit record. It compares IDs as the server does, modulo 2^32.
func (v *pgVisibility) sees(xid uint32, commit uint64) bool {
	if v.Replayed != 0 {
		return commit < v.Replayed
	}
	return int32(xid-v.Next) < 0 && !slices.Contains(v.Running, xid)
}

func (v *pgVisibility) equal(w *pgVisibility) bool {
	return v.Next == w.Next && v.Replayed == w.Replayed && slices.Equal(v.Running, w.Running)
}

const (
	pgBeginSnapshot   = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"
	pgVisibilityQuery = "SELECT txid_snapshot_xmax(txid_current_snapshot()) UNION ALL SELECT txid_snapshot_xip(txid_current_snapshot())"
	pgReplayedQuery   = "SELECT pg_last_wal_replay_lsn() - '0/0'"
)

// beginSnapshot opens a transaction, runs statements that take no snapshot, and returns what the transaction sees.
func (f *pgFollower) beginSnapshot(ctx context.Context, first ...string) (*pgVisibility, error) {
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
	v := &pgVisibility{Next: uint32(toNumber(rows[0][0]))}
	for _, row := range rows[1:] {
		v.Running = append(v.Running, uint32(toNumber(row[0])))
	}
	return v, nil
}

// beginOnStandby tries until the standby has replayed nothing while it took the snapshot. All statements are sent at once, so that this
// is a fraction of a millisecond.
func (f *pgFollower) beginOnStandby(ctx context.Context, begin []string) (*pgVisibility, error) {
	script := strings.Join(slices.Concat([]string{"BEGIN", pgReplayedQuery, "COMMIT"}, begin, []string{pgReplayedQuery}), "; ")
	for {
		var replayed []uint64
		err := f.watch.run(ctx, func(ctx context.Context) error {
			results, err := f.db.Exec(ctx, f.watch.tag+script).ReadAll()
			for _, r := range results {
				if len(r.Rows) > 0 {
					replayed = append(replayed, toNumber(new(string(r.Rows[0][0]))))
				}
			}
			return err
		})
		if err != nil {
			return nil, err
		} else if replayed[0] == replayed[1] {
			return &pgVisibility{Replayed: replayed[0]}, nil
		}
		if err := f.execute(ctx, "ROLLBACK"); err != nil {
			return nil, err
		}
	}
}

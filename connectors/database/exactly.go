package database

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

const (
	// ledger is the table that has an entry for everything that was committed.
	ledger = "weir_commits"
	// keepEntries is for how long: a checkpoint that is older is not restored beside newer results any more.
	keepEntries = 30 * 24 * time.Hour
	// sweepEvery is how often older entries are deleted. That is not done at the start: an old savepoint needs its entries then.
	sweepEvery = time.Hour
	// entrySize is the length of an entry's name.
	entrySize = 32
)

// preparing keeps the records of a checkpoint until it is complete.
type preparing[T any] struct {
	codec  flow.Codec[T]
	writer string
	n      uint64
	body   []byte
}

func newPreparing[T any](ctx connectors.WriterContext) (*preparing[T], error) {
	c, err := codec.For[T]()
	if err != nil {
		return nil, fmt.Errorf("database: %w", err)
	}
	return &preparing[T]{codec: c, writer: fmt.Sprintf("%s\x00%s\x00%d\x00%d", ctx.Run, ctx.UID, ctx.Subtask, ctx.Attempt)}, nil
}

func (w *preparing[T]) Write(v *T, _ flow.Time) (err error) {
	w.body, err = w.codec.Append(w.body, v)
	return err
}

func (w *preparing[T]) Flush() error { return nil }

// Prepare hands the records out, behind the name of their entry in the ledger.
func (w *preparing[T]) Prepare(flow.CheckpointID, bool) ([][]byte, error) {
	if len(w.body) == 0 {
		return nil, nil
	}
	w.n++
	name := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(w.writer), w.n))
	all := append([]byte(hex.EncodeToString(name[:entrySize/2])), w.body...)
	w.body = nil
	return [][]byte{all}, nil
}

func (w *preparing[T]) Snapshot() ([][]byte, error) { return nil, nil }
func (w *preparing[T]) Close() error                { return nil }

// committer writes the records of completed checkpoints.
type committer[T any] struct {
	rows  *writer[T]
	codec flow.Codec[T]
	clock timeservice.Clock
	swept int64
	made  bool // the ledger is there
}

func newCommitter[T any](w *writer[T], ctx connectors.WriterContext) (*committer[T], error) {
	c, err := codec.For[T]()
	if err != nil {
		return nil, fmt.Errorf("database: %w", err)
	}
	return &committer[T]{rows: w, codec: c, clock: ctx.Clock, swept: ctx.Clock.Nanos()}, nil
}

func (c *committer[T]) Commit(ctx context.Context, committables [][]byte) error {
	for _, b := range committables {
		if len(b) < entrySize {
			return connectors.Permanent(errors.New("database: the rows in the checkpoint are damaged"))
		}
		name, body := string(b[:entrySize]), b[entrySize:]
		c.rows.batch.clear()
		for len(body) > 0 {
			var v T
			var err error
			if body, err = c.codec.Read(body, &v); err != nil {
				return connectors.Permanent(fmt.Errorf("database: the rows in the checkpoint: %w", err))
			}
			c.rows.add(&v)
		}
		if err := c.rows.config.Server.again(ctx, "commit to "+c.rows.config.Table, func(ctx context.Context) error {
			return c.rows.config.Server.inTime(ctx, len(c.rows.batch.rows), func(ctx context.Context) error { return c.commit(ctx, name) })
		}); err != nil {
			return err
		}
	}
	return nil
}

// commit writes the batch, unless the ledger has it already (I2).
func (c *committer[T]) commit(ctx context.Context, name string) error {
	d := c.rows.batch.table.dialect
	if !c.made {
		_, err := c.rows.db.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS "+ledger+" (id VARCHAR(64) PRIMARY KEY, at BIGINT NOT NULL)")
		if err != nil && !alreadyThere(err) {
			return err
		}
		c.made = true
	}
	now := int64(c.clock.Now())
	if nanos := c.clock.Nanos(); time.Duration(nanos-c.swept) > sweepEvery {
		if _, err := c.rows.db.ExecContext(ctx, "DELETE FROM "+ledger+" WHERE at < "+d.holder(1), now-keepEntries.Milliseconds()); err != nil {
			return err
		}
		c.swept = nanos
	}
	return inTransaction(ctx, c.rows.db, func(tx *sql.Conn) error {
		enter := "INSERT INTO " + ledger + " (id, at) VALUES ($1, $2) ON CONFLICT DO NOTHING"
		if d.mysql {
			enter = "INSERT IGNORE INTO " + ledger + " (id, at) VALUES (?, ?)"
		}
		entered, err := tx.ExecContext(ctx, enter, name, now)
		if err != nil {
			return err
		}
		if n, err := entered.RowsAffected(); err != nil || n == 0 {
			return err
		}
		return c.rows.batch.write(ctx, tx)
	})
}

func (c *committer[T]) Close() error { return c.rows.Close() }

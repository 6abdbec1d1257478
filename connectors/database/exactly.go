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

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/timeservice"
)

const (
	// ledger is the table that has an entry for each committed transaction.
	ledger = "weir_commits"
	// keepEntries is how long entries are kept. Restoring an older checkpoint may write its last rows again.
	keepEntries = 30 * 24 * time.Hour
	// sweepEvery is how often older entries are deleted. That is not done at the start: an old savepoint needs its entries then.
	sweepEvery = time.Hour
	// entrySize is the length of an entry's name.
	entrySize = 32
)

// entries names the committables of one writer. Each name becomes an entry in the table weir_commits.
type entries struct {
	writer string
	n      uint64
}

func newEntries(ctx connectors.WriterContext) *entries {
	return &entries{writer: fmt.Sprintf("%s\x00%s\x00%d\x00%d", ctx.Run, ctx.UID, ctx.Subtask, ctx.Attempt)}
}

// seal returns what Prepare returns for some encoded rows: one committable with a new name, or none for no rows.
func (e *entries) seal(body []byte) [][]byte {
	if len(body) == 0 {
		return nil
	}
	e.n++
	name := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(e.writer), e.n))
	return [][]byte{append([]byte(hex.EncodeToString(name[:entrySize/2])), body...)}
}

// ledgerTable commits batches together with their entries.
type ledgerTable struct {
	db    *DB
	clock timeservice.Clock
	swept int64
	made  bool // the table is there
}

func newLedger(db *DB, clock timeservice.Clock) *ledgerTable {
	return &ledgerTable{db: db, clock: clock, swept: clock.Nanos()}
}

// commit writes the rows of a committable, which add puts into b, unless the ledger has its entry (I2). Rows that add cannot read count
// only then: a job whose columns have changed still gets the committed rows of its savepoint.
func (l *ledgerTable) commit(ctx context.Context, b *batch, committable []byte, add func(body []byte) error) error {
	if len(committable) < entrySize {
		return errors.New("the rows in the checkpoint are damaged")
	}
	defer b.clear()
	name, unreadable := string(committable[:entrySize]), add(committable[entrySize:])
	enter := l.db.syntax.insertIfAbsent(fmt.Sprintf("%s (id, at) VALUES (%s, %s)", ledger, l.db.Place(1), l.db.Place(2)))
	return l.db.InTime(ctx, len(b.rows), func(ctx context.Context) error {
		if err := l.maintain(ctx); err != nil {
			return err
		}
		return b.commit(ctx, l.db.DB, func(tx *sql.Conn) (bool, error) {
			entered, err := tx.ExecContext(ctx, enter, name, int64(l.clock.Now()))
			if err != nil {
				return false, err
			}
			n, err := entered.RowsAffected()
			if n > 0 && unreadable != nil {
				return false, errors.New("the rows in the checkpoint: " + unreadable.Error()) // not wrapped: an EOF would count as the server's
			}
			return n > 0, err
		})
	})
}

// maintain creates the table, and deletes old entries from time to time.
func (l *ledgerTable) maintain(ctx context.Context) error {
	if !l.made {
		_, err := l.db.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS "+ledger+" (id VARCHAR(64) PRIMARY KEY, at BIGINT NOT NULL)")
		if err != nil && !alreadyThere(err) {
			return err
		}
		l.made = true
	}
	if nanos := l.clock.Nanos(); time.Duration(nanos-l.swept) > sweepEvery {
		oldest := int64(l.clock.Now()) - keepEntries.Milliseconds()
		if _, err := l.db.ExecContext(ctx, "DELETE FROM "+ledger+" WHERE at < "+l.db.Place(1), oldest); err != nil {
			return err
		}
		l.swept = nanos
	}
	return nil
}

package database

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/timeservice"
)

// The log lacks unchanged TOAST values and generated columns, so they are read from the table. If a later transaction has changed the
// row, they may be newer than the rest of it, until the log reaches that transaction. The checkpoints of Capture wait for that, and
// those of the other sources are not complete before.

// longestLookAhead bounds that wait, which rows that are updated all the time would extend for as long as the job is behind.
const longestLookAhead = 10 * time.Second

// lookUp reads the current row of a key.
func (f *pgFollower) lookUp(ctx context.Context, t *pgTable, key []string) ([][]*string, error) {
	if err := f.awaitVisible(ctx); err != nil {
		return nil, err
	}
	writer := "xmin"
	if t.SomeColumns {
		writer = "NULL"
	}
	columns, params := t.keyLists()
	text := strings.Replace(t.selectFrom(), "SELECT", "SELECT "+writer+",", 1)
	rows, err := f.query(ctx, fmt.Sprintf("%s(%s) = (%s)", text, columns, params), key...)
	if err == nil && (len(rows) == 0 || t.SomeColumns && t.schema != nil || rows[0][0] != nil && toNumber(rows[0][0]) != uint64(f.xid)) {
		f.lookAhead()
	}
	for i := range rows {
		rows[i] = rows[i][1:]
	}
	return rows, f.unlessAltered(ctx, t, err)
}

// lookAhead notes that the table is ahead of the log.
func (f *pgFollower) lookAhead() {
	now := timeservice.Wall{}.Nanos()
	if f.aheadUntil == 0 {
		f.aheadUntil = now + int64(longestLookAhead)
	}
	if now < f.aheadUntil {
		f.at.Behind, f.at.Horizon = true, nil
	}
}

// withholds reports whether the subtask is not to get the present position, so that its checkpoints wait for a later one.
func (f *pgFollower) withholds() bool {
	if h := f.at.Horizon; f.aheadUntil == 0 || h == nil || f.at.LSN >= h.Offset {
		f.aheadUntil = 0
		return false
	}
	return f.selections[0].capture != nil && timeservice.Wall{}.Nanos() < f.aheadUntil
}

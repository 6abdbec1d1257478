package postgres

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file saves a round trip for each row in transactions that need many look-ups (lookup.go).
//
// After a transaction's first look-up, take holds back its further row messages in a batch. The batch ends when it is
// full, or at any other kind of message, such as the commit. lookUpAll then reads the rows whose values are missing,
// with one query for each table. Finally the messages are decoded in order as usual, and lookUp finds their rows in the
// batch.

// A batch ends at lookUpMessages messages, or when they have lookUpBytes. lookUpAll also stops reading a table's rows
// once all rows together have lookUpBytes.
const lookUpMessages, lookUpBytes = 256, 8 << 20

// pgDataHeader is the length of the header of an XLogData message: the letter 'w', two LSNs and a time. The pgoutput
// message follows, and begins with its own letter.
const pgDataHeader = 25

// lookUpBatch holds the messages that wait for a shared look-up. gathers is set from a transaction's first look-up until the next
// transaction begins.
type lookUpBatch struct {
	gathers  bool
	messages [][]byte // not decoded yet
	bytes    int
	rows     map[lookUpKey][]*string // as pgTable.lookUpFrom selects them; a row that is missing here is looked up by itself
}

type lookUpKey struct {
	table *pgTable
	key   string
}

// take decodes a message of the replication stream, now or with its batch. The data is valid only during the call.
func (f *follower) take(ctx context.Context, data []byte) error {
	b := &f.lookUps
	if !b.gathers {
		return f.decode(ctx, &message{b: data})
	}
	b.messages, b.bytes = append(b.messages, bytes.Clone(data)), b.bytes+len(data)
	if isRowMessage(data) && len(b.messages) < lookUpMessages && b.bytes < lookUpBytes {
		return nil
	}
	messages := b.messages
	b.messages, b.bytes, b.rows = nil, 0, map[lookUpKey][]*string{}
	defer clear(b.rows)
	err := f.lookUpAll(ctx, messages)
	for i := 0; err == nil && i < len(messages); i++ {
		if err = f.decode(ctx, &message{b: messages[i]}); err == nil {
			err = f.AwaitRoom(ctx)
		}
	}
	return err
}

func isRowMessage(data []byte) bool {
	return len(data) > pgDataHeader && data[0] == 'w' && bytes.IndexByte([]byte("IUD"), data[pgDataHeader]) >= 0
}

// lookUpAll fills lookUps.rows with the current rows of the inserts and updates among messages that have omitted
// values.
func (f *follower) lookUpAll(ctx context.Context, messages [][]byte) error {
	keys := map[*pgTable][][]string{}
	for _, data := range messages {
		if !isRowMessage(data) || data[pgDataHeader] == 'D' {
			continue
		}
		m := message{b: data[pgDataHeader+1:]}
		for _, r := range f.relations[m.number(4)] {
			if key := r.keyToLookUp(m, &f.slab); key != nil && !f.skips(r.table) {
				keys[r.table] = append(keys[r.table], key)
			}
		}
	}
	size := 0
	for t, wanted := range keys {
		err := f.each(ctx, t.lookUpFrom()+t.amongKeys(wanted), nil, func(row []*string) bool {
			f.lookUps.rows[lookUpKey{t, capture.QuotedKey(capture.RowKey(row[1:], t.Of.KeyAt))}], size = row, size+capture.RowBytes(row)
			return size < lookUpBytes
		})
		if errors.As(err, new(*pgconn.PgError)) && !f.db.IsClosed() { // the look-up of a single row meets it again, and handles it
			err = nil
		}
		if err := f.unlessAltered(ctx, t, err); err != nil {
			return err
		}
	}
	return nil
}

// keyToLookUp returns the key of an insert or an update whose row must be looked up, or nil. It predicts what decodeRow
// will need, and emits nothing. The relation's OID must already have been read from m.
func (r *pgRelation) keyToLookUp(m message, slab *capture.RowSlab) []string {
	t := r.table
	if t.unreadable || t.reloading || r.early || len(t.Of.KeyAt) == 0 {
		return nil
	}
	var old []*string
	if m.number(1) != 'N' {
		old = r.tuple(&m, slab)
		m.take(1)
	}
	row := r.tuple(&m, slab)
	for i := range row {
		if row[i] == capture.Omitted && old != nil && old[i] != nil {
			row[i] = old[i]
		} else if row[i] == capture.Omitted && !t.has(t.Of.Columns[i]) {
			row[i] = nil
		}
	}
	if m.short || !slices.Contains(row, capture.Omitted) {
		return nil
	}
	return capture.RowKey(row, t.Of.KeyAt)
}

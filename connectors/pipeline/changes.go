package pipeline

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// This file encodes the rows of a batch as changes, without an allocation for each.

// change is a message before the parts of a target are added. before and after may be nil.
type change struct {
	op            operators.Op
	keys          [][]byte // by target
	before, after []byte
	spared        []replica.Name // see replica.Batch
	read          bool           // the row is marked as that of a snapshot
	correction    bool
	moves         bool // it deletes the old key of an update, and the next change inserts the new one
}

// maxKeptText is how many bytes a changeBuffer keeps for the next batch. Only very large rows need more.
const maxKeptText = 4 << 20

// changeBuffer has the memory of the changes of one batch, which are valid until the next.
type changeBuffer struct {
	rows, keyRows column.Batch
	names         []string // the first column of keyRows
	text          []byte
	keys          [][]byte
	changes       []change
}

func (b *changeBuffer) reset(t *messageTable, rows column.Batch) {
	if cap(b.text) > maxKeptText {
		*b = changeBuffer{}
	}
	b.rows, b.text, b.keys, b.changes = rows, b.text[:0], b.keys[:0], b.changes[:0]
	b.names = slices.Grow(b.names[:0], rows.N)[:rows.N]
	b.keyRows.N, b.keyRows.Columns = rows.N, append(b.keyRows.Columns[:0], column.Column{Texts: b.names})
	for _, at := range t.Key {
		b.keyRows.Columns = append(b.keyRows.Columns, rows.Columns[at])
	}
}

// encode encodes a row of the batch into change.after, whatever its operation, and its key for each target into change.keys.
func (b *changeBuffer) encode(t *messageTable, row int) (c change, err error) {
	start, firstKey := len(b.text), len(b.keys)
	b.text, err = t.row(b.text, &b.rows, row)
	if err != nil {
		return c, err
	}
	c.op, c.after = b.rows.Op(row), b.text[start:]
	for i := range t.targets {
		start, b.names[row] = len(b.text), t.targets[i].name
		b.text, err = t.key(b.text, &b.keyRows, row)
		if err != nil {
			return c, err
		}
		b.keys = append(b.keys, b.text[start:])
	}
	c.keys = b.keys[firstKey:]
	return c, nil
}

// changesOf turns the rows of a batch into changes. It joins the two rows of an update into one change, or into a delete and an insert if
// the key differs. A batch may end between those two rows, so t.old keeps the old row for the next batch.
func (b *changeBuffer) changesOf(t *messageTable, batch *replica.Batch) ([]change, error) {
	rows, err := t.Arrange(&batch.Rows)
	if err != nil {
		return nil, err
	}
	b.reset(t, rows)
	old := t.old
	for _, row := range rows.Selected() {
		c, err := b.encode(t, int(row))
		c.spared = batch.Spared
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", t.Source, err)
		case c.op == operators.UpdateBefore:
			old = c
			continue
		case c.op == operators.Delete:
			c.before, c.after = c.after, nil
		case old.keys != nil && !bytes.Equal(old.keys[0], c.keys[0]): // each key has messages of its own
			b.changes = append(b.changes, change{op: operators.Delete, keys: old.keys, before: old.after, spared: old.spared, moves: true})
			c.op = operators.Insert
		default:
			c.before = old.after
		}
		b.changes, old = append(b.changes, c), change{}
	}
	t.old = change{after: bytes.Clone(old.after), spared: old.spared}
	for _, key := range old.keys {
		t.old.keys = append(t.old.keys, bytes.Clone(key))
	}
	return b.changes, nil
}

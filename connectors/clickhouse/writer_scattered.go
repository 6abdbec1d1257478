package clickhouse

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file lets Sink write to a table that scatters the rows of a key, as tables_scattered.go describes. Until its block is made, each
// record is kept as its key and its row, which is empty for a delete. Both have their lengths in front, and the version follows.
//
// A table scatters if the rows of one key may be in different partitions, or expire at different times. A new row then does not reliably
// replace the old one. So each old row gets a marker: a copy of that row with a higher version, which is flagged as deleted.

// prepareScattered turns markers on if the table needs them. It warns instead if the table lacks a column for the version or for the
// deleted flag, or if the server is too old.
func (e *encoder[T]) prepareScattered(t *table, info serverInfo, ctx *connectors.WriterContext) {
	switch {
	case len(e.Key) == 0 || !t.scatters():
	case e.insert.version != nil && e.insert.deleted != nil && info.release >= withDeletes:
		e.scattered = t
	case ctx.Log != nil:
		ctx.Log.Warn("the table has a TTL, or partitions by columns outside of its key, so updated and deleted rows may stay visible; use "+
			"ClickHouse "+withDeletes.String()+" or later, and ReplacingMergeTree(version, is_deleted) with two columns that the job does "+
			"not write", "table", t.name.String())
	}
}

// appendScattered appends the values of e.row as a record. It leaves a version free below the row's, for the markers.
func (e *encoder[T]) appendScattered(buf []byte, deletes bool) ([]byte, error) {
	e.version++
	row, err := e.insert.appendRow(nil, e.row, deletes, e.version)
	var key []byte
	for i := 0; i < len(e.Key) && err == nil; i++ {
		at := slices.Index(e.Columns, e.Key[i])
		key, err = e.insert.types[at].Append(key, e.row[at])
	}
	if deletes {
		row = nil
	}
	return binary.BigEndian.AppendUint64(replica.AppendText(replica.AppendText(buf, string(key)), string(row)), e.version), err
}

// gather replaces the records of a block with the last row of each key, and adds the statement that marks the older rows of all its keys.
func (e *encoder[T]) gather(b *block) {
	var keys []byte
	var rows []string
	// first is the version of the block's first record. The markers get the version below it, so they hide no row of this block.
	var first uint64
	places := map[string]int{}
	for rest := b.data[len(e.insert.header):]; len(rest) > 0; rest = rest[8:] {
		var key, row string
		key, rest, _ = replica.ReadText(rest) // appendScattered has written it
		row, rest, _ = replica.ReadText(rest) // likewise
		if first == 0 {
			first = binary.BigEndian.Uint64(rest)
		}
		if at, seen := places[key]; seen {
			rows[at] = row
		} else {
			places[key], rows, keys = len(rows), append(rows, row), append(keys, key...)
		}
	}
	b.data, b.Marks = slices.Clone(e.insert.header), e.scattered.markStatement(e.Key, keys, first-1)
	for _, row := range rows {
		b.data = append(b.data, row...)
	}
	if len(b.data) == len(e.insert.header) {
		b.data = nil
	}
}

// Recover implements connectors.Recoverer. Markers are copied from the rows that the table already has, so blocks with markers must be
// inserted in the order in which they were written. A rescale may spread one writer's blocks over several subtasks, so each subtask
// inserts all of them. Repeating a block changes nothing.
func (c committer) Recover(ctx context.Context, r connectors.Recovery) error {
	return c.insertAll(ctx, r.Committables, func(b block) bool { return b.Marks != "" })
}

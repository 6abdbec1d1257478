package clickhouse

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// encoder turns the records of one subtask into rows.
type encoder[T any] struct {
	*sink[T]
	insert  *insert
	version uint64 // of the last row (I2)
	writer  string // it begins the tokens
	blocks  int
	row     []any
	clock   timeservice.Clock
	timed   atomic.Bool // version has caught up with the clock since the last block, which another goroutine may make

	scattered *table // nil unless blocks mark the older rows of their keys
}

func (s *sink[T]) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[T], error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	c, err := s.Server.client(ctx)
	if err != nil {
		return nil, err
	}
	name := replica.Name{Database: c.Database, Table: s.Table}
	ctx.DescribeWriter(connectors.WriterInfo{Destination: fmt.Sprintf("table %v at %v", name, s.Server)})
	e := &encoder[T]{
		sink: s, clock: ctx.Clock,
		writer: fmt.Sprintf("weir/%v/%s/%s/%d/%d", ctx.Job, ctx.Run, ctx.UID, ctx.Subtask, ctx.Attempt),
	}
	if ctx.Restored != nil { // after a rescale, the keys of any subtask may come here
		states = slices.Concat(states, ctx.Restored.States)
	}
	for _, state := range states {
		if len(state) == 8 {
			e.version = max(e.version, binary.BigEndian.Uint64(state))
		}
	}
	if err := c.retry(context.Background(), func() error { return e.prepare(context.Background(), c, name) }); err != nil {
		return nil, fmt.Errorf("table %v: %w", name, err)
	}
	if s.ExactlyOnce {
		return &preparing[T]{encoder: e}, nil
	}
	var scratch []byte
	return &kit.Writer[T, []byte]{
		Context: ctx, Batching: s.Batching,
		Encode: func(v *T, row *[]byte) (_ int, err error) {
			scratch, err = e.encode(scratch[:0], v)
			*row = bytes.Clone(scratch)
			return len(scratch), err
		},
		Send: func(ctx context.Context, rows [][]byte, _ func(error) error) error {
			b := e.block(append(slices.Clip(e.insert.header), bytes.Join(rows, nil)...))
			return c.retry(ctx, func() error { return c.insert(ctx, b) })
		},
	}, nil
}

// markerNames are the names of a column that marks deletes without the engine's knowledge, as on servers before 23.2.
var markerNames = []string{"is_deleted", "_is_deleted"}

// prepare reads the table's definition, and its highest version.
func (e *encoder[T]) prepare(ctx context.Context, c *client, name replica.Name) error {
	info, err := c.info(ctx)
	if err != nil {
		return err
	}
	t, err := c.describe(ctx, name)
	if err != nil {
		return err
	} else if t == nil {
		return connectors.Permanent(errors.New("it does not exist, or the user cannot see it; create it"))
	}
	for _, marker := range markerNames {
		if t.deleted == "" && t.index(marker) >= 0 && !slices.Contains(e.Columns, marker) {
			t.deleted = marker
		}
	}
	if len(e.Key) > 0 {
		err = t.checkKey(e.Key)
	}
	if err == nil {
		e.insert, err = newInsert(t, info, e.Columns, e.Key)
	}
	if err == nil && e.ExactlyOnce && len(e.Key) > 0 && t.version == "" {
		err = errors.New("exactly-once delivery with a key needs a version column, because subtasks commit in any order after a rescale")
	}
	if err != nil {
		return connectors.Permanent(err)
	}
	e.prepareScattered(t, info, &c.writer)
	switch {
	case e.insert.version != nil:
		highest, err := c.highest(ctx, t)
		e.version = max(e.version, highest)
		return err
	case e.ExactlyOnce && len(e.Key) == 0:
		return c.checkTokens(ctx, t, info)
	}
	return nil
}

// highest returns the highest version in a table.
func (c *client) highest(ctx context.Context, t *table) (uint64, error) {
	text, err := c.value(ctx, request{
		text: fmt.Sprintf("SELECT toString(max(%s)) AS _weir_value FROM %s WHERE %[1]s > 0", identifier(t.version), quoted(t.name)), long: true,
	})
	if err != nil || text == "" {
		return 0, err
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, connectors.Permanent(fmt.Errorf("it has the version %s, and the sink cannot write higher ones", text))
	}
	return n, nil
}

func (e *encoder[T]) encode(buf []byte, v *T) (_ []byte, err error) {
	deletes := e.Deletes != nil && e.Deletes(v)
	if deletes && (e.insert.deleted == nil || e.insert.version == nil) {
		return nil, fmt.Errorf("clickhouse: a row of table %s is deleted, which needs the engine ReplacingMergeTree(version, is_deleted) with "+
			"two columns that the job does not write", e.Table)
	}
	if !e.timed.Load() {
		e.timed.Store(true)
		e.version = max(e.version, uint64(e.clock.Now())*uint64(time.Millisecond))
	}
	e.version++
	e.row = e.Values(e.row[:0], v)
	if e.scattered != nil {
		buf, err = e.appendScattered(buf, deletes)
	} else {
		buf, err = e.insert.appendRow(buf, e.row, deletes, e.version)
	}
	if err != nil {
		return nil, fmt.Errorf("clickhouse: table %s: %w", e.Table, err)
	}
	return buf, nil
}

// block gives rows a token that no other rows have.
func (e *encoder[T]) block(data []byte) block {
	e.blocks++
	e.timed.Store(false)
	b := e.insert.block(fmt.Sprintf("%s/%d", e.writer, e.blocks), data)
	if e.scattered != nil {
		e.gather(&b)
	}
	return b
}

const blockFormat = "clickhouse.block/1"

// preparing turns the records of a checkpoint into committables, each of which is a block.
type preparing[T any] struct {
	*encoder[T]
	data   []byte
	sealed [][]byte
}

func (w *preparing[T]) Write(v *T, _ flow.Time) error {
	if len(w.data) == 0 {
		w.data = append(w.data, w.insert.header...)
	}
	data, err := w.encode(w.data, v)
	if err != nil {
		return connectors.Permanent(err)
	}
	w.data = data
	if len(data) < w.Batching.Bytes {
		return nil
	}
	return w.seal()
}

func (w *preparing[T]) seal() error {
	if len(w.data) == 0 {
		return nil
	}
	b := w.block(w.data)
	header, err := json.Marshal(b)
	w.sealed = append(w.sealed, append(replica.AppendText(replica.AppendText(nil, blockFormat), string(header)), b.data...))
	w.data = w.data[:0]
	return err
}

func (w *preparing[T]) Prepare(flow.CheckpointID, bool) ([][]byte, error) {
	err := w.seal()
	sealed := w.sealed
	w.sealed = nil
	return sealed, err
}

func (w *preparing[T]) Snapshot() ([][]byte, error) {
	return [][]byte{binary.BigEndian.AppendUint64(nil, w.version)}, nil
}

func (w *preparing[T]) Flush() error { return nil }
func (w *preparing[T]) Close() error { return nil }

// Committer returns one also without ExactlyOnce if the restored checkpoint has blocks.
func (s *sink[T]) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	if !s.ExactlyOnce && (ctx.Restored == nil || len(ctx.Restored.Committables) == 0) {
		return nil, nil
	}
	c, err := s.Server.client(ctx)
	if err != nil {
		return nil, err
	}
	return committer{c}, nil
}

// committer inserts the blocks of completed checkpoints.
type committer struct{ *client }

func (c committer) Commit(ctx context.Context, committables [][]byte) error {
	return c.insertAll(ctx, committables, func(block) bool { return true })
}

func (c committer) insertAll(ctx context.Context, committables [][]byte, wanted func(block) bool) error {
	for _, encoded := range committables {
		var b block
		format, rest, err := replica.ReadText(encoded)
		if err != nil || format != blockFormat {
			return connectors.Permanent(fmt.Errorf("clickhouse: a committable has the format %.40q, and not %s", format, blockFormat))
		}
		header, rest, err := replica.ReadText(rest)
		if err = errors.Join(err, json.Unmarshal([]byte(header), &b)); err != nil {
			return connectors.Permanent(fmt.Errorf("clickhouse: a committable is damaged: %w", err))
		}
		if !wanted(b) {
			continue
		}
		b.data = rest
		if err := c.retry(ctx, func() error { return c.insert(ctx, b) }); err != nil {
			return err
		}
	}
	return nil
}

func (committer) Close() error { return nil }

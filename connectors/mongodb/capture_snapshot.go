package mongodb

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/chunked"
)

// chunkBytes is about the most that a chunk has, so that it fits one reply.
const chunkBytes = 8 << 20

// copyFirst reads the rest of the first pending snapshot, and ends it. It tells reading when it ceases to wait for the server, and
// when it waits again.
func (f *captureFollower) copyFirst(ctx context.Context, reading func(bool)) error {
	db, name, _ := strings.Cut(f.at.Snapshot[0], ".")
	read := func(ctx context.Context, c *mongo.Collection) error { return f.copyChunks(ctx, c, reading) }
	if err := f.readingAfter(ctx, f.at.Start, db, name, read); err != nil {
		return err
	}
	now, err := f.client.clusterTime(ctx)
	if err != nil {
		return err
	}
	f.hold(database.EventSnapshotEnd, f.at.Snapshot[0])
	f.unschedule(f.at.Snapshot[0])
	f.state.Horizon = now
	f.save()
	return f.flush(-1)
}

// copyChunks emits the documents after the position. A single reader needs no bounds, so it has one chunk of many pages.
func (f *captureFollower) copyChunks(ctx context.Context, c *mongo.Collection, reading func(bool)) error {
	rows, err := f.chunkRows(ctx, c)
	if err != nil {
		return err
	}
	var left int64 // unknown after a restore
	if f.at.Range.From == nil {
		if left, err = c.EstimatedDocumentCount(ctx); err != nil {
			return err
		}
	}
	config, rest, reader := f.config.Snapshot, f.at.Range, f.chunkReader(c, rows)
	if exact, err := f.beginFirstCopy(ctx, c); err != nil {
		return err
	} else if exact {
		reader = f.exactReader(c, rows)
	}
	readers := slices.Repeat([]chunked.Reader[idRange, []step]{reader}, max(1, config.Readers))
	next := func() (chunk idRange, more bool, err error) {
		chunk = rest
		if len(readers) > 1 {
			chunk.To, err = boundAfter(ctx, c, rest.From, int64(rows))
		}
		rest = idRange{From: chunk.To}
		return chunk, chunk.To != nil, err
	}
	limits := chunked.Limits{RowsPerSecond: config.RowsPerSecond, BytesPerSecond: config.BytesPerSecond}
	return chunked.Read(ctx, readers, next, func(page []step) error {
		reading(false)
		defer reading(true)
		docs, bytes := page, 0
		if page[0].seen != nil {
			f.noteRange(&page[0])
			docs = page[1:]
		}
		for i := range docs {
			bytes += len(docs[i].doc)
			docs[i].row.Replaces = f.state.Paused && !f.config.Log
		}
		if len(docs) > 0 {
			left = max(0, left-int64(len(docs)))
			docs[len(docs)-1].estimate = left
			f.at.Range.pass(docs[len(docs)-1].doc)
		}
		err := f.steps.Send(page, -1)
		f.pacer.Wait(ctx, limits.Cost(len(docs), bytes))
		if err != nil || len(docs) == 0 {
			return err
		}
		return f.checkTurn(ctx)
	})
}

// chunkRows returns the number of documents in a page. That has at most a second's worth of a limit, so that the load is even.
func (f *captureFollower) chunkRows(ctx context.Context, c *mongo.Collection) (int, error) {
	config := f.config.Snapshot
	rows := min(f.fetchSize, cmp.Or(config.ChunkRows, f.fetchSize), cmp.Or(config.RowsPerSecond, f.fetchSize))
	if config.Readers <= 1 && config.BytesPerSecond == 0 {
		return rows, nil
	}
	size, err := averageSize(ctx, c)
	return min(rows, 1+min(chunkBytes, cmp.Or(config.BytesPerSecond, chunkBytes))/int(size)), err
}

// chunkReader returns a reader that several goroutines may share: each chunk has a session of its own (I2).
func (f *captureFollower) chunkReader(c *mongo.Collection, rows int) chunked.Reader[idRange, []step] {
	start, schema, repeats := f.at.Start, f.schemas[f.at.Snapshot[0]], f.state.Later[f.at.Snapshot[0]]
	return func(ctx context.Context, chunk idRange, send func([]step) error) error {
		convert := func(docs []bson.Raw) error {
			page, err := readSteps(schema, docs, repeats)
			if err != nil {
				return err
			}
			return send(page)
		}
		return f.readingAfter(ctx, start, c.Database().Name(), c.Name(), func(ctx context.Context, c *mongo.Collection) error {
			return query{fetchSize: rows}.scan(ctx, c, &chunk, convert)
		})
	}
}

// readSteps returns the steps of a snapshot's documents.
func readSteps(schema *database.TableSchema, docs []bson.Raw, repeats bool) ([]step, error) {
	page := make([]step, len(docs), len(docs)+1) // exactReader adds one
	for i, doc := range docs {
		row, err := rowOf(doc)
		if err != nil {
			return nil, connectors.Permanent(err)
		}
		page[i] = step{row: database.Event{Kind: database.EventRead, Table: schema, Values: row, Repeats: repeats}, doc: doc}
	}
	return page, nil
}

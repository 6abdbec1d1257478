package tables

import (
	"context"
	"errors"
	"math"

	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/web"
)

// This file reads the indexes and the change log of a table. A small read counts as a lookup, and shares the open files of
// those. One that turns out to be larger starts again as a scan, with files of its own, so that it delays no lookup.

var (
	smallRead = matview.Budget{Entries: 4096, Bytes: 1 << 20}
	largeRead = matview.Budget{Entries: math.MaxInt, Bytes: 64 << 20}
)

// smallDecode bounds the bytes of key groups that a small read decodes, in files that cannot be searched.
const smallDecode = 8 << 20

// stored gives access to the state of a version through t, which the caller has for itself.
func (r *Reader) stored(ctx context.Context, t *openTable, v *version) matview.Stored {
	find := func(state string, key []byte) ([]byte, error) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		return r.find(t, v, state, key)
	}
	return matview.Stored{
		Checkpoint: v.checkpoint, Parallelism: v.vertex.Parallelism, MaxParallelism: v.vertex.MaxParallelism, Find: find, Nodes: &t.nodes,
		Expect: func(keys [][]byte) error { return r.expect(t, v, keys) },
	}
}

// storedWithin is stored that gives up when it has decoded some bytes of key groups.
func (r *Reader) storedWithin(ctx context.Context, t *openTable, v *version, decodeBytes int) matview.Stored {
	stored, limit := r.stored(ctx, t, v), t.decoded+decodeBytes
	find := stored.Find
	stored.Find = func(state string, key []byte) ([]byte, error) {
		if t.decoded > limit {
			return nil, matview.ErrOverBudget
		}
		return find(state, key)
	}
	return stored
}

// readIndex sends the rows of a filter that has an index, or scans for them.
func (r reading) readIndex(ctx context.Context, v *version, filter matview.StoreFilter, send func(web.TableMessage) error) error {
	scan, err := matview.NewStoreScan(v.types, filter)
	if err != nil {
		return web.Invalidf("filter: %v", err)
	}
	err = r.withShared(v, func(t *openTable) error { return scan.ReadIndex(r.storedWithin(ctx, t, v, smallDecode), smallRead) })
	if err == nil {
		return send(web.TableMessage{Rows: scan.Rows})
	} else if !givesUp(err) {
		return err
	}
	release, busy := r.enterScan(v)
	if busy != nil {
		return busy
	}
	defer release()
	if errors.Is(err, matview.ErrOverBudget) {
		err = r.readLargeRange(ctx, v, scan, send)
	}
	if givesUp(err) {
		return r.scan(ctx, v, filter, send)
	}
	return err
}

// readLargeRange sends the rows of an index in parts. It lists their keys first, so it gives up before it has sent any.
func (r *Reader) readLargeRange(ctx context.Context, v *version, scan *matview.StoreScan, send func(web.TableMessage) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, web.ScanTime, errScanTime)
	defer cancel()
	t := newOpenTable()
	defer t.close()
	keys, err := scan.IndexKeys(r.storedWithin(ctx, t, v, groupBytes), largeRead)
	if err != nil {
		return err
	}
	err = scan.AddKeys(r.stored(ctx, t, v), keys, partBytes, func() error {
		rows := scan.Rows
		scan.Rows = rows[:0]
		return send(web.TableMessage{Rows: rows})
	})
	if err != nil {
		return err
	}
	return send(web.TableMessage{Rows: scan.Rows})
}

// givesUp reports whether a read has ended because it should be done in another way.
func givesUp(err error) bool {
	return errors.Is(err, matview.ErrOverBudget) || errors.Is(err, matview.ErrUseScan)
}

// readChanges sends the changes after a position, or none if that is empty, and then the position of the version.
func (r reading) readChanges(ctx context.Context, v *version, after string, send func(web.TableMessage) error) error {
	from, err := matview.ParsePosition(after)
	if err != nil && after != "" {
		return web.Invalidf("after: %v", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, web.ScanTime, errScanTime)
	defer cancel()
	var last web.TableMessage
	read := func(t *openTable, visit func(changes string) error) error {
		log, err := matview.OpenLog(r.stored(ctx, t, v), v.Location)
		last = web.TableMessage{Log: &web.TableLog{Position: log.End.String()}}
		if err == nil && after != "" {
			last.Log.Traces = log.TracesAfter(from)
			err = log.ReadAfter(from, visit)
		}
		if errors.Is(err, matview.ErrGap) {
			last.Log.Gap, err = true, nil
		}
		return err
	}
	err = r.withShared(v, func(t *openTable) error {
		pages := 0
		return read(t, func(changes string) error {
			last.Rows, pages = append(last.Rows, changes...), pages+1
			if len(last.Rows) > smallRead.Bytes || pages > smallRead.Entries {
				return matview.ErrOverBudget
			}
			return nil
		})
	})
	if givesUp(err) {
		release, busy := r.enterScan(v)
		if busy != nil {
			return busy
		}
		defer release()
		t := newOpenTable()
		defer t.close()
		err = read(t, func(changes string) error { return send(web.TableMessage{Rows: []byte(changes)}) })
	}
	if err != nil {
		return err
	}
	return send(last)
}

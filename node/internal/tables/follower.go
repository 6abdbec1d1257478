package tables

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/web"
)

// This file serves reads on a node that does not lead. The leader only chooses the checkpoint, and says where that has the rows.

const (
	// HoldTime is how long the leader keeps a checkpoint for the further reads of a query.
	HoldTime = 10 * time.Second
	// renewTime is the pause between two renewals of such a hold.
	renewTime = HoldTime / 4
)

// ReadFunc is web.TableReader's ReadTable.
type ReadFunc func(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error

// Leader is another node, which leads.
type Leader struct {
	URL  string
	Read ReadFunc
}

// Checkpoint returns the answer to a query without rows.
func (read ReadFunc) Checkpoint(ctx context.Context, q web.TableQuery) (at web.TableCheckpoint, err error) {
	err = read(ctx, q, func(m web.TableMessage) error { return m.Apply(&at, func([]byte) error { return nil }) })
	return at, err
}

// guardedCheckpoint is Checkpoint on a goroutine that works for requests. A panic fails only these, as it would on their own goroutines.
func (read ReadFunc) guardedCheckpoint(ctx context.Context, q web.TableQuery) (_ web.TableCheckpoint, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("the request for a checkpoint of %s has panicked, which is a bug: %v", q.Table, r)
		}
	}()
	return read.Checkpoint(ctx, q)
}

// Renew keeps the checkpoint q.At, which is held, from being deleted until ctx ends.
func (read ReadFunc) Renew(ctx context.Context, q web.TableQuery) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewTime):
			_, _ = read.guardedCheckpoint(ctx, q) // if the checkpoint is lost, the next read says so
		}
	}
}

// layout returns nil unless the version has the complete table.
func (v *version) layout() *web.TableLayout {
	if v.vertex == nil || v.Filling != "" {
		return nil
	}
	l := &web.TableLayout{UID: v.uid, Format: v.format, Known: v.columns}
	for _, t := range v.types {
		l.Columns = append(l.Columns, int(t.Physical()))
	}
	return l
}

// storedAs has a type for each physical one. A read needs to know no more of a column.
var storedAs = map[types.Physical]types.Kind{types.Ints: types.BigInt, types.Floats: types.Double, types.Texts: types.Varchar}

// versionAt is the inverse of layout.
func (r *Reader) versionAt(table string, at web.TableCheckpoint) (*version, error) {
	r.mu.Lock()
	v, l := r.followed[table], at.Layout
	r.mu.Unlock()
	if v != nil && v.Location == at.Location && v.uid == l.UID && v.format == l.Format && v.columns == l.Known {
		return v, nil
	}
	manifest, err := checkpoint.LoadAt(r.store, at.Location)
	if err != nil {
		return nil, err
	}
	v = &version{TableCheckpoint: at, table: table, uid: l.UID, format: l.Format, columns: l.Known}
	for _, physical := range l.Columns {
		v.types = append(v.types, types.Of(storedAs[types.Physical(physical)]))
	}
	v.vertex, v.checkpoint = manifest.Operator(v.uid), manifest.ID
	if v.vertex == nil {
		return nil, errNotKept(v.Job, table)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.followed[table] = v
	return v, nil
}

// Follow is Read on a node that does not lead. The leader sends the rows only if it gives no layout, as that of release 0.4 does,
// or if this node cannot read the checkpoint. anyLeader renews holds, which must outlast an election.
func (r *Reader) Follow(ctx context.Context, leader Leader, anyLeader ReadFunc, q web.TableQuery, send func(web.TableMessage) error) error {
	filter, err := filterOf(q)
	if err != nil {
		return err
	}
	at, err := r.questions.ask(ctx, leader, question{table: q.Table, id: q.ID, at: q.At, lsn: q.LSN, hold: q.Hold})
	switch {
	case err != nil:
		return err
	case q.Keys == nil && filter == nil && !q.Log:
		return send(web.TableMessage{Checkpoint: &at})
	case at.Layout == nil:
		return leader.Read(ctx, q, send)
	}
	v, err := r.versionAt(q.Table, at)
	if err != nil {
		return leader.Read(ctx, q, send)
	}
	own := reading{r, func() (func(), error) {
		return anyLeader.hold(ctx, web.TableQuery{Table: q.Table, ID: q.ID, At: v.Location})
	}}
	release, err := own.enterFor(v, filter)
	if err != nil {
		return err
	}
	defer release()
	began := false
	err = own.sendRows(ctx, v, q, filter, v.narrowed(func(m web.TableMessage) error {
		if !began {
			began, at.Layout = true, nil
			if err := send(web.TableMessage{Checkpoint: &at}); err != nil {
				return err
			}
		}
		return send(m)
	}))
	if err == nil || ctx.Err() != nil || errors.As(err, new(*web.Invalid)) || errors.As(err, new(*web.Unavailable)) {
		return err
	} else if !began {
		return leader.Read(ctx, q, send)
	}
	if lost, ok := errors.AsType[*lostRows](v.lost(err)); ok {
		return r.doubt(lost)
	}
	// The cause is not wrapped: a failed connection to the store would pass for one to the leader, and the read would be
	// repeated without dropping the rows that were sent.
	return web.Unavailablef("the read of %s was interrupted: %v", q.Table, err)
}

// hold keeps the checkpoint q.At from being deleted, until release is called and for HoldTime at most after that.
func (read ReadFunc) hold(ctx context.Context, q web.TableQuery) (release func(), _ error) {
	if _, err := read.Checkpoint(ctx, q); err != nil {
		return nil, web.Unavailablef("cannot keep its checkpoint: %v", err) // the next attempt takes a newer one
	}
	ctx, cancel := context.WithCancel(ctx)
	var holder sync.WaitGroup
	holder.Go(func() { read.Renew(ctx, q) }) // release ends it
	return func() {
		cancel()
		holder.Wait()
	}, nil
}

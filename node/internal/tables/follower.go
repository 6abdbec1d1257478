package tables

import (
	"context"
	"errors"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/web"
)

// This file lets any node scan a table. The leader chooses the checkpoint, and says where that has the rows. A lookup stays
// with the leader, because it costs less than asking for the checkpoint.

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

// storedAs has a type for each physical one. A scan needs to know no more of a column.
var storedAs = map[types.Physical]types.Kind{types.Ints: types.BigInt, types.Floats: types.Double, types.Texts: types.Varchar}

// IsScan reports whether a query reads the whole table.
func IsScan(q web.TableQuery) bool {
	filter, err := filterOf(q)
	return err == nil && filter != nil && filter.Index == nil && q.After == ""
}

// ScanAt answers a query for which IsScan holds, from a checkpoint with a Layout. The caller must keep that from being deleted.
func (r *Reader) ScanAt(ctx context.Context, q web.TableQuery, at web.TableCheckpoint, send func(web.TableMessage) error) error {
	filter, err := filterOf(q)
	if err != nil {
		return err
	}
	release, err := enter(r.scans, "scans")
	if err != nil {
		return err
	}
	defer release()
	v := &version{TableCheckpoint: at, table: q.Table, uid: at.Layout.UID, format: at.Layout.Format, columns: at.Layout.Known}
	for _, physical := range at.Layout.Columns {
		v.types = append(v.types, types.Of(storedAs[types.Physical(physical)]))
	}
	manifest, err := checkpoint.LoadAt(r.store, at.Location)
	if err == nil {
		v.vertex, v.checkpoint = manifest.Operator(v.uid), manifest.ID
		if v.vertex == nil {
			return errNotKept(v.Job, v.table)
		}
		err = r.sendRows(ctx, v, q, filter, v.narrowed(send))
	}
	if lost, ok := errors.AsType[*lostRows](v.lost(err)); ok {
		return r.doubt(lost)
	}
	return err
}

package rank

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// rankLayout is the layout of rows with or without that word.
func rankLayout(form rowdata.Form, stamped bool) *rowstore.Layout {
	if stamped {
		return rowstore.NewLayout(form, rowstore.TimeWord+1)
	}
	return rowstore.NewLayout(form, 0)
}

// appendRows writes the rows of a partition. Stamped ones follow a marker.
func (r *topN) appendRows(buf []byte, rows *rowstore.Bag) []byte {
	if r.spec.StampsRows() {
		buf = append(buf, rowdata.StampMarker)
	}
	return r.rows.Append(buf, r.rows.LiveRows(rows))
}

// readRows reads what appendRows has written, with or without a time to live.
func (r *topN) readRows(d *rowdata.Decoder) rowstore.List {
	stamped := d.StampMarker()
	if stamped == r.spec.StampsRows() {
		return r.rows.Read(d)
	}
	from := rankLayout(r.rows.Form, stamped)
	var list rowstore.List
	written := from.Read(d)
	r.rows.Reserve(&list, written.Len())
	list.N = written.N
	for i := range list.Len() {
		old, row := from.Row(&written, i), r.rows.Row(&list, i)
		for k := range from.Words - from.NullWord {
			*row.Word(r.rows.NullWord + k) = *old.Word(from.NullWord + k)
		}
		for k := range from.Texts {
			*row.Text(k) = *old.Text(k)
		}
	}
	return list
}

// expireRows drops the rows after the last place that are due, and stamps those that were restored without a time.
func (r *topN) expireRows(kept *rowstore.Bag, now flow.Time) {
	if kept.Len() <= r.spec.End {
		return
	}
	*kept = rowstore.Bag{List: *r.rows.LiveRows(kept)}
	until, place := r.ttl.ExpiredUntil(now), 0
	r.rows.Filter(&kept.List, func(row rowstore.Row) bool {
		if *row.Word(rowstore.TimeWord) == 0 {
			*row.Word(rowstore.TimeWord) = int64(now)
		}
		place++
		return place <= r.spec.End || flow.Time(*row.Word(rowstore.TimeWord)) > until
	})
}

// This file applies a time to live to the single rows of a Top-N over changing input, which keeps all rows of a
// partition. Rows in the result stay as long as their partition, so that they can be retracted. The others are scanned
// as in groupexpiry.go.

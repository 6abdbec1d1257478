package rank

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// A Top-N over input with retractions stores all rows of a partition, so a time to live also applies to single rows. Rows
// in the result live as long as their partition, so that they can be retracted. The others are stamped with their arrival
// time, and are checked whenever the partition's time to live is renewed.
//
// The stamp is a header word, rowstore.TimeWord, before the row's columns. spec.StampsRows says whether rows have it.

// rankLayout returns the layout of stored rows. Stamped rows have their arrival time in rowstore.TimeWord.
func rankLayout(form rowdata.Form, stamped bool) *rowstore.Layout {
	if stamped {
		return rowstore.NewLayout(form, rowstore.TimeWord+1) // the number of header words
	}
	return rowstore.NewLayout(form, 0)
}

// appendRows encodes the rows of a partition. Stamped rows are preceded by a marker.
func (r *topN) appendRows(buf []byte, rows *rowstore.Bag) []byte {
	if r.spec.StampsRows() {
		buf = append(buf, rowdata.StampMarker)
	}
	return r.layout.Append(buf, r.layout.LiveRows(rows))
}

// readRows decodes what appendRows has written. It converts the layout if the time to live was set or removed since.
func (r *topN) readRows(d *rowdata.Decoder) rowstore.List {
	stamped := d.StampMarker()
	if stamped == r.spec.StampsRows() {
		return r.layout.Read(d)
	}
	from := rankLayout(r.layout.Form, stamped)
	var list rowstore.List
	written := from.Read(d)
	r.layout.Reserve(&list, written.Len())
	list.N = written.N
	for i := range list.Len() {
		// Copy all but the header: the words from NullWord on, which are the NULL bitmap and the numbers, and the
		// strings. A new stamp stays 0.
		old, row := from.Row(&written, i), r.layout.Row(&list, i)
		for k := range from.Words - from.NullWord {
			*row.Word(r.layout.NullWord + k) = *old.Word(from.NullWord + k)
		}
		for k := range from.Texts {
			*row.Text(k) = *old.Text(k)
		}
	}
	return list
}

// expireRows drops the expired rows beyond the first N, and stamps those that were restored without a time.
func (r *topN) expireRows(part *rowstore.Bag, now flow.Time) {
	if part.Len() <= r.spec.End {
		return
	}
	*part = rowstore.Bag{List: *r.layout.LiveRows(part)} // a plain list in rank order, without an index
	until, rank := r.ttl.ExpiredUntil(now), 0
	r.layout.Filter(&part.List, func(row rowstore.Row) bool {
		if *row.Word(rowstore.TimeWord) == 0 {
			*row.Word(rowstore.TimeWord) = int64(now)
		}
		rank++
		return rank <= r.spec.End || flow.Time(*row.Word(rowstore.TimeWord)) > until
	})
}

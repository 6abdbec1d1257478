package rank

import (
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file prints stored state as JSON, for users who inspect a checkpoint or savepoint. The name of a state's codec
// says how to decode it: "rank2:..." is a partition of a Top-N, and "sort2:..." the buffer of an ORDER BY. Both print
// as {"rows": [{"id": 1}, {"id": 2}]}, and so does a page of a large partition.

// ValuePrinter returns the printer for a state format of this package, or nil. format is the codec's name, split at its
// colons. p.Rows[0] describes the input's columns.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	rows := p.Rows[0]
	switch format[0] {
	case "rank2":
		const headerWords = 0 // the codec drops the rows' arrival times, if they have any
		r := &topN{layout: rowstore.NewLayout(rows.Form, headerWords)}
		return statetext.Show(r.codec(), func(v *topNState) statetext.Object {
			return statetext.Object{"rows": rows.Stored(r.layout, v.rows.List)}
		})
	case overflow.Format: // the other packages, which are asked first, print their own
		layout := rankLayout(rows.Form, false)
		return func(d *rowdata.Decoder) statetext.Object {
			var list rowstore.List
			for _, e := range overflow.ReadLeaf(d) {
				if overflow.TreeNumber(p.Suffix) == byRank {
					layout.AddAll(&list, new(layout.Read(&rowdata.Decoder{Buf: []byte(rowOf(e))})))
				}
			}
			return statetext.Object{"rows": rows.Stored(layout, list)}
		}
	case "sort2":
		return statetext.Show(sortCodec, func(v *sortState) statetext.Object { return statetext.Object{"rows": rows.SortedRows(v.rows)} })
	}
	return nil
}

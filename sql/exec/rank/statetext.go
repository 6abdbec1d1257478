package rank

import (
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
)

// ValuePrinter returns the printer for a state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	rows := p.Rows[0]
	switch format[0] {
	case "rank2":
		r := &topN{layout: rowstore.NewLayout(rows.Form, 0)}
		return statetext.Show(r.codec(), func(v *topNState) statetext.Object {
			return statetext.Object{"rows": rows.Stored(r.layout, v.rows.List)}
		})
	case "sort2":
		return statetext.Show(sortCodec, func(v *sortState) statetext.Object { return statetext.Object{"rows": rows.SortedRows(v.rows)} })
	}
	return nil
}

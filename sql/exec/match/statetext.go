package match

import "github.com/weirstream/weir/sql/exec/internal/statetext"

// ValuePrinter returns the printer for the state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	if format[0] != "match1" {
		return nil
	}
	rows := p.Rows[0]
	return statetext.Show(stateCodec, func(v *matchState) statetext.Object {
		return statetext.Object{"waiting": rows.SortedRows(sortedRowsOf(v.waiting.All())), "rows": rows.SortedRows(sortedRowsOf(v.open.Rows))}
	})
}

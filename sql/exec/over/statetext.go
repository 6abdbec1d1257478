package over

import "github.com/weirstream/weir/sql/exec/internal/statetext"

// ValuePrinter returns the printer for the state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	if format[0] != "over2" {
		return nil
	}
	rows := p.Rows[0]
	return statetext.Show((&overAggregate{aggs: p.Aggs}).codec(), func(v *partition) statetext.Object {
		return p.WithResults(statetext.Object{"waiting": rows.SortedRows(v.pending()), "frame": rows.SortedRows(v.frame)}, v.accs)
	})
}

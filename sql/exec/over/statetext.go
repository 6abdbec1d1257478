package over

import "github.com/weirstream/weir/sql/exec/internal/statetext"

// ValuePrinter returns the function that decodes one value of keyed state and converts it to JSON, for package
// statedump. It returns nil if the format is not one of this package. format is the name of the value's codec, split at
// colons: it starts with "over2", version 2 of the format, and goes on with the types of rows and accumulators. p has
// the columns and aggregates that the snapshot describes. The operator is never opened: only its codec is used.
//
// A partition is printed as {"SUM(v)":7,"frame":[…],"waiting":[…]}.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	if format[0] != "over2" {
		return nil
	}
	rows := p.Rows[0] // prints rows of the operator's only input
	return statetext.Show((&overAggregate{aggs: p.Aggs}).codec(), func(v *partition) statetext.Object {
		return p.WithResults(statetext.Object{"waiting": rows.SortedRows(v.pending()), "frame": rows.SortedRows(v.frame)}, v.accs)
	})
}

package match

import "github.com/weirstream/weir/sql/exec/internal/statetext"

// ValuePrinter returns the function that decodes one value of keyed state and converts it to JSON, for package
// statedump. It returns nil if the format is not one of this package. format is the name of the value's codec, split at
// colons: "match1:row1:ti" is version 1 of the format, for rows of a string and an integer. p has the columns and
// aggregates that the snapshot describes. The operator is never opened: only its codec is used.
//
// A partition is printed as {"rows":[…],"waiting":[…]}: the rows that may still be part of a match, and those that wait
// for the watermark.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	if format[0] != "match1" {
		return nil
	}
	rows := p.Rows[0] // prints rows of the operator's only input
	return statetext.Show(stateCodec, func(v *matchState) statetext.Object {
		return statetext.Object{"waiting": rows.SortedRows(sortedRowsOf(v.waiting.All())), "rows": rows.SortedRows(sortedRowsOf(v.open.Rows))}
	})
}

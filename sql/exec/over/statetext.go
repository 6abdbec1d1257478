package over

import (
	"strings"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// ValuePrinter returns the function that decodes one value of keyed state and converts it to JSON, for package
// statedump. It returns nil if the format is not one of this package. format is the name of the value's codec, split at
// colons: it starts with "over2", version 2 of the format, and goes on with the types of rows and accumulators. p has
// the columns and aggregates that the snapshot describes. The operator is never opened: only its codec is used.
//
// A partition is printed as {"SUM(v)":7,"frame":[…],"waiting":[…]}.
// A large one is printed as {"paged rows":5000}, and each of its pages as {"frame":[…]}.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	rows := p.Rows[0] // prints rows of the operator's only input
	if format[0] == overflow.Format && strings.HasPrefix(format[1], pageKind) {
		return func(d *rowdata.Decoder) statetext.Object {
			entries := overflow.ReadLeaf(d)
			if overflow.TreeNumber(p.Suffix) != byOrder {
				entries = nil
			}
			return statetext.Object{"frame": statetext.ListOf(entries, func(e overflow.Entry) any { return rows.Packed(rowOf(e).row) })}
		}
	}
	if format[0] != "over2" {
		return nil
	}
	o := &overAggregate{aggs: p.Aggs, spec: opspec.OverSpec{Time: opspec.OnEveryChange}}
	return statetext.Show(o.codec(), func(v *partition) statetext.Object {
		if v.isPaged() {
			return statetext.Object{"paged rows": statetext.CountJSON(int64(v.size()))}
		}
		return p.WithResults(statetext.Object{"waiting": rows.SortedRows(v.pending()), "frame": rows.SortedRows(v.frame)}, v.accs)
	})
}

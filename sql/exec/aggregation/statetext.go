package aggregation

import (
	"strings"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// ValuePrinter returns the function that decodes one value of keyed state and converts it to JSON, for package
// statedump. It returns nil if the format is not one of this package. format is the name of the value's codec, split at
// colons: "group2:row1:t" is a GROUP BY with one string key, in version 2 of its format. p has the columns and
// aggregates that the snapshot describes. The operator is never opened: only its codec is used.
//
// A group is printed as {"SUM(v)":7,"rows":2}, and a row of a set operation as {"left":2,"right":1}.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	switch format[0] {
	case "storedgroup1": // a GROUP BY that also stores a materialized table
		return func(d *rowdata.Decoder) statetext.Object {
			_, _, n := d.Bytes(), d.Int(), d.Int() // the table's row, the size of the rest, the number of input rows
			return p.WithResults(statetext.Object{"rows": statetext.CountJSON(n)}, p.Aggs.Read(d))
		}
	case "group2":
		return statetext.Show((&groupAggregate{aggs: p.Aggs}).codec(), func(v *groupState) statetext.Object {
			return p.WithResults(statetext.Object{"rows": statetext.CountJSON(v.header().Rows)}, v.accs)
		})
	case overflow.Format: // the values of accumulators are not printed, here as in their groups
		if len(p.Aggs.Specs) > 0 && strings.HasPrefix(format[1], "page") { // those of OVER have another kind
			return func(d *rowdata.Decoder) statetext.Object {
				return statetext.Object{"values": statetext.CountJSON(int64(len(overflow.ReadLeaf(d))))}
			}
		}
	case "set1":
		return statetext.Show((&setOperator{}).codec(), func(v *setCounts) statetext.Object {
			return statetext.Object{"left": statetext.CountJSON(v.n[0]), "right": statetext.CountJSON(v.n[1])}
		})
	case "single1": // a scalar subquery: the rows of a key
		return p.KeyRows()
	}
	return nil
}

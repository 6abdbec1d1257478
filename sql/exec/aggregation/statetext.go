package aggregation

import (
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// ValuePrinter returns the printer for a state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	switch format[0] {
	case "storedgroup1":
		return func(d *rowdata.Decoder) statetext.Object {
			_, _, n := d.Bytes(), d.Int(), d.Int()
			return p.WithResults(statetext.Object{"rows": statetext.CountJSON(n)}, p.Aggs.Read(d))
		}
	case "group2":
		return statetext.Show((&groupAggregate{aggs: p.Aggs}).codec(), func(v *groupState) statetext.Object {
			return p.WithResults(statetext.Object{"rows": statetext.CountJSON(v.header().Rows)}, v.accs)
		})
	case "set1":
		return statetext.Show((&setOperator{}).codec(), func(v *setCounts) statetext.Object {
			return statetext.Object{"left": statetext.CountJSON(v.n[0]), "right": statetext.CountJSON(v.n[1])}
		})
	case "single1":
		return p.KeyRows()
	}
	return nil
}

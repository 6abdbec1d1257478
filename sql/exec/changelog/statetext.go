package changelog

import "github.com/weirstream/weir/sql/exec/internal/statetext"

// ValuePrinter returns the printer for a state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	switch format[0] {
	case "last1":
		return statetext.Show((&normalizer{}).codec(), func(v *lastRow) statetext.Object {
			return statetext.Object{"rows": []any{p.Rows[0].Packed(v.row)}}
		})
	case "all1":
		return p.KeyRows()
	}
	return nil
}

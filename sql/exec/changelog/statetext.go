package changelog

import "github.com/weirstream/weir/sql/exec/internal/statetext"

// This file prints stored state as JSON, for users who inspect a checkpoint or savepoint. The name of a state's codec
// says how to decode it: "last1:..." is a normalizer's last row of a key, and "all1:..." is all rows of a key in a
// materializer or stabilizer. Both print as {"rows": [{"id": 1}]}.

// ValuePrinter returns the printer for a state format of this package, or nil. format is the codec's name, split at its
// colons. p.Rows[0] describes the input's columns.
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

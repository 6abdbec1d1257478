package window

import (
	"strings"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// ValuePrinter returns the function that decodes one value of keyed state and converts it to JSON, for package
// statedump. It returns nil if the format is not one of this package. format is the name of the value's codec, split at
// colons: "panes1:row1:t" is a window aggregate with one string key, in version 1 of its format. p has the columns and
// aggregates that the snapshot describes. The operator is never opened: only its codec is used.
//
// A key is printed as {"panes":[{"SUM(v)":7,"from":…,"to":…}]}, or as {"sessions":[{"from":…,"rows":[…],"to":…}]}.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	rows := p.Rows[0] // prints rows of the operator's only input
	switch format[0] {
	case "panes1":
		return statetext.Show((&paneAggregate{aggs: p.Aggs}).codec(), func(v *keyPanes) statetext.Object {
			return statetext.Object{"panes": statetext.ListOf(v.all, func(x pane) any {
				return p.WithResults(statetext.Object{"from": statetext.TimeJSON(x.start), "to": statetext.TimeJSON(x.end)}, x.accs)
			})}
		})
	case overflow.Format:
		if strings.HasPrefix(format[1], sessionPages) {
			return sessionPagePrinter(p)
		}
		if strings.HasPrefix(format[1], spanPages) || strings.HasPrefix(format[1], valuePages) { // as in a key, values are not printed
			return func(d *rowdata.Decoder) statetext.Object {
				return statetext.Object{"values": statetext.CountJSON(int64(len(overflow.ReadLeaf(d))))}
			}
		}
	case "session2":
		o := &sessionAssigner{layout: rowstore.NewLayout(rows.Form, 0)}
		return statetext.Show(o.codec(), func(v *openSessions) statetext.Object {
			return statetext.Object{"sessions": statetext.ListOf(v.all, func(s session) any {
				return statetext.Object{
					"from": statetext.TimeJSON(s.start), "to": statetext.TimeJSON(s.end), "rows": rows.Stored(o.layout, s.rows.List),
				}
			})}
		})
	}
	return nil
}

// sessionPagePrinter prints a page of a large key's sessions as {"rows":[…]}.
func sessionPagePrinter(p *statetext.Printer) statetext.ValuePrinter {
	layout := rowstore.NewLayout(p.Rows[0].Form, 0)
	return func(d *rowdata.Decoder) statetext.Object {
		var list rowstore.List
		for _, e := range overflow.ReadLeaf(d) {
			if overflow.TreeNumber(p.Suffix) == rowsTree {
				_, prefix := rowdata.Uvarint(e.Key) // the number of the range
				layout.AddAll(&list, new(decodeEntry(layout, e.Key[prefix:])))
			}
		}
		return statetext.Object{"rows": p.Rows[0].Stored(layout, list)}
	}
}

package window

import (
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
)

// ValuePrinter returns the printer for a state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	rows := p.Rows[0]
	switch format[0] {
	case "panes1":
		return statetext.Show((&paneAggregate{aggs: p.Aggs}).codec(), func(v *keyPanes) statetext.Object {
			return statetext.Object{"panes": statetext.ListOf(v.all, func(x pane) any {
				return p.WithResults(statetext.Object{"from": statetext.TimeJSON(x.start), "to": statetext.TimeJSON(x.end)}, x.accs)
			})}
		})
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

package join

import (
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// IsPageFormat reports whether the keys of a state format are those of a join, followed by the suffix of a page.
func IsPageFormat(name string) bool { return name == pagesFormat || name == pageIndexFormat }

// describedJoin returns a join of the named kind with the row layouts that p describes. It serves only for decoding.
func describedJoin(p *statetext.Printer, kind string) *symmetricJoin {
	j := &symmetricJoin{spec: opspec.JoinSpec{Left: opspec.Side{Types: p.Rows[0].Types}, Right: opspec.Side{Types: p.Rows[1].Types}}}
	for j.spec.Kind.String() != kind {
		j.spec.Kind++
	}
	j.layOutSides()
	return j
}

// ValuePrinter returns the printer for a state format of this package, or nil. format has the parts of a codec's name.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	left, right := p.Rows[0], p.Rows[1]
	switch format[0] {
	case "join2":
		j := describedJoin(p, format[1])
		return statetext.Show(j.codec(), func(v *joinState) statetext.Object {
			return statetext.Object{
				"left":  left.Stored(j.side[0].layout, v.sides[0].List),
				"right": right.Stored(j.side[1].layout, v.sides[1].List),
			}
		})
	case pagesFormat:
		j := describedJoin(p, format[2])
		return func(d *rowdata.Decoder) statetext.Object { return printPage(p, j, int(p.Suffix&1), d) }
	case pageIndexFormat:
		return statetext.Show(pageIndexCodec, func(n *int64) statetext.Object { return statetext.Object{"page": statetext.CountJSON(*n)} })
	case "temporal1":
		return statetext.Show((&temporalJoin{}).codec(), func(v *temporalState) statetext.Object {
			return statetext.Object{
				"waiting": statetext.ListOf(v.waiting.All(), func(x version) any { return left.Packed(x.row) }),
				"versions": statetext.ListOf(v.versions, func(x version) any {
					return statetext.Object{"row": right.Packed(x.row), "deleted": x.deleted}
				}),
			}
		})
	}
	return nil
}

// printPage prints a page of side s.
func printPage(p *statetext.Printer, j *symmetricJoin, s int, d *rowdata.Decoder) statetext.Object {
	var v page
	pageCodec("").Decode(d, &v)
	var rows rowstore.List
	if v.rows != "" {
		in := rowdata.Decoder{Buf: []byte(v.rows)}
		rows = j.side[s].layout.Read(&in)
		d.Damaged = d.Damaged || in.Damaged
	}
	return statetext.Object{[]string{"left", "right"}[s]: p.Rows[s].Stored(j.side[s].layout, rows)}
}

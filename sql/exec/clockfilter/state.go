package clockfilter

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// emitted is timedRow.from of a row that is in the result.
const emitted = flow.MinTime

// timedRow is a packed row that is in the result, or will be.
type timedRow struct {
	row         string
	copies      int64
	from, until flow.Time
}

// keyRows is the state of a key.
type keyRows struct {
	rows  []timedRow
	timer opstate.SingleTimer
}

func isEmpty(v *keyRows) bool { return len(v.rows) == 0 }

// next returns when one of the rows enters or leaves the result.
func (v *keyRows) next() flow.Time {
	next := flow.MaxTime
	for _, r := range v.rows {
		if r.from == emitted {
			next = min(next, r.until)
		} else {
			next = min(next, r.from)
		}
	}
	return next
}

const stateFormat = "timed1"

func codecOf(form rowdata.Form) opstate.Codec[keyRows] {
	return opstate.Codec[keyRows]{
		Name: stateFormat + ":" + form.Fingerprint(),
		Encode: func(buf []byte, v *keyRows) []byte {
			buf = rowdata.AppendInt(buf, int64(len(v.rows)))
			for _, r := range v.rows {
				buf = rowdata.AppendInt(rowdata.AppendText(buf, r.row), r.copies)
				buf = rowdata.AppendInt(rowdata.AppendInt(buf, int64(r.from)), int64(r.until))
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, v *keyRows) {
			*v = keyRows{}
			for n := d.Int(); n > 0 && !d.Damaged; n-- {
				v.rows = append(v.rows, timedRow{d.Text(), d.Int(), flow.Time(d.Int()), flow.Time(d.Int())})
			}
		},
	}
}

// ValuePrinter returns the printer for the state format of this package, and nil for others.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	if format[0] != stateFormat {
		return nil
	}
	return statetext.Show(codecOf(nil), func(v *keyRows) statetext.Object {
		return statetext.Object{"rows": statetext.ListOf(v.rows, func(r timedRow) any {
			shown := statetext.Object{"row": p.Rows[0].Packed(r.row), "copies": statetext.CountJSON(r.copies)}
			if r.from != emitted {
				shown["from"] = statetext.TimeJSON(int64(r.from))
			}
			if r.until != flow.MaxTime {
				shown["until"] = statetext.TimeJSON(int64(r.until))
			}
			return shown
		})}
	})
}

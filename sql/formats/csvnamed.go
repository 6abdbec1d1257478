package formats

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/sql/types"
)

// ColumnNamed finds a column among the names of a header: as it is, or else without regard to case and to spaces for underscores. It
// returns -1 if it is not there.
func ColumnNamed(names []string, name string) int {
	if at := slices.Index(names, name); at >= 0 {
		return at
	}
	return slices.IndexFunc(names, func(n string) bool {
		return strings.EqualFold(strings.ReplaceAll(n, " ", "_"), strings.ReplaceAll(name, " ", "_"))
	})
}

// NamedCSV decodes the records of a file with a header, as people and spreadsheets write them: columns are found by name, empty cells
// are NULL but in texts, and numbers and times may have the spellings of format.Cells.
func NamedCSV(o CSVOptions, s Schema, d framing.Dialect, spelling format.Cells) (Decoder, error) {
	spelling.Decimal = cmp.Or(spelling.Decimal, d.Decimal)
	r := &namedRow{csvRow: csvRow{options: o, fields: s.columns()}, dialect: d, spelling: spelling}
	for _, f := range r.fields {
		at := ColumnNamed(d.Names, f.Name)
		if at < 0 {
			return nil, fmt.Errorf("the header has no column %q, only %.500s", f.Name, fmt.Sprintf("%q", d.Names))
		}
		if slices.Contains(d.Names[at+1:], d.Names[at]) {
			return nil, fmt.Errorf("the header has the column %q twice: rename one", f.Name)
		}
		r.from = append(r.from, at)
	}
	return r.decodeNamed, nil
}

type namedRow struct {
	csvRow
	dialect  framing.Dialect
	spelling format.Cells
	from     []int // the cells of the fields
	cells    []framing.Cell
}

func (r *namedRow) decodeNamed(data []byte, to *Rows) error {
	r.cells = r.dialect.Cells(r.cells[:0], data)
	filled := func(c framing.Cell) bool { return strings.TrimSpace(c.Text) != "" }
	names := r.dialect.Names
	switch {
	case !slices.ContainsFunc(r.cells, filled), r.options.AllowComments && data[0] == '#', bytes.Equal(data, r.dialect.Header):
		return nil
	case len(r.cells) < len(names) && strings.Join(names[len(r.cells):], "") != "", len(r.cells) > len(names) && slices.ContainsFunc(r.cells[len(names):], filled):
		return fmt.Errorf("the line has %d fields, and the header %d", len(r.cells), len(names))
	}
	to.Begin(insert)
	for i, at := range r.from {
		if err := r.setCell(to, i, r.cells[at]); err != nil && !r.options.IgnoreParseErrors {
			to.Undo(to.Len() - 1)
			return err
		}
	}
	return nil
}

func (r *namedRow) setCell(to *Rows, i int, cell framing.Cell) error {
	t, text := r.fields[i].Type, strings.TrimSpace(cell.Text)
	bad := func(cure string) error { return fmt.Errorf("%w%s", &fieldError{r.fields[i].Name, t, cell.Text}, cure) }
	switch null := r.options.NullLiteral; {
	case null != nil && cell.Text == *null, text == `\N` && !cell.Quoted:
		return nil
	case t.IsText():
		to.SetText(i, cell.Text)
		return nil
	case text == "" || strings.EqualFold(text, "null"):
		return nil
	case t.Kind == types.Boolean:
		v, ok := types.ParseBool(text)
		if !ok {
			return bad("")
		}
		to.SetValue(i, v)
		return nil
	case t.IsNumber():
		plain, ok := r.spelling.Number(text, t.IsWhole())
		if !ok {
			return bad(" that has one meaning: a spreadsheet has rounded it, or 'csv.decimal-separator' must say what its comma is")
		}
		text = plain
	case t.Kind == types.Date || t.IsTimestamp():
		spelling := r.spelling
		if t.Kind != types.TimestampLtz {
			spelling.Location = nil
		}
		at, err := spelling.Time(text)
		switch {
		case err != nil:
			return bad(" that has one meaning: name its form, as in 'csv.timestamp-pattern' = 'dd/MM/yyyy HH:mm'")
		case t.Kind == types.Date:
			to.SetInt(i, types.Days(at.Year(), int(at.Month()), at.Day()))
		default:
			to.SetInt(i, t.OfStd(at))
		}
		return nil
	}
	return r.set(to, i, i, []byte(text))
}

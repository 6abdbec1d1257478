package formats

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/internal/csvscan"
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
// are NULL but in texts, and numbers and times may have the spellings of format.Cells. What is decided about the file depends on all
// fields of s, so that every query sees the same rows.
func NamedCSV(o CSVOptions, s Schema, d framing.Dialect, spelling format.Cells) (Decoder, error) {
	d.Spaces = d.Spaces || o.TrimSpaces
	var present []types.Field
	var numbers []int
	headerIsNoRow := false
	for _, f := range s.Fields {
		at := ColumnNamed(d.Names, f.Name)
		if at < 0 {
			continue
		}
		if present = append(present, f); f.Type.IsNumber() {
			numbers = append(numbers, at)
		}
		headerIsNoRow = headerIsNoRow || f.Type.IsNumber() || f.Type.IsTemporal() || f.Type.Kind == types.Boolean
	}
	spelling.Decimal = cmp.Or(spelling.Decimal, d.DecimalOf(numbers))
	r := &namedRow{csvRow: csvRow{options: o, fields: s.columns()}, dialect: d, spelling: spelling, headerIsNoRow: headerIsNoRow}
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
	r.splitter = csvscan.Splitter{Delimiter: d.Comma, Quote: '"', SkipSpaces: d.Spaces}
	r.prepare(r.fields)
	for i, q := range r.quick {
		temporal, fractional := q.kind == quickDate || q.kind == quickTimestamp, q.kind == quickDecimal || q.kind == quickDouble
		if q.utc || temporal && len(spelling.Layouts) > 0 || fractional && spelling.Decimal == ',' {
			r.quick[i] = quickParser{}
		}
	}
	return r.decodeNamed, r.checkTitles(present)
}

type namedRow struct {
	csvRow
	dialect  framing.Dialect
	spelling format.Cells
	cells    []framing.Cell
	// headerIsNoRow says that a column cannot hold its own name. Only then is a copy of the header skipped, as cat leaves it.
	headerIsNoRow bool
}

// checkTitles returns an error if a line above the header is a valid row of the fields.
func (r *namedRow) checkTitles(fields []types.Field) error {
	strict := *r
	strict.options.IgnoreParseErrors, strict.fields, strict.from, strict.quick = false, fields, nil, nil
	var ts []types.Type
	for _, f := range fields {
		ts, strict.from = append(ts, f.Type), append(strict.from, ColumnNamed(r.dialect.Names, f.Name))
	}
	return r.dialect.CheckTitles(func(data []byte) bool {
		to := NewRows(ts)
		return strict.decodeNamed(data, to) == nil && to.Len() > 0
	})
}

func (r *namedRow) decodeNamed(data []byte, to *Rows) error {
	o := &r.options
	switch {
	case len(r.dialect.Names) > 1 && len(bytes.Trim(data, " ")) == 0: // with one column, a blank line is an empty cell
		return nil
	case o.AllowComments && len(data) > 0 && data[0] == '#', r.headerIsNoRow && bytes.Equal(data, r.dialect.Header):
		return nil
	}
	// Such a line has a cell that is filled, and none that is \N.
	if first := bytes.TrimPrefix(data, []byte{'"'}); len(first) > 0 && first[0] > '"' && first[0] < utf8.RuneSelf &&
		first[0] != r.dialect.Comma && bytes.IndexByte(data, '\\') < 0 && r.split(data, len(r.dialect.Names)) {
		return r.quickNamedRow(data, to)
	}
	r.cells = r.dialect.Cells(r.cells[:0], data)
	if !o.KeepEmptyRows && !slices.ContainsFunc(r.cells, func(c framing.Cell) bool { return filled(c) || c.Quoted && !r.dialect.QuoteAll }) {
		return nil
	}
	if !r.fitsHeader() {
		if o.IgnoreParseErrors {
			return nil
		}
		return fmt.Errorf("the line has %d fields, and the header %d", len(r.cells), len(r.dialect.Names))
	}
	to.Begin(insert)
	for i, at := range r.from {
		if at >= len(r.cells) {
			continue
		}
		text := r.cells[at].Text
		if !r.fields[i].Type.IsText() && r.setQuickly(to, i, bytesOf(text), 0, len(text)) {
			continue
		}
		if err := r.setCell(to, i, r.cells[at]); err != nil && !o.IgnoreParseErrors {
			to.Undo(to.Len() - 1)
			return err
		}
	}
	return nil
}

// quickNamedRow reads a line after split.
func (r *namedRow) quickNamedRow(line []byte, to *Rows) error {
	to.Begin(insert)
	if err := r.setNamedCells(line, to, false); err != nil || !to.needsDeferred() {
		return err
	}
	return r.setNamedCells(line, to, true)
}

// setNamedCells is like setCells. After an error the row is removed.
func (r *namedRow) setNamedCells(line []byte, to *Rows, waiting bool) error {
	for i, at := range r.from {
		if r.waits(to, i) != waiting {
			continue
		}
		text, start, end, quoted := r.cell(line, at)
		if r.setQuickly(to, i, text, start, end) {
			continue
		}
		if err := r.setCell(to, i, framing.Cell{Text: string(text[start:end]), Quoted: quoted}); err != nil && !r.options.IgnoreParseErrors {
			to.Undo(to.Len() - 1)
			return err
		}
	}
	return nil
}

func filled(c framing.Cell) bool { return strings.TrimSpace(c.Text) != "" }

// fitsHeader reports whether the options allow a line with the current number of cells.
func (r *namedRow) fitsHeader() bool {
	o, names := &r.options, r.dialect.Names
	switch {
	case len(r.cells) < len(names):
		return strings.Join(names[len(r.cells):], "") == "" || o.IgnoreParseErrors && !o.FailOnMissingColumns
	case len(r.cells) == len(names), o.IgnoreTrailingUnmappable:
		return true
	}
	return !o.RefuseTrailingComma && !slices.ContainsFunc(r.cells[len(names):], filled)
}

func (r *namedRow) setCell(to *Rows, i int, cell framing.Cell) error {
	if r.options.TrimSpaces && !cell.Quoted {
		cell.Text = strings.TrimFunc(cell.Text, func(c rune) bool { return c <= ' ' })
	}
	t, text := r.fields[i].Type, strings.TrimSpace(cell.Text)
	bad := func(cure string) error { return fmt.Errorf("%w%s", &fieldError{r.fields[i].Name, t, cell.Text}, cure) }
	switch null := r.options.NullLiteral; {
	case null != nil && cell.Text == *null, text == `\N` && !cell.Quoted, cell.Text == "" && r.options.EmptyStringAsNull:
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
			return bad(": either a spreadsheet has rounded it, or its comma is ambiguous: set 'csv.decimal-separator'")
		}
		text = plain
	case t.Kind == types.Date || t.IsTimestamp():
		if n, ok := r.options.Times.parse(&t, text); ok {
			to.SetInt(i, n)
			return nil
		}
		spelling := r.spelling
		if t.Kind != types.TimestampLtz {
			spelling.Location = nil
		}
		at, err := spelling.Time(text)
		switch {
		case err != nil:
			return bad(r.options.Times.advice())
		case t.Kind == types.Date:
			to.SetInt(i, types.Days(at.Year(), int(at.Month()), at.Day()))
		case !t.Holds(floorDays(at)):
			return bad(", which has the years 1678 to 2261; use a precision of at most 6")
		default:
			to.SetInt(i, t.OfStd(at))
		}
		return nil
	}
	return r.set(to, i, i, []byte(text))
}

package formats

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/csvscan"
	"github.com/weirstream/weir/internal/jsonscan"
	"github.com/weirstream/weir/sql/types"
)

// CSVOptions are those of the format csv, by Flink's names. A zero Quote stands for none.
type CSVOptions struct {
	Delimiter, Quote, Escape byte
	ArrayDelimiter           string
	NullLiteral              *string
	IgnoreParseErrors        bool
	AllowComments            bool
	// NoFormulas writes a ' before each string that a spreadsheet would run as a formula.
	NoFormulas bool
	// Scientific is write-bigdecimal-in-scientific-notation. A DECIMAL(5, 2) is written as 1E+2 with true, as 100.00 with false, and
	// as 100 with nil.
	Scientific *bool
	// These are for reading only. RefuseTrailingComma is the opposite of Flink's allow-trailing-comma.
	TrimSpaces, EmptyStringAsNull                                       bool
	IgnoreTrailingUnmappable, RefuseTrailingComma, FailOnMissingColumns bool
	// Times, unless nil, are tried before the usual spellings of dates and times.
	Times *TimePatterns
	// KeepEmptyRows makes NamedCSV read a line of empty cells as a row. Without it such a line is taken for a spreadsheet's padding.
	KeepEmptyRows bool
	// InFile says that the records are the lines of a file, and not messages. Blank lines are then skipped unless they are valid
	// rows, and errors name the options of files.
	InFile bool

	general bool // use no fast path; for tests
}

// CSVDefaults returns Flink's default options.
func CSVDefaults() CSVOptions { return CSVOptions{Delimiter: ',', Quote: '"', ArrayDelimiter: ";"} }

// CSV is the format with one record for each row and no header. Columns are matched by position.
func CSV(o CSVOptions) *Format {
	return &Format{
		Name: "csv", End: o.end(),
		Decoder: func(s Schema) (Decoder, error) {
			for _, f := range s.columns() {
				if k := f.Type.Kind; k == types.Map || k == types.Multiset {
					return nil, fmt.Errorf("column %s: the format csv does not support %s; use json", f.Name, f.Type)
				}
			}
			r := &csvRow{options: o, splitter: o.splitter(), fields: s.Fields, to: make([]int, len(s.Fields))}
			for i := range r.to {
				r.to[i] = -1
			}
			for i := range s.columns() {
				at := i
				if s.Wanted != nil {
					at = s.Wanted[i]
				}
				r.to[at] = i
				r.from = append(r.from, at)
			}
			r.prepare(s.columns())
			r.skipBlank = o.InFile && !o.takesBlankLine(s.Fields)
			return r.decode, nil
		},
		Encoder: func(s Schema) (Encoder, error) { return newCSVWriter(o, s) },
		KeyEncoder: func(s Schema, flink bool) (Encoder, error) {
			key := o
			if key.Scientific = nil; flink {
				key.Scientific = cmp.Or(o.Scientific, new(true))
			}
			return newCSVWriter(key, s)
		},
	}
}

// takesBlankLine reports whether a blank line is a row. That depends on all fields, so that every query sees the same rows.
func (o *CSVOptions) takesBlankLine(fields []types.Field) bool {
	switch {
	case o.IgnoreParseErrors:
		return true
	case len(fields) != 1:
		return len(fields) == 0
	case o.EmptyStringAsNull, o.NullLiteral != nil && *o.NullLiteral == "":
		return true
	}
	return !fields[0].Type.IsNumber() && !fields[0].Type.IsTemporal()
}

type csvRow struct {
	options  CSVOptions
	splitter csvscan.Splitter
	fields   []types.Field
	to       []int // the columns of the fields; -1 for those that nobody reads
	scratch  []byte

	skipBlank    bool
	shortDoubles bool // a cell that looks like a number is one: it cannot be quoted, or stand for NULL

	from    []int         // the cells of the columns
	quick   []quickParser // by column; nil if there is no fast path
	ends    []int         // of the cells of the current line, up to the last one that is read
	lists   []valueParser // by column, for those that are a ROW or an ARRAY
	packed  []byte        // the last of their values
	escaped bool          // that line has a doubled quote
}

// prepare sets up the fast paths for the columns that are read.
func (r *csvRow) prepare(columns []types.Field) {
	if r.options.general {
		return
	}
	r.shortDoubles = r.options.NullLiteral == nil && !strings.ContainsRune("-.0123456789", rune(r.options.Quote))
	r.quick = make([]quickParser, len(columns))
	for i, f := range columns {
		r.lists = append(r.lists, newValueParser(&columns[i].Type, false))
		if r.options.Times == nil || !f.Type.IsTemporal() {
			r.quick[i] = newQuickParser(f.Type, false)
		}
	}
	r.ends = make([]int, slices.Max(append([]int{-1}, r.from...))+1)
}

// split fills r.ends, and reports whether a line has count cells and only regular quotes.
func (r *csvRow) split(line []byte, count int) bool {
	if r.quick == nil {
		return false
	}
	var n int
	n, r.escaped = r.splitter.Ends(r.ends, line)
	return n == count && n > 0
}

// cell finds a cell after split. Its value is text[start:end], which is valid until the next call.
func (r *csvRow) cell(line []byte, cell int) (text []byte, start, end int, quoted bool) {
	if end = r.ends[cell]; cell > 0 {
		start = r.ends[cell-1] + 1
	}
	switch quote := r.splitter.Quote; {
	case start == end || line[start] != quote:
		return line, start, end, false
	case !r.escaped || bytes.IndexByte(line[start+1:end-1], quote) < 0:
		return line, start + 1, end - 1, true
	}
	r.scratch = r.splitter.Unescape(r.scratch[:0], line, &csvscan.Field{Start: start + 1, End: end - 1, Quoted: true})
	return r.scratch, 0, len(r.scratch), true
}

// setQuickly sets a column of the last row to line[start:end], if that is a plain value and not NULL.
func (r *csvRow) setQuickly(to *Rows, column int, line []byte, start, end int) bool {
	if null := r.options.NullLiteral; r.quick == nil || start == end || null != nil && str(line[start:end]) == *null {
		return false
	}
	if q := &r.quick[column]; q.kind != quickText {
		return q.cell(to, column, line, start, end)
	}
	to.SetText(column, to.copy(line[start:end]))
	return true
}

// quickRow reads a line with the vector scan. It returns false if the line needs the general path, as one with an error
// does.
func (r *csvRow) quickRow(line []byte, to *Rows) bool {
	return r.split(line, len(r.fields)) && r.setCells(line, to, false) && (!to.needsDeferred() || r.setCells(line, to, true))
}

// setCells sets the columns that wait for the prefilter, or the others.
func (r *csvRow) setCells(line []byte, to *Rows, waiting bool) bool {
	for column, cell := range r.from {
		if r.waits(to, column) != waiting {
			continue
		}
		if r.quick[column].kind == quickDouble && cell > 0 && r.shortDoubles {
			if f, ok := shortDouble(line, r.ends[cell-1]+1, r.ends[cell]); ok {
				to.SetFloat(column, f)
				continue
			}
		}
		text, start, end, _ := r.cell(line, cell)
		if !r.setQuickly(to, column, text, start, end) && r.set(to, column, cell, text[start:end]) != nil && !r.options.IgnoreParseErrors {
			return false
		}
	}
	return true
}

var errTooMany = errors.New("the line has more fields than the table has columns")

func (r *csvRow) decode(data []byte, to *Rows) error {
	if data = withoutBOM(data); len(data) > 0 && data[len(data)-1] == '\n' { // a message may end as a line does
		data = bytes.TrimSuffix(data[:len(data)-1], []byte{'\r'})
	}
	if r.options.AllowComments && len(data) > 0 && data[0] == '#' {
		return nil
	}
	if r.skipBlank && len(trim(data)) == 0 && bytes.IndexByte(data, r.options.Delimiter) < 0 {
		return nil
	}
	start := to.Len()
	to.Begin(insert)
	if r.quickRow(data, to) {
		return nil
	}
	err := r.row(data, to)
	if err == nil {
		return nil
	}
	to.Undo(start)
	if r.options.IgnoreParseErrors {
		return nil
	}
	if r.options.InFile && (errors.Is(err, errTooMany) || r.namesColumn(data)) {
		return fmt.Errorf("%w; if the file has a header, 'csv.header' = 'true' finds the columns by their names", err)
	}
	return err
}

// namesColumn reports whether a cell of a line is the name of a column, as in a header.
func (r *csvRow) namesColumn(line []byte) bool {
	cells := strings.Split(string(line), string(r.options.Delimiter))
	for i := range cells {
		cells[i] = strings.Trim(cells[i], `" `)
	}
	return slices.ContainsFunc(r.fields, func(f types.Field) bool { return ColumnNamed(cells, f.Name) >= 0 })
}

func (r *csvRow) row(data []byte, to *Rows) error {
	o := &r.options
	var f csvscan.Field
	for i := 0; ; i++ {
		if i == len(r.fields) {
			if o.IgnoreTrailingUnmappable || f.Next == len(data) && !o.RefuseTrailingComma { // a delimiter may end the line
				return nil
			}
			return errTooMany
		}
		switch r.splitter.Field(&f, data, f.Next); f.Fault {
		case csvscan.Unclosed:
			return errors.New("a quote is not closed")
		case csvscan.Trailing:
			return fmt.Errorf("%q follows a closing quote, where %q or the end of the line should be", trim(data[f.End+1:])[0], o.Delimiter)
		}
		if column := r.to[i]; column >= 0 && (f.Escaped || o.TrimSpaces || !r.setQuickly(to, column, data, f.Start, f.End)) {
			if err := r.set(to, column, i, r.text(data, &f)); err != nil && !o.IgnoreParseErrors {
				return err
			}
		}
		if f.Next < 0 {
			if i+1 < len(r.fields) && (!o.IgnoreParseErrors || o.FailOnMissingColumns) {
				return fmt.Errorf("the line has %d fields, and the table %d columns", i+1, len(r.fields))
			}
			return nil
		}
	}
}

// text returns the text of the current field, which is valid until the next call.
func (r *csvRow) text(data []byte, f *csvscan.Field) []byte {
	if r.options.TrimSpaces && !f.Quoted {
		for f.End > f.Start && data[f.End-1] <= ' ' {
			f.End--
		}
	}
	if !f.Escaped {
		return data[f.Start:f.End]
	}
	r.scratch = r.splitter.Unescape(r.scratch[:0], data, f)
	return r.scratch
}

func (r *csvRow) set(to *Rows, column, field int, cell []byte) error {
	t := &r.fields[field].Type
	if null := r.options.NullLiteral; null != nil && str(cell) == *null || len(cell) == 0 && r.options.EmptyStringAsNull {
		to.SetNull(column)
		return nil
	}
	switch t.Kind {
	case types.Char, types.Varchar:
		to.SetBytes(column, cell)
		return nil
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt:
		if n, ok := wholeOf(jsonscan.Token{Kind: jsonscan.String, Data: cell}, t.Kind); ok {
			to.SetInt(column, n)
			return nil
		}
	case types.Float, types.Double:
		if f, ok := floatOf(cell, jsonscan.String, t.Kind, !r.options.IgnoreParseErrors); ok {
			to.SetFloat(column, f)
			return nil
		}
	case types.Boolean, types.Date, types.Time, types.Timestamp, types.TimestampLtz:
		text := str(trim(cell))
		n, ok := r.options.Times.parse(t, text)
		if !ok {
			n, ok = intOf(*t, text, false)
		}
		if ok {
			to.SetInt(column, n)
			return nil
		}
		bad := &fieldError{r.fields[field].Name, *t, string(cell)}
		if (r.options.Times != nil || r.options.InFile) && !bad.outOfYears() {
			return fmt.Errorf("%w%s", bad, r.options.Times.advice())
		}
	default:
		if r.quick != nil && (t.Kind == types.Row || t.Kind == types.Array) && r.pack(&r.lists[column], cell) {
			to.SetBytes(column, r.packed)
			return nil
		}
		if v, ok := r.value(*t, string(cell)); ok {
			to.SetValue(column, v)
			return nil
		}
	}
	return &fieldError{r.fields[field].Name, *t, string(cell)}
}

// pack is the fast path of a ROW or an ARRAY of plain values. It leaves its result in r.packed.
func (r *csvRow) pack(p *valueParser, cell []byte) bool {
	delimiter, isRow := bytesOf(r.options.ArrayDelimiter), p.t.Kind == types.Row
	n, out := bytes.Count(cell, delimiter)+1, r.packed[:0]
	switch {
	case len(delimiter) == 0, isRow && n != len(p.parts):
		return false
	case !isRow:
		if len(cell) == 0 {
			n = 0
		}
		out = binary.AppendUvarint(out, uint64(n))
	}
	for i := range n {
		var text []byte
		text, cell, _ = bytes.Cut(cell, delimiter)
		if part := &p.parts[min(i, len(p.parts)-1)]; part.kind == quickText {
			out = types.AppendTextElement(out, text)
		} else if v, end := part.parse(text, 0); end == len(text) {
			out = part.appendScalar(out, v)
		} else {
			return false
		}
	}
	r.packed = out
	return true
}

func (r *csvRow) value(t types.Type, s string) (types.Value, bool) {
	switch t.Kind {
	case types.Boolean:
		return strings.EqualFold(strings.TrimSpace(s), "true"), true
	case types.Decimal:
		x, ok, fits := types.ParseDecimal(strings.TrimSpace(s), t.Scale, t.Precision)
		if ok && !fits {
			return nil, true
		}
		return x, ok
	case types.Binary, types.Varbinary:
		b, err := base64.StdEncoding.DecodeString(s)
		return string(b), err == nil
	case types.Char, types.Varchar:
		return s, true
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt:
		return wholeOf(jsonscan.Token{Kind: jsonscan.String, Data: []byte(s)}, t.Kind)
	case types.Float, types.Double:
		return floatOf([]byte(s), jsonscan.String, t.Kind, !r.options.IgnoreParseErrors)
	case types.Array:
		list := []types.Value{}
		if s == "" {
			return list, true
		}
		for _, part := range strings.Split(s, r.options.ArrayDelimiter) {
			v, ok := r.value(*t.Elem, part)
			if !ok {
				return nil, false
			}
			list = append(list, v)
		}
		return list, true
	case types.Row:
		parts := strings.Split(s, r.options.ArrayDelimiter)
		row := make([]types.Value, len(t.Fields))
		for i := range min(len(parts), len(row)) {
			v, ok := r.value(t.Fields[i].Type, parts[i])
			if !ok {
				return nil, false
			}
			row[i] = v
		}
		return row, len(parts) <= len(row)
	}
	n, ok := intOf(t, strings.TrimSpace(s), false)
	return n, ok
}

// end finds the line ends that are not in quotes.
func (o CSVOptions) end() func([]byte) int {
	if o.Quote == 0 {
		return nil
	}
	s := o.splitter()
	return func(b []byte) int {
		if o.AllowComments && len(b) > 0 && b[0] == '#' {
			return bytes.IndexByte(b, '\n')
		}
		return s.RecordEnd(b)
	}
}

func (o CSVOptions) splitter() csvscan.Splitter {
	return csvscan.Splitter{Delimiter: o.Delimiter, Quote: o.Quote, Escape: o.Escape, SkipSpaces: o.TrimSpaces, SkipControls: true}
}

// ParseText parses a value as a CSV cell is parsed. It serves partition folders and options.
func ParseText(t types.Type, s string) (types.Value, bool) {
	r := csvRow{options: CSVDefaults()}
	return r.value(t, s)
}

// TextOf formats a value as an unquoted CSV cell.
func TextOf(t types.Type, v types.Value) string {
	w := csvWriter{options: CSVDefaults()}
	return w.text(t, v)
}

package pgwire

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
)

// copyFormat is the options of a COPY TO STDOUT.
type copyFormat struct {
	binary, csv, header            bool
	null, delimiter, quote, escape string
	quoteAll                       bool
	quoted                         []string // the columns of FORCE_QUOTE
}

// parseCopy reads what follows the word COPY, and returns the text of its query.
func parseCopy(text string) (query string, f *copyFormat, err error) {
	if t, _ := pgcatalog.Next(text); t.Is("(") {
		query, text = parenthesized(text)
	} else {
		table, rest := textBefore(text, "(", "to", "from")
		columns := "*"
		if t, _ := pgcatalog.Next(rest); t.Is("(") {
			columns, rest = parenthesized(rest)
		}
		query, text = "SELECT "+columns+" FROM "+table, rest
	}
	tokens, _ := pgcatalog.Scan(nil, text)
	w := words(tokens)
	if !w.accept("to stdout") {
		return "", nil, errorf("0A000", "only COPY ... TO STDOUT is supported: load rows with INSERT, and write a file with psql's \\copy")
	}
	w.accept("with")
	options, err := w.copyOptions()
	if err == nil {
		f, err = newCopyFormat(options)
	}
	return query, f, err
}

// textBefore splits a text before the first of some keywords or symbols.
func textBefore(text string, ends ...string) (before, rest string) {
	for rest = text; ; {
		t, after := pgcatalog.Next(rest)
		if t.Kind == pgcatalog.End || slices.ContainsFunc(ends, t.Is) {
			return text[:len(text)-len(rest)], rest
		}
		rest = after
	}
}

// parenthesized splits a text that begins with a parenthesis into its content and what follows.
func parenthesized(text string) (content, rest string) {
	_, text = pgcatalog.Next(text)
	rest = text
	for depth := 1; ; {
		t, after := pgcatalog.Next(rest)
		if t.Is("(") {
			depth++
		} else if t.Is(")") {
			depth--
		}
		if depth == 0 || t.Kind == pgcatalog.End {
			return text[:len(text)-len(rest)], after
		}
		rest = after
	}
}

// copyOptions reads a list in parentheses, or the keywords of the older syntax.
func (w *words) copyOptions() (map[string][]string, error) {
	options, listed := map[string][]string{}, w.accept("(")
	for len(*w) > 0 {
		var values []string
		name := w.next()
		switch {
		case !listed && (name == "csv" || name == "binary"):
			name, values = "format", []string{name}
		case !listed && name == "header", listed && len(*w) > 0 && ((*w)[0].Is(",") || (*w)[0].Is(")")):
			values = []string{"true"}
		default:
			if name == "force" && w.accept("quote") {
				name = "force_quote"
			}
			w.accept("as")
			nested := w.accept("(")
			for values = []string{w.next()}; (nested || !listed) && w.accept(","); {
				values = append(values, w.next())
			}
			if nested {
				w.accept(")")
			}
		}
		if options[name] != nil {
			return nil, errorf("42601", "the option %.40q of COPY is given twice", name)
		}
		options[name] = values
		if listed && !w.accept(",") {
			listed = !w.accept(")")
			break
		}
	}
	if listed || len(*w) > 0 {
		return nil, errorf("42601", "the syntax of the options of COPY is wrong")
	}
	return options, nil
}

func newCopyFormat(options map[string][]string) (*copyFormat, error) {
	f := &copyFormat{null: `\N`, delimiter: "\t", quote: `"`}
	allowed, format := []string{"format", "encoding", "null", "delimiter", "header"}, strings.ToLower(append(options["format"], "text")[0])
	switch format {
	case "text":
	case "binary":
		f.binary, allowed = true, allowed[:2]
	case "csv":
		f.csv, f.null, f.delimiter, allowed = true, "", ",", append(allowed, "quote", "escape", "force_quote")
	default:
		return nil, errorf("22023", "COPY has no format %.40q: use text, csv or binary", format)
	}
	for name := range options {
		if !slices.Contains(allowed, name) {
			return nil, errorf("0A000", "the option %.40q is not supported by COPY in the format %s", name, format)
		}
	}
	value := func(name, otherwise string) string { return append(options[name], otherwise)[0] }
	f.null, f.delimiter, f.quote = value("null", f.null), value("delimiter", f.delimiter), value("quote", f.quote)
	f.escape, f.quoteAll = value("escape", f.quote), value("force_quote", "") == "*"
	if !f.quoteAll {
		f.quoted = options["force_quote"]
	}
	var ok bool
	f.header, ok = pgcatalog.ParseBool(value("header", "false"))
	switch encoding := strings.ToLower(value("encoding", "utf8")); {
	case !ok:
		return nil, errorf("22023", "the option header of COPY must be true or false")
	case encoding != "utf8" && encoding != "utf-8":
		return nil, errorf("0A000", "the encoding of COPY is always UTF8")
	case len(f.delimiter) != 1 || len(f.quote) != 1 || len(f.escape) != 1:
		return nil, errorf("0A000", "the delimiter, the quote and the escape of COPY must each be one byte")
	case strings.ContainsAny(f.delimiter+f.null, "\r\n") || strings.Contains(f.null, f.delimiter),
		f.csv && strings.Contains(f.delimiter+f.null, f.quote),
		!f.csv && strings.Contains(`\.abcdefghijklmnopqrstuvwxyz0123456789`, f.delimiter):
		return nil, errorf("22023", "with this delimiter, quote and null, the rows of COPY would be ambiguous")
	}
	return f, nil
}

func (f *copyFormat) formats() formats {
	if f.binary {
		return formats{pgproto3.BinaryFormat}
	}
	return nil
}

// copyOut sends the rows of a portal that is open. Drivers expect one message for each row, and the signature of the
// binary format in the same message as what follows it.
func (c *conn) copyOut(p *portal) (sent int, err error) {
	f, names, forced := p.copy, make(row, len(p.columns)), make([]bool, len(p.columns))
	begin := &pgproto3.CopyOutResponse{OverallFormat: byte(p.formats.of(0))}
	for i, column := range p.columns {
		names[i], forced[i] = []byte(column.Name), f.quoteAll || slices.Contains(f.quoted, column.Name)
		begin.ColumnFormatCodes = append(begin.ColumnFormatCodes, uint16(begin.OverallFormat))
	}
	for _, name := range f.quoted {
		if !slices.ContainsFunc(p.columns, func(c pgcatalog.Column) bool { return c.Name == name }) {
			return 0, errorf("42703", "FORCE_QUOTE names the column %.80q, which is not copied", name)
		}
	}
	var data []byte
	flush := func() error {
		m := &pgproto3.CopyData{Data: data}
		data = data[:0]
		return c.queue(m)
	}
	if err = c.queue(begin); err == nil && f.header {
		data = f.appendRow(data, names, make([]bool, len(names)))
		err = flush()
	} else if f.binary {
		data = append(data, "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00"...)
	}
	if err == nil {
		sent, err = c.eachRow(p, 0, func(r row) error {
			data = f.appendRow(data, r, forced)
			return flush()
		})
	}
	if err == nil && f.binary {
		data = append(data, 0xff, 0xff)
		err = flush()
	}
	if err != nil {
		return sent, err
	}
	return sent, c.queue(&pgproto3.CopyDone{})
}

// appendRow encodes a row. forced are the columns that CSV always quotes.
func (f *copyFormat) appendRow(b []byte, r row, forced []bool) []byte {
	if f.binary {
		b = binary.BigEndian.AppendUint16(b, uint16(len(r)))
		for _, v := range r {
			if v == nil {
				b = append(b, 0xff, 0xff, 0xff, 0xff)
			} else {
				b = append(binary.BigEndian.AppendUint32(b, uint32(len(v))), v...)
			}
		}
		return b
	}
	for i, v := range r {
		if i > 0 {
			b = append(b, f.delimiter...)
		}
		switch {
		case v == nil:
			b = append(b, f.null...)
		case !f.csv:
			b = f.appendEscaped(b, v)
		// A line with only \. ends the data.
		case forced[i] || string(v) == f.null || bytes.ContainsAny(v, f.delimiter+f.quote+"\r\n") || len(r) == 1 && string(v) == `\.`:
			b = f.appendQuoted(b, v)
		default:
			b = append(b, v...)
		}
	}
	return append(b, '\n')
}

func (f *copyFormat) appendEscaped(b, v []byte) []byte {
	for _, c := range v {
		if i := strings.IndexByte("\b\f\n\r\t\v\\", c); i >= 0 {
			b = append(b, '\\', `bfnrtv\`[i])
		} else if c == f.delimiter[0] {
			b = append(b, '\\', c)
		} else {
			b = append(b, c)
		}
	}
	return b
}

func (f *copyFormat) appendQuoted(b, v []byte) []byte {
	b = append(b, f.quote...)
	for _, c := range v {
		if c == f.quote[0] || c == f.escape[0] {
			b = append(b, f.escape...)
		}
		b = append(b, c)
	}
	return append(b, f.quote...)
}

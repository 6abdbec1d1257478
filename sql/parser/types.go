package parser

import (
	"fmt"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/types"
)

// dataType reads a type with NOT NULL or NULL behind it.
func (p *parser) dataType() types.Type {
	p.enter()
	defer p.leave()
	t := p.baseType()
	for {
		t = p.nullability(t)
		elem := t
		switch p.acceptOne("ARRAY", "MULTISET") {
		case "ARRAY":
			t = types.Type{Kind: types.Array, Elem: &elem}
		case "MULTISET":
			t = types.Type{Kind: types.Multiset, Elem: &elem}
		default:
			return t
		}
	}
}

func (p *parser) nullability(t types.Type) types.Type {
	if p.accept("NOT", "NULL") {
		t.NotNull = true
	} else {
		p.accept("NULL")
	}
	return t
}

// simpleTypes are those without parameters.
var simpleTypes = map[string]types.Type{
	"BOOLEAN": {Kind: types.Boolean}, "TINYINT": {Kind: types.TinyInt}, "SMALLINT": {Kind: types.SmallInt},
	"INT": {Kind: types.Int}, "INTEGER": {Kind: types.Int}, "BIGINT": {Kind: types.BigInt},
	"FLOAT": {Kind: types.Float}, "REAL": {Kind: types.Float}, "DATE": {Kind: types.Date}, "NULL": {Kind: types.Null},
	"STRING": {Kind: types.Varchar, Length: types.MaxLength}, "BYTES": {Kind: types.Varbinary, Length: types.MaxLength},
	"VARIANT": {Kind: types.Variant},

	types.PostgresJSON: types.Marked(types.PostgresJSON), types.PostgresJSONB: types.Marked(types.PostgresJSONB),
	types.PostgresInterval: types.Marked(types.PostgresInterval),
}

func (p *parser) baseType() types.Type {
	tok := p.peek()
	if tok.kind != word {
		p.unexpected("a type")
	}
	if t, ok := simpleTypes[tok.upper]; ok {
		p.next()
		return t
	}
	p.next()
	if t, ok := p.postgresType(tok); ok {
		return t
	}
	switch tok.upper {
	case "DOUBLE":
		p.accept("PRECISION")
		return types.Type{Kind: types.Double}
	case "CHAR", "CHARACTER":
		if p.accept("VARYING") {
			return p.sized(types.Varchar)
		}
		return p.sized(types.Char)
	case types.PostgresChar:
		t := p.sized(types.Varchar)
		t.Interval = types.PostgresChar
		return t
	case "VARCHAR":
		return p.sized(types.Varchar)
	case "BINARY":
		if p.accept("VARYING") {
			return p.sized(types.Varbinary)
		}
		return p.sized(types.Binary)
	case "VARBINARY":
		return p.sized(types.Varbinary)
	case "DECIMAL", "DEC", "NUMERIC":
		return p.decimalType()
	case "PG_NUMERIC": // a numeric of PostgreSQL whose values may each have fewer decimals
		t := p.decimalType()
		t.Interval = pgtext.Numeric
		return t
	case "TIME":
		return types.Type{Kind: types.Time, Precision: min(p.zoned(p.precision(0, 9)), types.MaxTimePrecision)}
	case "TIMESTAMP":
		return p.timestampType()
	case "TIMESTAMP_LTZ":
		return types.Type{Kind: types.TimestampLtz, Precision: p.precision(6, 9)}
	case "INTERVAL":
		return p.intervalType()
	case "ARRAY", "MULTISET", "MAP", "ROW", "RAW":
		return p.nestedType(tok)
	}
	p.fail(tok, "there is no type %s%s", tok.text, nearType(tok.upper))
	return types.Type{}
}

func nearType(name string) string {
	for from, to := range map[string]string{"TEXT": "STRING", "LONG": "BIGINT", "DATETIME": "TIMESTAMP(3)", "BOOL": "BOOLEAN",
		"BLOB": "BYTES", "UUID": "STRING", "JSON": "STRING", "TIMESTAMPTZ": "TIMESTAMP_LTZ(3)", "INT64": "BIGINT", "INT32": "INT",
		"FLOAT64": "DOUBLE", "STRUCT": "ROW"} {
		if name == from {
			return "; write " + to
		}
	}
	known := []string{"STRING", "BIGINT", "SMALLINT", "TINYINT", "INTEGER", "INT", "DOUBLE", "FLOAT", "DECIMAL", "BOOLEAN",
		"VARCHAR", "CHAR", "TIMESTAMP", "TIMESTAMP_LTZ", "DATE", "TIME", "BYTES", "ARRAY", "MULTISET", "INTERVAL"}
	if near := nearest.Of(name, known, nearest.Typo); near != "" {
		return "; did you mean " + near + "?"
	}
	return ""
}

func (p *parser) sized(kind types.Kind) types.Type {
	t := types.Of(kind) // without a length VARCHAR is STRING, and CHAR has one character
	if p.acceptSymbol("(") {
		at := p.peek()
		if t.Length = p.integer("characters or bytes"); t.Length < 1 || t.Length > types.MaxLength {
			p.fail(at, "the length of a string must be between 1 and %d", types.MaxLength)
		}
		p.expectSymbol(")", "")
	}
	return t
}

// maxNumericPrecision is the most digits that PostgreSQL lets a numeric declare.
const maxNumericPrecision = 1000

func (p *parser) decimalType() types.Type { return p.decimalUpTo(types.MaxDigits) }

// decimalUpTo reads (precision, scale), and reduces a precision of up to most digits to that of the widest DECIMAL.
func (p *parser) decimalUpTo(most int) types.Type {
	t := types.Type{Kind: types.Decimal, Precision: 10}
	if !p.acceptSymbol("(") {
		return t
	}
	at := p.peek()
	t.Precision = p.integer("digits")
	if t.Precision < 1 || t.Precision > most {
		p.fail(at, "the precision of DECIMAL must be between 1 and %d", most)
	}
	t.Precision = min(t.Precision, types.MaxDigits)
	if p.acceptSymbol(",") {
		at = p.peek()
		if t.Scale = p.integer("decimals"); t.Scale > t.Precision {
			p.fail(at, "the scale of DECIMAL(%d, …) must be at most %d", t.Precision, t.Precision)
		}
	}
	p.expectSymbol(")", "")
	return t
}

// precision reads (p), the decimals of a time.
func (p *parser) precision(unless, most int) int {
	if !p.acceptSymbol("(") {
		return unless
	}
	at := p.peek()
	n := p.integer("decimals of a second")
	if n > most {
		p.fail(at, "a time can have at most %d fractional digits", most)
	}
	p.expectSymbol(")", "")
	return n
}

// zoned takes WITHOUT TIME ZONE behind a time.
func (p *parser) zoned(precision int) int {
	if p.accept("WITHOUT") {
		p.expect("TIME", "ZONE")
	}
	return precision
}

func (p *parser) timestampType() types.Type {
	t := types.Type{Kind: types.Timestamp, Precision: p.precision(6, 9)}
	if start := p.peek().start; p.template != nil && p.accept("WITH", "TIME", "ZONE") {
		p.rewrite(start, "WITH LOCAL TIME ZONE")
		t.Kind = types.TimestampLtz
		return t
	}
	if p.isWords("WITH", "TIME", "ZONE") {
		p.fail(p.peek(), "TIMESTAMP WITH TIME ZONE is not supported; write TIMESTAMP_LTZ(3), an instant shown in the session's zone")
	}
	if p.accept("WITH") {
		p.expect("LOCAL", "TIME", "ZONE")
		t.Kind = types.TimestampLtz
		return t
	}
	p.zoned(0)
	return t
}

func (p *parser) intervalType() types.Type {
	written := func(unit string, precision int) string {
		if precision == 0 {
			return unit
		}
		return fmt.Sprintf("%s(%d)", unit, precision)
	}
	from, n := p.unit()
	t := types.Type{Kind: types.IntervalSeconds, Interval: written(from, n)}
	if from == "YEAR" || from == "MONTH" || from == "QUARTER" {
		t.Kind = types.IntervalMonths
	}
	if p.accept("TO") {
		t.Interval += " TO " + written(p.unit())
	}
	return t
}

func (p *parser) nestedType(tok token) types.Type {
	open, end := "<", ">"
	if p.isSymbol("(") {
		open, end = "(", ")"
	}
	if tok.upper == "RAW" && !p.isSymbol(open) { // as the catalog writes it
		return types.Type{Kind: types.Raw}
	}
	if tok.upper == "ROW" && p.acceptSymbol("<>") {
		return types.Type{Kind: types.Row}
	}
	p.expectSymbol(open, "after "+tok.upper)
	var t types.Type
	switch tok.upper {
	case "ROW":
		t = types.Type{Kind: types.Row, Fields: p.fields(end)}
	case "MAP":
		key := p.dataType()
		p.expectSymbol(",", "after the key type")
		value := p.dataType()
		t = types.Type{Kind: types.Map, Key: &key, Elem: &value}
	case "RAW":
		name := p.str("the name of a class")
		if p.acceptSymbol(",") {
			p.str("a serializer")
		}
		t = types.Type{Kind: types.Raw, Interval: name}
	default:
		elem := p.dataType()
		t = types.Type{Kind: types.Array, Elem: &elem}
		if tok.upper == "MULTISET" {
			t.Kind = types.Multiset
		}
	}
	p.closeType(end)
	return t
}

// closeType takes the closing bracket. In ARRAY<INT>=… it is the first half of an operator.
func (p *parser) closeType(end string) {
	if p.isSymbol(">=") && end == ">" {
		p.tokens[0] = token{kind: symbol, text: "=", start: p.tokens[0].start + 1, end: p.tokens[0].end}
		return
	}
	p.expectSymbol(end, "or a comma")
}

// fields reads those of a ROW: a INT 'comment', b STRING. Fields without names are called f0, f1, ….
func (p *parser) fields(end string) []types.Field {
	var all []types.Field
	for !p.isSymbol(end) {
		f := types.Field{Name: fmt.Sprintf("f%d", len(all))}
		if next := p.ahead(1); isIdent(p.peek()) && !next.isSymbol(",") && !next.isSymbol(end) && !next.isSymbol("<") {
			f.Name = p.next().text
		} else if t := p.peek(); reserved[t.upper] && next.kind == word && !next.isWord("NOT", "NULL", "ARRAY", "MULTISET", "PRECISION", "VARYING", "WITH", "WITHOUT") && !p.isWord("INTERVAL") {
			p.unexpected("a field's name")
		}
		f.Type = p.dataType()
		if p.peek().kind == text {
			f.Comment = p.next().text
		}
		all = append(all, f)
		if !p.acceptSymbol(",") {
			break
		}
	}
	return all
}

package parser

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// maxRendered bounds the bytes of a statement with its values, since a parameter may occur many times.
const maxRendered = 16 << 20

// Template is a statement of a PostgreSQL client. Catalogs and jobs store statements as text, so it is rendered in
// Flink's dialect before it runs.
type Template struct {
	// Statement may be planned to find its types, but not run.
	Statement ast.Statement
	// Text is what was read, with its semicolon. Positions count in it.
	Text  string
	Slots []Slot
	// Calls are the names of the functions that queries in PostgreSQL's dialect call.
	Calls []ast.Name
	// Ignored are the clauses without effect, which the rendered text may lack.
	Ignored []IgnoredClause
	// Stores says that a catalog or a job keeps a query in PostgreSQL's dialect. The caller then sets PaddedChars: see ast.Query.
	Stores, PaddedChars bool

	rewrites []rewrite
	// dialect says that queries are in PostgreSQL's dialect. queries are those that must be marked so, in order.
	dialect bool
	queries []ast.At
}

// Slot is one occurrence of a parameter.
type Slot struct {
	*ast.Parameter
	// Type is the type required by the syntax, as in $1::int; the zero Type if there is none.
	Type types.Type
	// RowCount marks the value of LIMIT or OFFSET, which must be rendered as digits. Statement has a 1 in its place.
	RowCount bool
}

// rewrite replaces a span of the text by its parts: strings, other spans (ast.At) and the indexes of slots.
type rewrite struct {
	ast.At
	parts []any
}

// Postgres reads the first statement of a script in Flink's dialect, extended by what PostgreSQL's clients generate.
// Statement is nil if there is none.
func Postgres(script string) (*Template, error) { return (&Template{}).read(script) }

// PostgresDialect is Postgres, but the queries in the statement are in PostgreSQL's dialect. Render marks them: POSTGRES (query).
func PostgresDialect(script string) (*Template, error) {
	return (&Template{dialect: true}).read(script)
}

func (t *Template) read(script string) (*Template, error) {
	p := newParser(script)
	p.template, p.lexer.postgres = t, true
	one, done, err := p.statementOrEnd()
	if err != nil {
		return nil, ast.Locate(script, err)
	}
	if t.Statement, t.Text = one.Statement, script[:p.last]; done || one.Incomplete {
		t.Text = script
	}
	t.Ignored = one.Ignored
	slices.SortStableFunc(t.rewrites, func(a, b rewrite) int { return cmp.Or(int(a.Start-b.Start), int(b.End-a.End)) })
	return t, nil
}

// maxReplaced bounds the bytes of a statement with the definitions of its functions.
const maxReplaced = 2 << 20

// Replace reads the statement again, with other texts for some spans that do not overlap.
func (t *Template) Replace(texts map[ast.At]string) (*Template, error) {
	var b strings.Builder
	var from ast.Pos
	for _, at := range slices.SortedFunc(maps.Keys(texts), func(a, b ast.At) int { return int(a.Start - b.Start) }) {
		b.WriteString(t.Text[from:at.Start])
		separate(&b, t.Text, int(at.Start)-1)
		b.WriteString(texts[at])
		separate(&b, t.Text, int(at.End))
		if b.Len() > maxReplaced {
			return nil, fmt.Errorf("the statement has more than %d bytes with the definitions of its functions", maxReplaced)
		}
		from = at.End
	}
	return (&Template{dialect: t.dialect}).read(b.String() + t.Text[from:])
}

// Render writes the statement in Flink's dialect. constants has an expression for each slot.
func (t *Template) Render(constants []string) (string, error) {
	var b strings.Builder
	var from ast.Pos
	for _, q := range t.queries {
		t.render(&b, ast.At{Start: from, End: q.Start}, constants)
		separate(&b, t.Text, int(q.Start)-1)
		b.WriteString(t.opening())
		t.render(&b, q, constants)
		b.WriteString(")")
		from = q.End
	}
	t.render(&b, ast.At{Start: from, End: ast.Pos(len(t.Text))}, constants)
	if b.Len() > maxRendered {
		return "", fmt.Errorf("the statement has more than %d bytes with the values of its parameters", maxRendered)
	}
	return b.String(), nil
}

// queryOpening is the part of a rewrite that stands for opening.
type queryOpening struct{}

func (t *Template) opening() string {
	return "POSTGRES (" + clauseIf(t.PaddedChars, types.PostgresChar+" ")
}

func (t *Template) render(b *strings.Builder, span ast.At, constants []string) {
	for b.Len() <= maxRendered {
		i := sort.Search(len(t.rewrites), func(i int) bool {
			r := t.rewrites[i]
			return r.Start > span.Start || r.Start == span.Start && r.End <= span.End
		})
		if i == len(t.rewrites) || t.rewrites[i].End > span.End {
			b.WriteString(t.Text[span.Start:span.End])
			return
		}
		r := t.rewrites[i]
		b.WriteString(t.Text[span.Start:r.Start])
		separate(b, t.Text[:r.Start], int(r.Start)-1)
		for _, part := range r.parts {
			switch part := part.(type) {
			case string:
				b.WriteString(part)
			case ast.At:
				t.render(b, part, constants)
			case queryOpening:
				b.WriteString(t.opening())
			case int:
				b.WriteString(constants[part])
			}
		}
		separate(b, t.Text[:span.End], int(r.End))
		span.Start = r.End
	}
}

// separate writes a space if text[neighbor] could form one token with a replacement.
func separate(b *strings.Builder, text string, neighbor int) {
	if neighbor >= 0 && neighbor < len(text) && strings.IndexByte(" \t\n(),.;", text[neighbor]) < 0 {
		b.WriteByte(' ')
	}
}

// rewrite replaces the text from start to the token that was just read.
func (p *parser) rewrite(start ast.Pos, parts ...any) {
	p.template.rewrites = append(p.template.rewrites, rewrite{p.at(start), parts})
}

func (p *parser) addSlot(at ast.At, s Slot) {
	t := p.template
	if p.dialect != nil {
		t = p.dialect.template
	}
	if t == nil {
		panic(ast.Errorf(at, "parameters are supported only on PostgreSQL's port; write the value itself"))
	}
	parts := []any{len(t.Slots)}
	if p.dialect != nil && !s.RowCount {
		parts = []any{"FLINK(", len(t.Slots), ")"}
	}
	t.rewrites, t.Slots = append(t.rewrites, rewrite{at, parts}), append(t.Slots, s)
}

func spanOf(n ast.Node) ast.At { return ast.At{Start: n.Pos(), End: endOf(n)} }

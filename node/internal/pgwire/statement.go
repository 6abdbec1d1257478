package pgwire

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// statement is a command, a query of the system catalogs, a statement of the session, a FETCH, or empty.
type statement struct {
	command  *command
	system   *pgcatalog.Query
	template *parser.Template
	fetch    *fetch
	// written is the template before resolve; nil until then.
	written *parser.Template
	// The rows of a query go to a COPY or a cursor if one of these is set.
	copy     *copyFormat
	declares *declaration

	text       string // as the client has sent it
	tag        string // for CommandComplete
	size       int    // in bytes
	parameters []uint32
	columns    []pgcatalog.Column // nil if it returns no rows
	// types are those of the template's slots.
	types map[*ast.Parameter]types.Type
}

// described returns the columns that the client is told of.
func (s *statement) described() []pgcatalog.Column {
	if s.copy != nil || s.declares != nil {
		return nil
	}
	return s.columns
}

// isQuery reports whether s is a SELECT or a SUBSCRIBE, or has one inside a COPY or a DECLARE.
func (s *statement) isQuery() bool {
	if s.template == nil {
		return s.system != nil
	}
	_, is := s.template.Statement.(*ast.QueryStatement)
	return is || s.subscribes()
}

// subscribes reports whether s is a SUBSCRIBE, or has one inside a COPY or a DECLARE.
func (s *statement) subscribes() bool {
	if s.template == nil {
		return false
	}
	_, is := s.template.Statement.(*ast.Subscribe)
	return is
}

// hasRows reports whether a portal of s can be a cursor.
func (s *statement) hasRows() bool { return s.isQuery() && s.copy == nil && s.declares == nil }

// wrapped reads a COPY or a DECLARE. text is the statement without its first word.
func (c *conn) wrapped(first pgcatalog.Token, text string, declared []uint32) (_ *statement, err error) {
	var query string
	var format *copyFormat
	var cursor *declaration
	tag := "COPY"
	if first.Is("copy") {
		query, format, err = parseCopy(text)
	} else {
		tag = "DECLARE CURSOR"
		query, cursor, err = parseDeclare(text)
	}
	if err != nil {
		return nil, err
	}
	if t, _ := pgcatalog.Next(query); !t.Is("copy") && !t.Is("declare") {
		all, err := c.split(query, declared, false)
		if err != nil {
			return nil, err
		} else if s := all[0]; s.isQuery() {
			s.tag, s.copy, s.declares = tag, format, cursor
			return s, nil
		}
	}
	return nil, errorf("0A000", "%s takes only a query", tag)
}

// split reads the statements of a text. A text without any has one that is empty. A simple query has no parameters
// and any other text has one statement, so at most one list of parameters is allocated.
func (c *conn) split(text string, declared []uint32, simple bool) (all []*statement, err error) {
	if !utf8.ValidString(text) {
		return nil, errorf("22021", "the statement is not valid UTF-8")
	}
	if text, err = c.withCatalog(text); err != nil {
		return nil, err
	}
	var buf [32]pgcatalog.Token
	for text != "" {
		tokens, rest := pgcatalog.Scan(buf[:0], text)
		if len(tokens) == 0 {
			text = rest
			continue
		}
		if !simple && len(all) > 0 {
			return nil, errorf("42601", "cannot insert multiple commands into a prepared statement")
		}
		s := &statement{parameters: slices.Clone(declared)}
		switch s.command, err = parseCommand(tokens); {
		case err != nil:
			return nil, err
		case s.command != nil:
			s.tag, s.columns = s.command.tag, s.command.columns()
		case tokens[0].Is("copy") || tokens[0].Is("declare"):
			own, _ := textBefore(text, ";")
			_, own = pgcatalog.Next(own)
			if s, err = c.wrapped(tokens[0], own, declared); err != nil {
				return nil, err
			}
		case tokens[0].Is("fetch") || tokens[0].Is("move"):
			s.tag = tagOf(tokens)
			if s.fetch, err = parseFetch(tokens[1:]); err != nil {
				return nil, err
			}
		case pgcatalog.Owns(tokens):
			if s.system, err = pgcatalog.Prepare(tokens, declared); err != nil {
				return nil, err
			}
			s.parameters, s.columns = s.system.Parameters, s.system.Columns
		default:
			if s.template, err = c.readTemplate(text); err != nil {
				return nil, errorf("42601", "%v", err)
			}
			for _, slot := range s.template.Slots {
				s.parameters = append(s.parameters, make([]uint32, max(0, slot.Number-len(s.parameters)))...)
			}
			if rest, s.tag = text[len(s.template.Text):], tagOf(tokens); s.template.Statement == nil {
				s.template = nil
			}
		}
		if simple && len(s.parameters) > 0 {
			return nil, errorf("42P02", "there is no parameter $%d: a simple query has no parameters", len(s.parameters))
		}
		s.text = text[:len(text)-len(rest)]
		all, text = append(all, s), rest
	}
	if all == nil {
		all = []*statement{{}}
	}
	return all, nil
}

func (c *conn) readTemplate(text string) (*parser.Template, error) {
	if c.hasDialect() {
		return parser.PostgresDialect(text)
	}
	return parser.Postgres(text)
}

func tagOf(tokens []pgcatalog.Token) string {
	tag := tokens[0].Text
	if tag == "insert" {
		return "INSERT 0 0" // its job has only been started
	}
	if tag == "refresh" || tag == "create" || tag == "alter" || tag == "drop" {
		for _, t := range tokens[1:] {
			tag += " " + t.Text
			if !slices.Contains([]string{"materialized", "temporary", "system", "or", "replace", "alter"}, t.Text) {
				break
			}
		}
	}
	return strings.ToUpper(tag)
}

// returnsRows reports whether a statement of the session has a result. Those change nothing.
func returnsRows(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.QueryStatement, *ast.Subscribe, *ast.Show, *ast.Describe, *ast.Explain:
		return true
	case *ast.Set:
		return st.Key == ""
	}
	return false
}

// writes reports whether a statement changes more than the session's settings.
func writes(st ast.Statement) bool {
	switch st.(type) {
	case *ast.Set, *ast.Reset, *ast.Use, *ast.WaitForLSN:
		return false
	}
	return !returnsRows(st)
}

// prepare finds the types of the parameters and of the result.
func (c *conn) prepare(ctx context.Context, s *statement) error {
	if s.fetch != nil {
		c.prepareFetch(s)
	}
	if err := c.mayRun(s); err != nil || s.template == nil {
		return err
	}
	if err := c.resolve(s); err != nil {
		return err
	}
	if err := c.infer(ctx, s); err != nil {
		return err
	}
	switch st := s.template.Statement.(type) {
	case *ast.Explain:
		s.columns = []pgcatalog.Column{{Name: "result", OID: pgtype.TextOID, Modifier: -1}}
	case *ast.Show, *ast.Describe, *ast.Set:
		if returnsRows(st) { // only running it shows its columns
			c.output = &output{zone: c.zone}
			if err := c.session.Execute(ctx, parser.Parsed{Statement: st}, s.template.Text); err != nil {
				return err
			}
			s.columns = c.output.columns
		}
	}
	return nil
}

// resolve applies the search path and the stored functions as they are now.
func (c *conn) resolve(s *statement) error {
	s.written = cmp.Or(s.written, s.template)
	t, err := c.session.Catalog.Complete(s.written)
	if err == nil && t.Text != s.template.Text {
		s.template, s.types = t, nil
	} else if err == nil {
		s.template.PaddedChars = t.PaddedChars
	}
	return err
}

// infer gives each slot a type: the declared one, or else that of its context. It also finds the columns of a query.
func (c *conn) infer(ctx context.Context, s *statement) (err error) {
	s.types = map[*ast.Parameter]types.Type{}
	alike := map[ast.Parameter]types.Type{} // the planner binds an expression of GROUP BY only once
	typeOf := func(p *ast.Parameter, suggested types.Type) types.Type {
		if s.types[p].Kind == types.Null && suggested.Kind != types.Null {
			if p.Number > 0 && s.parameters[p.Number-1] == pgtype.TimeOID && suggested.Kind != types.Time {
				suggested = types.Type{Kind: types.Time, Precision: types.MaxTimePrecision}
			}
			s.types[p] = parameterType(suggested)
			alike[ast.Parameter{Number: p.Number, Text: p.Text}] = s.types[p]
		}
		return s.types[p]
	}
	for _, slot := range s.template.Slots {
		if slot.Number > 0 {
			declared, ok := declaredType(s.parameters[slot.Number-1])
			if mark := markedParameters[s.parameters[slot.Number-1]]; mark != "" && c.hasDialect() {
				declared, ok = types.Marked(mark), true
			}
			if !ok {
				return errorf("0A000", "parameter $%d has the type with OID %d: only numbers, strings, bytes, booleans, dates, times "+
					"and arrays of these are supported", slot.Number, s.parameters[slot.Number-1])
			}
			if declared.Kind != types.Time { // its precision comes from the context
				typeOf(slot.Parameter, declared)
			}
		}
		typeOf(slot.Parameter, slot.Type)
	}
	var fields []types.Field
	if lookup := c.lookupOf(s); lookup != nil {
		fields = lookup.Describe(typeOf)
	} else if fields, err = c.plan(ctx, s, typeOf); err != nil {
		return ast.Locate(s.template.Text, err)
	}
	s.columns = columnsOf(fields, c.hasDialect())
	for _, slot := range s.template.Slots {
		typeOf(slot.Parameter, alike[ast.Parameter{Number: slot.Number, Text: slot.Text}])
		t := typeOf(slot.Parameter, types.Of(types.Varchar))
		if n := slot.Number - 1; n >= 0 && (s.parameters[n] == 0 || s.parameters[n] == pgtype.UnknownOID) {
			s.parameters[n] = parameterOID(t)
			if c.hasDialect() && t.IsText() && castsToUUID(s.template.Text[slot.End:]) {
				s.parameters[n] = pgtype.UUIDOID
			}
		}
	}
	for i, oid := range s.parameters {
		s.parameters[i] = cmp.Or(oid, pgtype.TextOID)
	}
	return nil
}

// castsToUUID reports whether the text after a parameter begins with ::uuid. asyncpg sends a UUID only to a parameter of that type.
func castsToUUID(text string) bool {
	cast, text := pgcatalog.Next(text)
	to, _ := pgcatalog.Next(text)
	return cast.Is("::") && to.Is("uuid")
}

// plan finds the columns of a statement. It may wait for memory, so it can be canceled as if the statement ran.
func (c *conn) plan(ctx context.Context, s *statement, typeOf func(*ast.Parameter, types.Type) types.Type) ([]types.Field, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.timeout, statementTime))
	defer cancel()
	previous := c.running.Swap(&cancel)
	defer c.running.Store(previous)
	c.showActive(s)
	fields, err := c.session.DescribeSupervised(c.supervised(ctx, s), parser.Parsed{Statement: s.template.Statement}, typeOf)
	if ctx.Err() != nil {
		return nil, errorf("57014", "the statement was canceled, or has reached its timeout")
	}
	return fields, err
}

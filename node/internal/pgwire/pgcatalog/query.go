package pgcatalog

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

// maxWork bounds the steps of a query (I2). Keeping a value, or 16 bytes of a string, is a step too.
const maxWork = 20_000_000

// Error is an error with its SQLSTATE.
type Error struct{ Code, Message string }

func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error.
func Errorf(code, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

func fail(code, format string, args ...any) { panic(Errorf(code, format, args...)) }

func check(err error) {
	if e, ok := err.(*Error); ok {
		panic(e)
	} else if err != nil {
		fail("XX000", "%v", err)
	}
}

func catch(err *error) {
	if r := recover(); r != nil {
		e, ok := r.(*Error)
		if !ok {
			panic(r)
		}
		*err = e
	}
}

// sessionFunctions make a query without FROM one of this package, as do all that begin with pg_.
var sessionFunctions = wordSet(`version current_database current_schemas current_setting set_config to_regtype to_regclass format_type
	has_table_privilege has_schema_privilege has_database_privilege has_column_privilege has_any_column_privilege`)

// Owns reports whether a statement is a query of the system catalogs, or of the session's properties.
func Owns(tokens []Token) bool {
	if len(tokens) == 0 || !tokens[0].Is("select") && !tokens[0].Is("with") && !tokens[0].Is("(") {
		return false
	}
	p, hasFrom, asksSession := parser{tokens: tokens}, false, false
	for i, t := range tokens {
		switch next := p.ahead(i + 1); {
		case t.Kind != Word && t.Kind != Quoted:
		case t.Text == "pg_catalog" && tokens[max(i-2, 0)].Is("operator"): // a query of a user's tables may name an operator so
			asksSession = true
		case (t.Text == "pg_catalog" || t.Text == "information_schema") && next.Is("."):
			return true
		case t.Is("from") || t.Is("join"):
			if hasFrom = true; schemas()[next.Text] != nil {
				return true
			}
		case t.Kind == Word && !tokens[max(i-1, 0)].Is("as"):
			asksSession = asksSession || bareFunctions[t.Text] || next.Is("(") && (sessionFunctions[t.Text] || strings.HasPrefix(t.Text, "pg_"))
		}
	}
	return asksSession && !hasFrom
}

// Query is a query of the system catalogs.
type Query struct {
	// Parameters are the OIDs of their types.
	Parameters []uint32
	Columns    []Column

	parsed *query
}

// Prepare reads and checks a query. declared are the types of its first parameters, with 0 for one to infer.
func Prepare(tokens []Token, declared []uint32) (_ *Query, err error) {
	defer catch(&err)
	if len(tokens) > maxTokens {
		fail("54001", "a query of the system catalogs may have %d tokens", maxTokens)
	}
	p := parser{tokens: tokens}
	q := &Query{parsed: p.query()}
	if len(p.tokens) > 0 {
		p.unexpected()
	}
	q.Parameters = make([]uint32, max(p.parameters, len(declared)))
	copy(q.Parameters, declared)
	r := &run{ctx: context.Background(), types: q.Parameters}
	for _, c := range (&scope{run: r}).query(q.parsed).columns {
		q.Columns = append(q.Columns, Column{Name: c.name, OID: cmp.Or(c.oid, pgtype.TextOID), Modifier: -1})
	}
	for i, oid := range q.Parameters {
		q.Parameters[i] = cmp.Or(oid, pgtype.TextOID)
	}
	return q, nil
}

// Run returns the rows. They and the arguments are in PostgreSQL's text format, with nil for null.
func (q *Query) Run(ctx context.Context, db *Database, arguments [][]byte) (rows [][][]byte, err error) {
	defer catch(&err)
	r := &run{ctx: ctx, db: db, types: slices.Clone(q.Parameters), arguments: make([]any, len(q.Parameters))}
	r.now = time.Now().Truncate(time.Microsecond)
	for i, text := range arguments {
		if text != nil {
			r.arguments[i] = r.cast(string(text), r.types[i])
		}
	}
	for _, row := range (&scope{run: r}).query(q.parsed).rows() {
		texts := make([][]byte, len(row))
		for i, v := range row {
			if v != nil {
				texts[i] = []byte(toText(r.sized(v)))
			}
		}
		rows = append(rows, texts)
	}
	return rows, nil
}

// run is one execution of a query.
type run struct {
	ctx       context.Context
	db        *Database
	types     []uint32 // of the parameters
	arguments []any
	work      int
	kept      int // the steps that stand for memory
	limited   int // the queries with a LIMIT or an OFFSET around what is being compiled
	filtering int // the conditions around what is being compiled
	now       time.Time
	activity  [][]any // nil until the query reads pg_stat_activity

	objects *objects // nil until a table needs them
	pattern *regexp.Regexp
}

// spend counts steps.
func (r *run) spend(steps int) {
	const checkEvery = 1 << 16
	if r.work += steps; r.work > maxWork {
		fail("54000", "a query of the system catalogs may take %d steps: add conditions", maxWork)
	} else if r.work%checkEvery < steps {
		check(r.ctx.Err())
	}
}

// allocate counts steps that each keep 16 bytes.
func (r *run) allocate(steps int) {
	r.spend(steps)
	r.hold(steps)
}

// hold counts only the memory of such steps.
func (r *run) hold(steps int) {
	const stepBytes, reportEvery = 16, 1 << 17
	r.kept += steps
	if r.kept%reportEvery < steps && r.db != nil && r.db.Grow != nil {
		check(r.db.Grow(int64(r.kept) * stepBytes))
	}
}

// sized counts the memory of a value.
func (r *run) sized(v any) any {
	switch v := v.(type) {
	case string:
		r.allocate(len(v) / 16)
	case []any:
		for _, element := range v {
			if _, nested := element.([]any); nested {
				fail("0A000", "arrays of arrays are not supported")
			}
			r.sized(element)
		}
	}
	r.spend(1)
	return v
}

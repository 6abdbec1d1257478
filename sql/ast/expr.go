package ast

import "github.com/weirstream/weir/sql/types"

// Expr is an expression.
type Expr interface {
	Node
	expr()
}

type (
	// Literal is a constant as it was written. Text is without quotes, escapes resolved.
	Literal struct {
		At
		Kind LiteralKind
		Text string
	}

	// IntervalLiteral is INTERVAL '1 02' DAY TO HOUR. Unit and To are upper case; To is empty for a single unit.
	IntervalLiteral struct {
		At
		Negative bool
		Text     string
		Unit, To string
		// Precision is that of the first unit, as in DAY(3); 0 where none was written.
		Precision int
	}

	// Ref names a column, or a field of one: a, t.a, t.a.b.
	Ref struct {
		At
		Name Name
	}

	// Star is * or t.*.
	Star struct {
		At
		Table *Name
	}

	// Unary is a prefix operator: "-", "+", "NOT".
	Unary struct {
		At
		Op string
		X  Expr
	}

	// Binary is an infix operator, upper case: "+", "-", "*", "/", "%", "||", "=", "<>", "<", "<=", ">", ">=", "AND", "OR",
	// "IS DISTINCT FROM", "IS NOT DISTINCT FROM", "OVERLAPS". "!=" is written "<>".
	Binary struct {
		At
		Op   string
		L, R Expr
	}

	// Is is x IS [NOT] NULL, TRUE, FALSE, UNKNOWN, JSON, JSON VALUE, JSON OBJECT, JSON ARRAY, JSON SCALAR. What is upper case.
	Is struct {
		At
		X    Expr
		Not  bool
		What string
	}

	// Between is x [NOT] BETWEEN [ASYMMETRIC | SYMMETRIC] low AND high.
	Between struct {
		At
		X, Low, High   Expr
		Not, Symmetric bool
	}

	// In is x [NOT] IN (list) or x [NOT] IN (query). X is a RowExpr for several columns.
	In struct {
		At
		X     Expr
		Not   bool
		List  []Expr
		Query *Query
	}

	// Quantified is x op ANY|SOME|ALL (query).
	Quantified struct {
		At
		X     Expr
		Op    string
		All   bool
		Query *Query
	}

	// Like is x [NOT] LIKE pattern [ESCAPE e], or SIMILAR TO.
	Like struct {
		At
		X, Pattern, Escape Expr // Escape may be nil
		Not, Similar       bool
	}

	// Exists is EXISTS (query).
	Exists struct {
		At
		Query *Query
	}

	// Subquery is a query in parentheses that stands for a value.
	Subquery struct {
		At
		Query *Query
	}

	// Case is CASE [operand] WHEN … THEN … [ELSE …] END.
	Case struct {
		At
		Operand Expr // nil for none
		Whens   []When
		Else    Expr // nil for none
	}

	// When is one branch of a Case.
	When struct{ Cond, Then Expr }

	// Cast is CAST(x AS type) or TRY_CAST.
	Cast struct {
		At
		X   Expr
		To  types.Type
		Try bool
	}

	// Call is a function call. Name is as it was written; functions with a syntax of their own come as calls, too, with the
	// words as Symbol arguments: EXTRACT(DAY FROM x) is EXTRACT(Symbol DAY, x), TRIM(BOTH 'a' FROM x) is TRIM(Symbol BOTH, 'a', x),
	// FLOOR(x TO DAY) is FLOOR(x, Symbol DAY), POSITION(a IN b) is POSITION(a, b), SUBSTRING(x FROM 1 FOR 2) is SUBSTRING(x, 1, 2),
	// OVERLAY(a PLACING b FROM 1 FOR 2) is OVERLAY(a, b, 1, 2), TIMESTAMPDIFF(DAY, a, b) is TIMESTAMPDIFF(Symbol DAY, a, b).
	// JSON functions: see JSON. CURRENT_DATE and others without parentheses have NoParens.
	Call struct {
		At
		Name     Name
		Args     []Expr
		Distinct bool
		// Star is COUNT(*).
		Star     bool
		NoParens bool
		// OrderBy is that of an aggregate: LISTAGG(x) WITHIN GROUP (ORDER BY …), or ARRAY_AGG(x ORDER BY …).
		OrderBy []OrderItem
		// IgnoreNulls and RespectNulls are LAST_VALUE(x) IGNORE NULLS, and JSON's like.
		IgnoreNulls, RespectNulls bool
		Filter                    Expr // FILTER (WHERE …); nil for none
		Over                      *Over
		// JSON has the clauses of JSON_VALUE, JSON_QUERY, JSON_EXISTS, JSON_OBJECT, JSON_ARRAY and their aggregates.
		JSON *JSONClauses
	}

	// JSONClauses are what JSON functions take behind their arguments. Empty fields were not written. Behaviours are upper case:
	// "NULL", "ERROR", "EMPTY ARRAY", "EMPTY OBJECT", "TRUE", "FALSE", "UNKNOWN", "DEFAULT" (with the value beside it).
	JSONClauses struct {
		Returning                    *types.Type
		Wrapper                      string // "WITHOUT ARRAY", "WITH CONDITIONAL ARRAY", "WITH UNCONDITIONAL ARRAY"
		OnEmpty, OnError             string
		DefaultOnEmpty, DefaultError Expr
		OnNull                       string // "NULL" or "ABSENT"
	}

	// NamedArg is name => value, as table functions take it.
	NamedArg struct {
		At
		Name  string
		Value Expr
	}

	// Symbol is a bare word that a function takes: DAY in EXTRACT(DAY FROM x). Upper case.
	Symbol struct {
		At
		Word string
	}

	// Descriptor is DESCRIPTOR(a, b).
	Descriptor struct {
		At
		Columns []Name
	}

	// TableArg is TABLE t, or a query in parentheses, as an argument of a table function.
	TableArg struct {
		At
		Table       Name   // empty Parts for a query
		Query       *Query // nil for a name
		PartitionBy []Expr
		OrderBy     []OrderItem
	}

	// ArrayExpr is ARRAY[…]. MapExpr is MAP[k, v, …], with keys and values in turns.
	ArrayExpr struct {
		At
		Items []Expr
	}
	MapExpr struct {
		At
		Items []Expr
	}

	// RowExpr is ROW(…) or (a, b).
	RowExpr struct {
		At
		Items []Expr
	}

	// Index is x[i].
	Index struct {
		At
		X, Index Expr
	}

	// Field is (expression).name, where the left side is no plain name.
	Field struct {
		At
		X    Expr
		Name string
	}

	// AtTimeZone is x AT TIME ZONE zone, or AT LOCAL with a nil Zone.
	AtTimeZone struct {
		At
		X, Zone Expr
	}
)

// LiteralKind is the kind of a Literal.
type LiteralKind uint8

// Kinds of literals. A Number has digits only; a Decimal has a point; a Float an exponent.
const (
	Null LiteralKind = iota
	Bool
	Number
	Decimal
	Float
	String
	Bytes // X'…'
	Date
	Time
	Timestamp
	TimestampLtz
)

// Over is the window of an OVER aggregate.
type Over struct {
	At
	// Window is the name of a window of the WINDOW clause, also one that the rest refines.
	Window      string
	PartitionBy []Expr
	OrderBy     []OrderItem
	Frame       *Frame // nil for none
}

// Frame is ROWS or RANGE BETWEEN start AND end.
type Frame struct {
	At
	Rows       bool
	Start, End Bound
}

// Bound is one end of a Frame: CURRENT ROW, UNBOUNDED or an offset, PRECEDING unless Following.
type Bound struct {
	CurrentRow, Unbounded, Following bool
	Offset                           Expr
}

// OrderItem is one expression of ORDER BY.
type OrderItem struct {
	X    Expr
	Desc bool
	// NullsFirst and NullsLast are what was written; neither is the default: nulls are lowest.
	NullsFirst, NullsLast bool
	// Implied says that the parser has added the item to an aggregate, only to make its result deterministic.
	Implied bool
}

func (*Literal) expr()         {}
func (*IntervalLiteral) expr() {}
func (*Ref) expr()             {}
func (*Star) expr()            {}
func (*Unary) expr()           {}
func (*Binary) expr()          {}
func (*Is) expr()              {}
func (*Between) expr()         {}
func (*In) expr()              {}
func (*Quantified) expr()      {}
func (*Like) expr()            {}
func (*Exists) expr()          {}
func (*Subquery) expr()        {}
func (*Case) expr()            {}
func (*Cast) expr()            {}
func (*Call) expr()            {}
func (*NamedArg) expr()        {}
func (*Symbol) expr()          {}
func (*Descriptor) expr()      {}
func (*TableArg) expr()        {}
func (*ArrayExpr) expr()       {}
func (*MapExpr) expr()         {}
func (*RowExpr) expr()         {}
func (*Index) expr()           {}
func (*Field) expr()           {}
func (*AtTimeZone) expr()      {}

package bind

import (
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// dialect is what the query that is being planned says of its dialect. The zero value is Flink's.
type dialect struct{ postgres, repeatsNames, paddedChars bool }

// inDialect changes the dialect until restore is called. Views and computed columns have their own.
func (p *pass) inDialect(d dialect) (restore func()) {
	around := p.dialect
	p.dialect = d
	return func() { p.dialect = around }
}

// postgresExpr binds e if it has a meaning of its own in PostgreSQL's dialect. Otherwise it returns nil.
func (p *pass) postgresExpr(e ast.Expr, s *scope, x *expr.Scope) (expr.Expr, error) {
	if _, lowered := e.(*ast.Operation); !lowered && (!p.dialect.postgres || !postgres.Owns(e)) {
		return nil, nil
	}
	computed := func(e ast.Expr) bool { _, _, ok := s.knows(e); return ok }
	isHstore := func(e ast.Expr) bool {
		if _, isColumn := e.(*ast.Ref); !p.knowsSourceTypes() {
			return isColumn // a view is checked when it is read
		}
		found := isHstoreColumn(e, s)
		p.typeCheck.casts = p.typeCheck.casts || found
		return found
	}
	rangeType := func(e ast.Expr) string {
		t := columnSource(e, s)
		if t == nil || !postgres.IsRange(t.Name) {
			return ""
		}
		p.typeCheck.casts = true
		return t.Name
	}
	return postgres.Bind(e, postgres.Context{
		Scope: x, Computed: computed, IsHstore: isHstore, RangeType: rangeType, ParameterType: p.Settings.ParameterType, Now: p.now,
		ComparesAsChar: func(e ast.Expr) bool { return p.comparesAsChar(isVarchar(e, s)) },
		NeedsDecimals:  func() { p.needsDecimals = p.mayLeaveFlinksPlan() },
	})
}

// isHstoreColumn reports whether e names a column that has the type hstore at its source.
func isHstoreColumn(e ast.Expr, s *scope) bool {
	t := columnSource(e, s)
	return t != nil && t.Name == "hstore"
}

// columnSource returns the source type of the column that e names, or nil.
func columnSource(e ast.Expr, s *scope) *contract.SourceType {
	_, f, known := s.knows(e)
	if r, ok := e.(*ast.Ref); ok && !known {
		found, _, _ := s.lookup(r.Name) // binding has found it
		f = found.field
	}
	return f.Source
}

// withCommonMark returns the type t of a value that is either x or y. It is a numeric without a precision if one of those is.
func withCommonMark(t, x, y types.Type) types.Type {
	if t.Kind == types.Decimal && (x.Interval == pgtext.Numeric || y.Interval == pgtext.Numeric) {
		t.Interval = pgtext.Numeric
	}
	return t
}

// converted casts x to the result of commonType.
func (p *pass) converted(at ast.At, x ast.Expr, to types.Type) ast.Expr {
	if p.dialect.postgres {
		return postgres.Cast(at, x, to)
	}
	return &ast.Cast{At: at, X: x, To: to}
}

// groupedByAliases returns GROUP BY with the items of SELECT in place of their positions, and of their names that are no columns.
func groupedByAliases(groups []ast.GroupItem, items []ast.SelectItem, sc *scope) (_ []ast.GroupItem, err error) {
	syntax.ReplaceIn(&groups, func(e ast.Expr) ast.Expr {
		switch key := e.(type) {
		case *ast.RowExpr:
			return nil
		case *ast.Ref:
			e = withAliases(e, items, sc)
		case *ast.Operation:
			if key.Name != "POSITION" {
				break
			}
			n, outside := ordinal(key.Args[0], len(items))
			if outside != nil {
				err = at(key, "this position of GROUP BY is not in the select list")
				break
			}
			e = items[n].X
		}
		if o, ok := e.(*ast.Operation); ok && o.Name == "SHOWN" {
			return o.Args[0]
		}
		return e
	})
	return groups, err
}

// checkKeys refuses the types that a clause would not compare as PostgreSQL does.
func (p *pass) checkKeys(n ast.Node, clause string, keys ...types.Type) error {
	for _, t := range keys {
		if err := postgres.CheckKey(t, clause); err != nil && p.dialect.postgres {
			return at(n, "%s", err)
		}
	}
	return nil
}

// checkJoinKeys is checkKeys for an equation of a join. The equations that the planner adds for a correlated query do compare bytes.
func (p *pass) checkJoinKeys(e equal, x, y types.Type, n ast.Node) error {
	if e.nullSafe && isNumbered(e.l) && isNumbered(e.r) {
		return nil
	}
	if p.dialect.postgres && x.Mark()+y.Mark() != "" && !types.Same(x, y) {
		return at(n, "a join or a subquery cannot compare %v with %v: cast both to text", x.Nullable(), y.Nullable())
	}
	return p.checkKeys(n, "the key of a join or a subquery", x, y)
}

func isNumbered(e ast.Expr) bool {
	r, ok := e.(*ast.Ref)
	return ok && strings.HasPrefix(r.Name.Parts[0], "\x00")
}

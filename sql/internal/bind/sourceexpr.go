package bind

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// A source type describes a column that arrives as a string, but that its database compares otherwise, such as an enum (sourcetypes.go).
// An ordinary value has the source type nil, for which the methods of SourceType answer as for plain text.
//
// This file checks the source types within one expression. exprCheck.typeOf walks the syntax tree, derives the source type of each part,
// and refuses the operations that are not known to be safe for that type. It also collects the comparisons that are safe if each operand is
// replaced by its comparison key, such as the rank of an enum's label (sourcekeys.go). If there are any, withSourceType rewrites the
// expression and binds it again.
//
// Some names below are operations that the parser adds for PostgreSQL's dialect:
//
//	VALUE       an expression that must have a definite type
//	SHOWN       an item of a SELECT list that is sent to the client
//	FLINK       an expression in Flink's dialect, such as the value of a parameter
//	EXTREME     the argument of MIN or MAX
//	RANGE KEY   the ORDER BY expression of a RANGE frame
//	IN NOTHING  a comparison with an empty array
//	QUANTIFIED  a comparison with ANY or ALL elements of an array, other than = ANY and <> ALL
//	SUBSCRIPTS  the rows of generate_subscripts
//	BUILT IN    an operand of OPERATOR(pg_catalog.…)
//	OF CITEXT   the argument of a min or max with a schema

// withSourceType checks the expression e, which is bound as b, and gives b the source type of its value.
func (p *pass) withSourceType(b logical.Bound, e ast.Expr, s *scope) (logical.Bound, error) {
	p.noteTextSearch(e)
	p.noteUUIDs(e)
	if err := p.checkSourceCasts(e); err != nil || !p.typeCheck.active {
		return b, err
	}
	check := exprCheck{&p.typeCheck, p, s, map[ast.Expr]*contract.SourceType{}}
	own := check.typeOf(e)
	if len(check.byKeys) > 0 {
		x, err := expr.Bind(check.withKeys(e), p.scopeOf(s))
		if err != nil {
			return b, err
		}
		b = p.ofExpr(x, e, s)
	}
	if own.IsText() && !b.Field.Type.IsText() && b.Field.Type.Kind != types.Array {
		own = nil
	}
	// A cast between text and a source type computes nothing, but needs a column of its own, which has the other type.
	if own == nil && b.Field.Source.Restricts(p.dialect.postgres) && !b.Field.Source.Sorts() {
		b = p.ofExpr(unchanged("TEXT", b.X), e, s)
	} else if isCitext(own) && own != b.Field.Source && hasCastToCitext(e) {
		b = p.ofExpr(unchanged("CITEXT", b.X), e, s)
	}
	b.Field.Source = own
	return b, nil
}

// unchanged returns a call that has the value of x.
func unchanged(name string, x expr.Expr) expr.Expr {
	same := func(args []types.Value) (types.Value, error) { return args[0], nil }
	return expr.NewCall(name, "", []expr.Expr{x}, x.Type(), true, func(*expr.Env) expr.Scalar { return same })
}

// exprCheck checks the expressions of a scope, in either dialect. It refuses whatever it does not know.
type exprCheck struct {
	*typeCheck
	pass  *pass
	scope *scope
	// byKeys has the comparisons whose operands must be replaced by their keys, with the type of those. It also has the casts of an inet
	// to text and of text to an enum, and the pattern matches of a citext.
	byKeys map[ast.Expr]*contract.SourceType
}

// typeOf checks an expression, which may be nil, and returns the source type of its value.
func (c exprCheck) typeOf(e ast.Expr) *contract.SourceType {
	if e == nil {
		return nil
	}
	_, computed, known := c.scope.knows(e)
	if known && computed.Source != nil && computed.Source.Class == contract.UUIDClass && endsInCast(e) {
		return nil // a group or an aggregate has used the column itself for its cast to text
	} else if known {
		return computed.Source
	}
	switch e := e.(type) {
	case *ast.Ref:
		f, _, _ := c.scope.lookup(e.Name) // binding has found it
		return f.field.Source
	case *ast.Binary:
		return c.call(e, e.Op, e.L, e.R)
	case *ast.Between:
		return c.call(e, "BETWEEN", e.X, e.Low, e.High)
	case *ast.In:
		return c.call(e, "IN", append([]ast.Expr{e.X}, e.List...)...)
	case *ast.Index:
		return c.call(e, "SUBSCRIPT", operandsOf(e)...)
	case *ast.Is:
		return c.call(e, "IS", e.X)
	case *ast.Cast:
		return c.cast(e, e.X, e.To)
	case *ast.Call:
		if isMapped(e) { // its argument has been replaced by a comparison key, which is an ordinary value
			c.typeOf(e.Args[0])
			return nil
		}
		return c.call(e, e.Name.Last(), operandsOf(e)...)
	case *ast.Operation:
		return c.operation(e)
	case *ast.Case:
		args := []ast.Expr{e.Operand}
		for _, w := range e.Whens {
			args = append(args, w.Cond, w.Then)
		}
		return c.caseOf(e, append(args, e.Else))
	}
	return c.call(e, "this expression", operandsOf(e)...)
}

// operation is typeOf for a node of PostgreSQL's dialect.
func (c exprCheck) operation(o *ast.Operation) (t *contract.SourceType) {
	switch {
	case sourceCastTo(o) != "":
		c.cast(o, o.Args[0], o.To)
		if c.pass.knowsSourceTypes() {
			t = c.castType(sourceCastTo(o))
		}
		c.checkLabels(t, o.Args[0])
		if t != nil && t.Labels != nil && !isConstant(o.Args[0]) && !comparesAlike(t, c.typeOf(o.Args[0])) {
			c.byKeys[o] = t
		}
	case o.Name == "CAST":
		t = c.cast(o, o.Args[0], o.To)
	case o.Name == "OF CITEXT":
		t = c.ofCitext(o)
	case o.Name == "BUILT IN":
		t = c.typeOf(o.Args[0])
		if isCitext(t) {
			return nil
		}
	case postgres.IsRange(o.Name):
		c.call(o, o.Name, o.Args...)
		t = constructedRange(o.Name)
	case c.readsRange(o):
	case o.Name == "SLICE":
		c.call(o, "this bound", o.Args[1:]...)
		t = c.typeOf(o.Args[0])
	case isPatternMatch(o):
		c.match(o)
	default:
		t = c.call(o, o.Name, o.Args...)
	}
	if t.IsText() && c.pass.forClient && computesUUID(o) {
		return computedUUID
	}
	return t
}

func operandsOf(e ast.Expr) (operands []ast.Expr) {
	syntax.Walk(e, func(n ast.Node) bool {
		x, isExpr := n.(ast.Expr)
		if isExpr && x != e {
			operands = append(operands, x)
			return false
		}
		return true
	})
	return operands
}

// cast checks the cast e of x, and returns the source type of its result. It refuses a cast that would read another value from the text
// than the source does: any cast of a padded char(n), a cast of a bit string to anything but text, and one of a range of instants, whose
// text is in UTC, in another time zone.
func (c exprCheck) cast(e, x ast.Expr, to types.Type) *contract.SourceType {
	t := c.typeOf(x)
	c.require(t == nil || t.Class != contract.PaddedClass && (to.IsText() || t.Name != "bit" && t.Name != "varbit"), t, e, "this cast")
	if zone := c.pass.Settings.Zone; t != nil && strings.HasPrefix(t.Name, "tstz") && zone != nil && zone.String() != "UTC" {
		c.require(false, t, e, castOutsideUTC)
	}
	if t.IsText() || t.Class == contract.UUIDClass && cmp.Or(to.Elem, &to).Interval == ast.UUID {
		return t
	}
	if t.Name == "inet" && to.IsText() && t.Restricts(c.dialect.postgres) && c.areStrings([]ast.Expr{x}) {
		c.byKeys[e] = t
	}
	return nil
}

// inetText is PostgreSQL's cast of an inet to text. Unlike the value's usual form, it has the mask of a single address too.
var inetText = mapping{"INET_TEXT", "", func(text string) (string, error) {
	switch {
	case strings.Contains(text, "/"):
		return text, nil
	case strings.Contains(text, ":"):
		return text + "/128", nil
	}
	return text + "/32", nil
}}

// passesValues are the operations whose result is one of their arguments, or its elements.
var passesValues = []string{
	"VALUE", "SHOWN", "EXTREME", "ELEMENT", "ELEMENTS", "UNNESTED", "ARRAY", "SUBSCRIPT", "RANGE KEY", "COALESCE", "IFNULL", "IF",
}

// readsJSON matches the operators and functions that parse their argument, in upper case.
var readsJSON = regexp.MustCompile(`^(->|#>|@>|<@|\?|JSONB?_(VALUE|QUERY|EXISTS|TYPEOF|ARRAY_LENGTH|ARRAY_ELEMENTS|EXTRACT_PATH))`)

// call checks an operator or a function with its arguments, and returns the source type of its result.
func (c exprCheck) call(e ast.Expr, name string, args ...ast.Expr) (result *contract.SourceType) {
	upper := strings.ToUpper(name)
	switch upper {
	case "SUBPATH", "NLEVEL":
		return c.ltreeCall(e, name, args)
	case "QUANTIFIED":
		for _, a := range args {
			t := c.typeOf(a)
			c.require(t.IsText(), t, e, "this comparison with an array")
			c.noteOrder(t)
		}
		return nil
	case "ARRAY_SORT", "ARRAY_MIN", "ARRAY_MAX":
		t := c.selection(e, name, args)
		c.require(t.Sorts(), t, e, name)
		c.noteOrder(t)
		return t
	case "MODE", "PERCENTILE_DISC", "ARRAY_REMOVE":
		return c.selection(e, name, args)
	case "SUBSCRIPTS":
		return c.call(e, "IS", args...)
	case "TO_TSVECTOR":
		c.call(e, "this text", args...)
		return tsvectorType
	case "->", "?":
		if isHstoreColumn(args[0], c.scope) {
			return c.call(e, "this key", args[1])
		}
	case "CASE OF":
		return c.caseOf(e, args)
	case "CASE":
		return c.caseOf(e, append([]ast.Expr{nil}, args...))
	case "=", "<>", "IN", "ANY", "IS DISTINCT FROM", "IS NOT DISTINCT FROM":
		c.compare(e, name, args, false)
		return nil
	case "NULLIF":
		return c.compare(e, name, args, false)
	case "<", "<=", ">", ">=", "BETWEEN", "GREATEST", "LEAST":
		t := c.compare(e, name, args, true)
		c.require(t.Sorts() || c.byKeys[e] != nil, t, e, name)
		if t != nil && t.Locale != "" && c.areStrings(args) {
			c.noteOrder(t)
		}
		if upper == "GREATEST" || upper == "LEAST" {
			return t
		}
		return nil
	}
	mixed := false // with text that is no constant
	for i, a := range args {
		t := c.typeOf(a)
		switch {
		case upper == "IS", upper == "IN NOTHING", upper == "IF" && i == 0, t == nil && isConstant(a):
		case t.IsText():
			result, mixed = cmp.Or(result, t), true
		case slices.Contains(passesValues, upper) && len(args) == 1:
			result = t
		case slices.Contains(passesValues, upper):
			result = eitherType(cmp.Or(result, t), t)
		case readsAsShown(e, upper, t):
		case t.Class == contract.PaddedClass:
			c.require(upper == "RTRIM" && len(args) == 1, t, e, name)
		default:
			c.require(isLabel(t) || t.Class == contract.JSONClass && readsJSON.MatchString(upper), t, e, name)
			if isLabel(t) && c.mayContain(e) {
				result = eitherType(cmp.Or(result, t), eitherType(t, nil))
			}
		}
	}
	if mixed {
		result = eitherType(result, nil)
	}
	if result == computedUUID && slices.ContainsFunc(args, isNoUUID) {
		return nil
	}
	if result != nil && result.Class == contract.UUIDClass {
		c.checkConstants(e, name, result, args)
	}
	c.checkLabels(result, args...)
	return result
}

// mayContain reports whether the value of e may have an operand as it is: e builds an array, a map or a row, or selects a field.
func (c exprCheck) mayContain(e ast.Expr) bool {
	x, err := expr.Bind(e, c.pass.scopeOf(c.scope))
	if err != nil {
		return false
	}
	_, isField := e.(*ast.Field)
	return isField || slices.Contains([]types.Kind{types.Array, types.Map, types.Row}, x.Type().Kind)
}

// selection checks a function whose result consists of elements of its first argument, which is an array.
func (c exprCheck) selection(e ast.Expr, name string, args []ast.Expr) (result *contract.SourceType) {
	for i, a := range args {
		t := c.typeOf(a)
		c.require(isLabel(t), t, e, name)
		if i == 0 {
			result = derived(t)
		}
	}
	c.checkConstants(e, name, result, args)
	return result
}

// ltreeCall checks a function whose first argument is a path of the extension ltree.
func (c exprCheck) ltreeCall(e ast.Expr, name string, args []ast.Expr) (result *contract.SourceType) {
	for i, a := range args {
		t := c.typeOf(a)
		c.require(isLabel(t) || t.Name == "ltree", t, e, name)
		if i == 0 && name == "subpath" {
			result = t
		}
	}
	return result
}

// caseOf checks a CASE, and returns the source type of its result. args has the operand or nil, then each condition followed by its
// result, and last the result of ELSE.
func (c exprCheck) caseOf(e ast.Expr, args []ast.Expr) *contract.SourceType {
	var results []ast.Expr
	compared := []ast.Expr{args[0]}
	for i := 1; i < len(args); i++ {
		if i%2 == 1 && i < len(args)-1 {
			compared = append(compared, args[i])
		} else {
			results = append(results, args[i])
		}
	}
	c.compare(e, "CASE", compared, false)
	return derived(c.call(e, "COALESCE", results...))
}

// compare checks whether the first operand can be tested for equality with the others. It returns their common type. orders says that the
// operation also depends on their order.
func (c exprCheck) compare(e ast.Expr, operation string, operands []ast.Expr, orders bool) *contract.SourceType {
	all := make([]*contract.SourceType, len(operands))
	for i, operand := range operands {
		all[i] = c.typeOf(operand)
	}
	c.checkLabels(cmp.Or(all...), operands...)
	if c.comparesByKeys(e, operands, all, orders) {
		return c.byKeys[e]
	}
	first, common := all[0], all[0]
	for _, other := range all[1:] {
		c.checkEqual(first, other, e, operation)
		common = eitherType(common, other)
	}
	c.checkConstants(e, operation, common, operands)
	return common
}

// checkConstants refuses a string constant that may equal a value of type t without having the same text, such as a UUID in upper case.
func (c exprCheck) checkConstants(e ast.Expr, operation string, t *contract.SourceType, operands []ast.Expr) {
	for _, operand := range operands {
		text, isString := stringConstant(operand)
		c.require(!isString || t.Matches(text), t, e, operation+" with this constant")
	}
}

// endsInCast reports whether e is a cast to another type than uuid, or takes its value from a first argument that is one.
func endsInCast(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Cast:
		return true
	case *ast.Call:
		return len(e.Args) > 0 && endsInCast(e.Args[0])
	case *ast.Operation:
		return e.Name == "CAST" && !computesUUID(e) || e.Name != "CAST" && len(e.Args) == 1 && endsInCast(e.Args[0])
	}
	return false
}

// stringConstant finds a literal, also in the forms in which the values of parameters arrive.
func stringConstant(e ast.Expr) (text string, ok bool) {
	switch e := e.(type) {
	case *ast.Literal:
		return e.Text, e.Kind == ast.String
	case *ast.Cast:
		return stringConstant(e.X)
	case *ast.Operation:
		if e.Name == "FLINK" || e.Name == "VALUE" {
			return stringConstant(e.Args[0])
		}
	}
	return "", false
}

// isConstant reports whether an operand takes the type of the others: it is a string, NULL, a parameter, or a missing ELSE.
func isConstant(e ast.Expr) bool {
	switch e := e.(type) {
	case nil, *ast.Parameter:
		return true
	case *ast.Literal:
		return e.Kind == ast.String || e.Kind == ast.Null
	case *ast.Cast:
		return e.To.IsText() && isConstant(e.X)
	case *ast.Operation:
		return (e.Name == "FLINK" || e.Name == "VALUE") && isConstant(e.Args[0])
	}
	return false
}

// areStrings reports whether no operand has another type.
func (c exprCheck) areStrings(operands []ast.Expr) bool {
	return !slices.ContainsFunc(operands, func(e ast.Expr) bool {
		if isConstant(e) {
			return false
		}
		x, err := expr.Bind(e, c.pass.scopeOf(c.scope))
		return err != nil || !x.Type().IsText()
	})
}

package logical

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

// Bound is an expression over the columns of a node, with the column that it yields.
type Bound struct {
	X     expr.Expr
	Field Field
	// Column is the input column that x copies; -1 if x computes something.
	Column int
	Text   string
}

// identity is equal for two expressions over the same node only if they have the same values.
func (b Bound) identity() string {
	if b.Column >= 0 {
		return b.Text
	}
	return b.X.String()
}

// Plain refers to column i, which is f.
func Plain(i int, f Field) Bound {
	return Bound{Field: f, Column: i, Text: f.Name, X: &expr.Column{Index: i, Name: f.Name, T: f.Type}}
}

// NewBound describes an expression. fieldAt finds the input's columns by their position.
func NewBound(x expr.Expr, fieldAt func(column int) (Field, bool)) Bound {
	b := Bound{Field: Field{Name: "$f", Type: x.Type(), Lineage: originOf(x, fieldAt)}, Column: -1, Text: expr.Label(x), X: x}
	if c, ok := x.(*expr.Column); ok {
		f, _ := fieldAt(c.Index)
		b.Column, b.Text = c.Index, c.Name
		b.Field.Name, b.Field.Time, b.Field.FromProctime, b.Field.Source = c.Name, f.Time, f.FromProctime, f.Source
	}
	return b
}

// boundOver describes expressions over some fields.
func boundOver(fields []Field, all ...expr.Expr) []Bound {
	bounds := make([]Bound, len(all))
	for i, x := range all {
		bounds[i] = NewBound(x, func(column int) (Field, bool) {
			if column < len(fields) {
				return fields[column], true
			}
			return Field{}, false
		})
	}
	return bounds
}

// expressionsOf are those of bounds.
func expressionsOf(bounds []Bound) []expr.Expr {
	all := make([]expr.Expr, len(bounds))
	for i, b := range bounds {
		all[i] = b.X
	}
	return all
}

// ColumnsAt returns references to fields, of which the first is at a position.
func ColumnsAt(fields []Field, first int) []expr.Expr {
	all := make([]expr.Expr, len(fields))
	for i, f := range fields {
		all[i] = &expr.Column{Index: first + i, Name: f.Name, T: f.Type}
	}
	return all
}

// Column returns a reference to a column of n.
func (n *Node) Column(i int) expr.Expr {
	return &expr.Column{Index: i, Name: n.Columns[i].Name, T: n.Columns[i].Type}
}

// maxTerms is the size above which a condition is not moved. It keeps planning linear.
const maxTerms = 1000

// Unpushable says that a condition is not handed down: it is too large, may give another answer there, or calls a
// worker.
func Unpushable(c expr.Expr) bool {
	terms := 0
	return !expr.Walk(c, func(expr.Expr) bool { terms++; return terms <= maxTerms }) || !expr.IsDeterministic(c) ||
		expr.Remotes(c) != nil
}

// ReadsWatermark reports whether any of some expressions calls CURRENT_WATERMARK.
func ReadsWatermark(all []expr.Expr) (reads bool) {
	for _, x := range all {
		expr.Walk(x, func(x expr.Expr) bool {
			call, ok := x.(*expr.Call)
			reads = reads || ok && call.Name == "CURRENT_WATERMARK"
			return true
		})
	}
	return reads
}

// IsVolatile reports whether x is non-deterministic, or reads a marked column.
func IsVolatile(x expr.Expr, marks []bool) bool {
	return !expr.IsDeterministic(x) || marks != nil && slices.ContainsFunc(expr.Columns(x), func(c int) bool { return marks[c] })
}

// SameForm says whether equal values of two types lie in columns as the same.
func SameForm(x, y types.Type) bool {
	whole := func(k types.Kind) bool { return k >= types.TinyInt && k <= types.BigInt }
	text := func(k types.Kind) bool { return k == types.Char || k == types.Varchar }
	bytes := func(k types.Kind) bool { return k == types.Binary || k == types.Varbinary }
	switch {
	case whole(x.Kind) && whole(y.Kind), text(x.Kind) && text(y.Kind), bytes(x.Kind) && bytes(y.Kind):
		return true
	case x.Kind != y.Kind:
		return false
	case x.Kind == types.Decimal:
		return x.Scale == y.Scale && x.Physical() == y.Physical()
	case x.Kind == types.Timestamp || x.Kind == types.TimestampLtz:
		return rowdata.MillisUnit(x) == rowdata.MillisUnit(y)
	case x.Kind == types.Array || x.Kind == types.Map || x.Kind == types.Row || x.Kind == types.Multiset:
		return x.String() == y.String()
	}
	return true
}

// RequiredBy are columns that have a value wherever a condition is true.
func RequiredBy(x expr.Expr) []int {
	c, ok := x.(*expr.Call)
	switch {
	case ok && c.Name == "AND":
		return append(RequiredBy(c.Args[0]), RequiredBy(c.Args[1])...)
	case ok && c.Name == "OR":
		other := RequiredBy(c.Args[1])
		return slices.DeleteFunc(RequiredBy(c.Args[0]), func(k int) bool { return !slices.Contains(other, k) })
	case ok && (c.Name == "IS NOT NULL" || c.Name == "IS TRUE" || c.Name == "IS FALSE"):
		return nullWith(c.Args[0])
	}
	return nullWith(x)
}

// strictCalls give null if any argument is null.
var strictCalls = strings.Fields("= <> < <= > >= + - * / % || NOT IN LIKE CAST TRY_CAST FIELD UPPER LOWER ABS")

// nullWith are columns of which each makes an expression null.
func nullWith(x expr.Expr) (columns []int) {
	switch x := x.(type) {
	case *expr.Column:
		return []int{x.Index}
	case *expr.Call:
		for _, a := range x.Args {
			if slices.Contains(strictCalls, x.Name) {
				columns = append(columns, nullWith(a)...)
			}
		}
	}
	return columns
}

// LosslessColumn is the column that x is, possibly under lossless casts; -1 for any other expression.
func LosslessColumn(x expr.Expr) int {
	switch x := x.(type) {
	case *expr.Column:
		return x.Index
	case *expr.Call:
		if (x.Name == "CAST" || x.Name == "TRY_CAST") && lossless(x.Args[0].Type(), x.T) {
			return LosslessColumn(x.Args[0])
		}
	}
	return -1
}

// integerDigits is the most decimal digits of each integer type.
var integerDigits = map[types.Kind]int{types.TinyInt: 3, types.SmallInt: 5, types.Int: 10, types.BigInt: 19}

// maxScalarText is an upper bound for the length of a boolean, a decimal, a date or a timestamp as a string.
const maxScalarText = 64

// lossless reports whether a cast maps different values to different values.
func lossless(from, to types.Type) bool {
	switch {
	case to.Kind == types.Varchar && from.IsText(), to.Kind == types.Varbinary && from.IsBytes():
		return to.Length >= from.Length
	case to.Kind == types.Varchar && from.IsWhole():
		return to.Length > integerDigits[from.Kind]
	case to.Kind == types.Varchar:
		return to.Length >= maxScalarText && slices.Contains([]types.Kind{types.Boolean, types.Decimal, types.Date, types.Timestamp}, from.Kind)
	case from.IsWhole() && to.Kind == types.Decimal:
		return to.Precision-to.Scale >= integerDigits[from.Kind]
	case from.IsWhole():
		return to.IsWhole() && from.Kind <= to.Kind || to.Kind == types.Double && from.Kind < types.BigInt
	case from.Kind != to.Kind:
		return from.Kind == types.Float && to.Kind == types.Double || from.Kind == types.Date && to.Kind == types.Timestamp
	case from.Kind == types.Decimal:
		return to.Scale >= from.Scale && to.Precision-to.Scale >= from.Precision-from.Scale
	case from.IsTimestamp() || from.Kind == types.Time:
		return to.Precision >= from.Precision
	}
	return types.Same(from, to)
}

// totalCalls give a value or null for all arguments.
var totalCalls = append(strings.Fields(`= <> < <= > >= + - * || AND OR NOT IN CASE COALESCE NULLIF IFNULL LET TRY_CAST FIELD
	UPPER LOWER TRIM ABS SUBSTRING SUBSTR CHAR_LENGTH CONCAT YEAR QUARTER MONTH DAYOFMONTH`),
	"IS NULL", "IS NOT NULL", "IS TRUE", "IS NOT TRUE", "IS FALSE", "IS NOT FALSE", "IS DISTINCT FROM", "IS NOT DISTINCT FROM")

// Movable reports whether x may be evaluated for other rows than the query asks for, or several times: it cannot fail,
// is deterministic, and is not huge. A CAST of a string, for example, must stay downstream of the joins and filters
// that guard it.
func Movable(x expr.Expr) bool {
	terms := 0
	return expr.Walk(x, func(x expr.Expr) bool {
		c, isCall := x.(*expr.Call)
		terms++
		return terms <= maxTerms && (!isCall || !c.Volatile && cannotFail(c))
	})
}

// MayFail reports whether x has a call that is not known to succeed for all rows.
func MayFail(x expr.Expr) bool {
	return !expr.Walk(x, func(x expr.Expr) bool {
		c, isCall := x.(*expr.Call)
		return !isCall || cannotFail(c)
	})
}

// MayDivideByZero reports whether x has a division of PostgreSQL's dialect whose divisor may be zero.
func MayDivideByZero(x expr.Expr) bool { return postgres.MayDivideByZero(x) }

func cannotFail(c *expr.Call) bool {
	switch c.Name {
	case "CAST":
		from := c.Args[0].Type()
		return c.T.IsText() || from.IsExact() && c.T.IsNumber() || from.IsFloating() && c.T.IsFloating() || losslessCast(c)
	case "/", "%":
		divisor, ok := c.Args[1].(*expr.Literal)
		return ok && Numeric(divisor) != 0
	case "LIKE":
		return len(c.Args) == 2
	case "EXTRACT":
		unit, ok := c.Args[0].(*expr.Literal)
		return ok && (unit.Value == "YEAR" || unit.Value == "MONTH") && c.Args[1].Type().Kind == types.Date
	}
	return slices.Contains(totalCalls, c.Name) || len(c.Args) == 0 && strings.HasPrefix(c.Name, "IT") // the variable of a LET
}

// Numeric returns a constant as a number on the scale of Statistics, or 0 if it has none.
func Numeric(l *expr.Literal) float64 {
	switch v := l.Value.(type) {
	case int64:
		return float64(v)
	case float64:
		return v
	case types.Int128:
		return v.Float(l.T.Scale)
	}
	return 0
}

// losslessCast reports whether a call is a CAST that changes neither values nor their stored form.
func losslessCast(c *expr.Call) bool {
	if c.Name != "CAST" {
		return false
	}
	from := c.Args[0].Type()
	switch {
	case !SameForm(from, c.T):
		return false
	case from.IsWhole():
		return from.Kind <= c.T.Kind
	case from.IsText():
		return c.T.Kind == types.Varchar && from.Length <= c.T.Length
	}
	return (from.Kind == types.Decimal || from.IsTimestamp()) && from.Precision <= c.T.Precision
}

// uncast removes the lossless casts around x.
func uncast(x expr.Expr) expr.Expr {
	for {
		c, ok := x.(*expr.Call)
		if !ok || !losslessCast(c) {
			return x
		}
		x = c.Args[0]
	}
}

// Identical reports whether equal values of a type are indistinguishable, and equal as keys exactly if they are by =.
// That excludes floats (0.0 and -0.0, NaN) and nested types (nulls within).
func Identical(t types.Type) bool {
	return t.IsExact() || t.IsText() || t.IsTimestamp() || t.Kind == types.Date || t.Kind == types.Boolean
}

// Equality returns the operands of a condition that can serve as a join key.
func Equality(x expr.Expr) (l, r expr.Expr, nullSafe, ok bool) {
	c, isCall := x.(*expr.Call)
	if !isCall || c.Name != "=" && c.Name != "IS NOT DISTINCT FROM" || !Movable(x) {
		return nil, nil, false, false
	}
	l, r = uncast(c.Args[0]), uncast(c.Args[1])
	return l, r, c.Name != "=", Identical(l.Type()) && SameForm(l.Type(), r.Type())
}

// AllConjuncts splits conditions at their ANDs.
func AllConjuncts(conditions []expr.Expr) (all []expr.Expr) {
	for _, c := range conditions {
		all = append(all, expr.Conjuncts(c)...)
	}
	return all
}

// withoutRepeats drops the conditions that repeat an earlier one.
func withoutRepeats(conditions []expr.Expr) (rest []expr.Expr) {
	seen := map[string]bool{}
	for _, c := range conditions {
		if text := c.String(); !seen[text] || !expr.IsDeterministic(c) {
			seen[text], rest = true, append(rest, c)
		}
	}
	return rest
}

// Split returns the expressions that pass a test, and the others.
func Split(all []expr.Expr, test func(expr.Expr) bool) (yes, no []expr.Expr) {
	for _, x := range all {
		if test(x) {
			yes = append(yes, x)
		} else {
			no = append(no, x)
		}
	}
	return yes, no
}

// Substituted rewrites expressions over a projection into ones over its input.
func Substituted(all, projection []expr.Expr) []expr.Expr {
	out := make([]expr.Expr, len(all))
	for i, x := range all {
		out[i] = expr.Over(x, projection)
	}
	return out
}

// MovedAll makes expressions read other columns.
func MovedAll(all []expr.Expr, to func(column int) int) (out []expr.Expr) {
	for _, x := range all {
		out = append(out, expr.Move(x, to))
	}
	return out
}

// Shifted adds an offset to the columns that x reads.
func Shifted(x expr.Expr, by int) expr.Expr { return expr.Move(x, func(c int) int { return c + by }) }

// ColumnOf returns the column that x is, apart from lossless casts, or -1.
func ColumnOf(x expr.Expr) int {
	if c, ok := uncast(x).(*expr.Column); ok {
		return c.Index
	}
	return -1
}

package physical

import (
	"cmp"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// precedence ranks the infix operators.
var precedence = map[string]int{
	"OR": 1, "AND": 2,
	"=": 3, "<>": 3, "<": 3, "<=": 3, ">": 3, ">=": 3, "LIKE": 3, "IS DISTINCT FROM": 3, "IS NOT DISTINCT FROM": 3,
	"+": 4, "-": 4, "||": 4, "*": 5, "/": 5, "%": 5,
}

// conditionText formats an expression over some columns for traces. It resembles SQL, but is not meant to be parsed.
func conditionText(x expr.Expr, columns []logical.Field) string {
	switch x := x.(type) {
	case *expr.Column:
		if x.Index >= 0 && x.Index < len(columns) && !strings.Contains(columns[x.Index].Name, "$") { // the planner's own names have one
			return columns[x.Index].Name
		}
		return cmp.Or(x.Name, x.String())
	case *expr.Literal:
		if x.Value == nil {
			return "NULL"
		}
		text := types.Text(x.T, x.Value, time.UTC)
		if x.T.IsNumber() || x.T.Kind == types.Boolean {
			return text
		}
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	case *expr.Call:
		return callText(x, columns)
	}
	return x.String()
}

func callText(c *expr.Call, columns []logical.Field) string {
	rank, postfix := precedence[c.Name], strings.HasPrefix(c.Name, "IS ") && len(c.Args) == 1
	args := make([]string, len(c.Args))
	for i, arg := range c.Args {
		args[i] = conditionText(arg, columns)
		if inner, ok := arg.(*expr.Call); ok && precedence[inner.Name] > 0 && (postfix || precedence[inner.Name] <= rank) {
			args[i] = "(" + args[i] + ")"
		}
	}
	switch {
	case postfix:
		return args[0] + " " + c.Name
	case rank > 0 && len(args) == 2, c.Name == "AND", c.Name == "OR":
		return strings.Join(args, " "+c.Name+" ")
	case c.Name == "IN" && len(args) > 1:
		return args[0] + " IN (" + strings.Join(args[1:], ", ") + ")"
	case c.Name == "CAST" && len(args) == 1:
		return "CAST(" + args[0] + " AS " + c.T.Nullable().String() + ")"
	}
	return c.Name + "(" + strings.Join(args, ", ") + ")"
}

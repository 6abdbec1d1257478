package logical

import (
	"strings"

	"github.com/weirstream/weir/sql/expr"
)

// Origin says what a column is made of.
func (f Field) Origin() string {
	if f.Lineage != "" {
		return f.Lineage
	}
	return f.Name
}

// maxOrigin is the most bytes of an origin. Longer ones are digested: views over views would make them grow without end.
const maxOrigin = 120

// originOf says what an expression is made of.
func originOf(x expr.Expr, fieldAt func(column int) (Field, bool)) string {
	text := ""
	switch x := x.(type) {
	case *expr.Column:
		if f, ok := fieldAt(x.Index); ok {
			return f.Origin()
		}
		return x.Name
	case *expr.Call:
		args := make([]string, len(x.Args))
		for i, a := range x.Args {
			args[i] = originOf(a, fieldAt)
		}
		text = x.Name + "(" + strings.Join(args, ", ") + ")"
		if len(args) == 2 && strings.Trim(x.Name, "+-*/%=<>|") == "" {
			text = "(" + args[0] + " " + x.Name + " " + args[1] + ")"
		}
		text += x.Detail
	default:
		text, _, _ = strings.Cut(x.String(), ":"+x.Type().Nullable().String())
	}
	if len(text) > maxOrigin {
		text = text[:maxOrigin/2] + "…" + ShortHash(text)
	}
	return text
}

// Origins say what some columns are made of.
func Origins(n *Node, columns []int) string {
	all := make([]string, len(columns))
	for i, c := range columns {
		all[i] = n.Columns[c].Origin()
	}
	return strings.Join(all, ", ")
}

// KeyNames are the names of columns; of those without one, what they are made of.
func KeyNames(n *Node, columns []int) string {
	if len(columns) == 0 {
		return noKeysText
	}
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = n.Columns[c].Name
		if strings.HasPrefix(names[i], "$") {
			names[i] = n.Columns[c].Origin()
		}
	}
	return strings.Join(names, ", ")
}

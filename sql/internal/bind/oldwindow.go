package bind

import (
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// oldWindowKind says whether an expression of GROUP BY is a window in the form before table functions: TUMBLE(ts, INTERVAL '5' MINUTE).
func oldWindowKind(e ast.Expr) (logical.WindowKind, bool) {
	c, ok := e.(*ast.Call)
	if !ok {
		return 0, false
	}
	kind, ok := windowKinds[strings.ToUpper(c.Name.Last())]
	return kind, ok && kind != logical.Cumulate
}

// oldWindow puts the step of such a window in front of GROUP BY.
func (p *pass) oldWindow(s *ast.Select, r rel) (rel, error) {
	var call *ast.Call
	var kind logical.WindowKind
	for _, item := range s.GroupBy {
		if k, ok := oldWindowKind(item.X); ok && item.Kind == ast.Plain {
			if call != nil {
				return r, at(item, "GROUP BY has two windows: only one is allowed")
			}
			call, kind = item.X.(*ast.Call), k
		}
	}
	if call == nil {
		return r, nil
	}
	name := strings.ToUpper(call.Name.Last())
	want := 2
	if kind == logical.Hop {
		want = 3
	}
	if len(call.Args) < want || len(call.Args) > want+1 {
		return r, at(call, "%s takes a time column and %d intervals", name, want-1)
	}
	var column int
	var err error
	if ref, ok := call.Args[0].(*ast.Ref); ok {
		column, err = p.windowTime(r, &ast.Descriptor{At: ref.At, Columns: []ast.Name{ref.Name}}, name)
	} else if r.node, column, err = p.extend(r.node, r.scope, call.Args[0]); err == nil && !p.ordersTime(r.node.Columns[column]) {
		err = at(call, "%s takes a time attribute, such as the column of a WATERMARK, or PROCTIME()", name)
	}
	if err != nil {
		return r, err
	}
	spec := logical.WindowOp{Kind: kind}
	sizes := []ast.Expr{call.Args[1], nil, nil}
	if kind == logical.Hop {
		sizes = []ast.Expr{call.Args[2], call.Args[1], nil}
	}
	if len(call.Args) > want {
		if kind == logical.Session {
			p.IgnoreClause("the offset of SESSION", "a session begins with its first row")
		}
		sizes[2] = call.Args[want]
	}
	if err := p.windowSizes(&spec, sizes, r.scope); err != nil {
		return r, err
	}
	if kind == logical.Session { // the other keys have sessions of their own
		for _, item := range s.GroupBy {
			if _, window := oldWindowKind(item.X); window || item.Kind != ast.Plain {
				continue
			}
			if r.node, column, err = p.partitionBy(r, item.X, column, &spec); err != nil {
				return r, err
			}
		}
	}
	r.node = p.Window(r.node, spec, column)
	return r, nil
}

// windowCalls has TUMBLE_START(ts, …) and its like stand for the keys of the window, which GROUP BY must have with the same arguments.
func (p *pass) windowCalls(s *ast.Select, exprs []any, in, known *scope, n *logical.Node) (err error) {
	keys := map[string]bool{}
	for _, item := range s.GroupBy {
		if _, ok := oldWindowKind(item.X); ok {
			c := item.X.(*ast.Call)
			keys[strings.ToUpper(c.Name.Last())+in.digest(c.Args)] = true
		}
	}
	for _, e := range exprs {
		syntax.Walk(e, func(x ast.Node) bool {
			c, ok := x.(*ast.Call)
			if !ok || err != nil {
				return err == nil
			}
			window, part, _ := strings.Cut(strings.ToUpper(c.Name.Last()), "_")
			if _, ok := oldWindowKind(&ast.Call{Name: ast.Name{Parts: []string{window}}}); !ok || part == "" {
				return true
			}
			w := n.Windows
			if w == nil {
				w = &logical.Windows{Start: -1, End: -1, Time: -1}
			}
			column, ok := map[string]int{"START": w.Start, "END": w.End, "ROWTIME": w.Time, "PROCTIME": w.Time}[part]
			switch {
			case !ok:
			case column < 0 || !keys[window+in.digest(c.Args)]:
				err = at(c, "%s belongs to a %s with the same arguments in GROUP BY, and there is none", c.Name.Last(), window)
			default:
				known.learn(c, column, n.Columns[column])
			}
			return err == nil
		})
	}
	return err
}

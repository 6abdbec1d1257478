package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// looksAhead reports whether OVER may depend on later rows. On a stream, Flink's dialect refuses that. PostgreSQL's updates the results.
func (p *pass) looksAhead() bool { return p.Settings.Batch || p.dialect.postgres }

// postgresFrame sets the bounds of f. Those of a RANGE are measured on an integer key if the order is by time, because the operators
// would compare only milliseconds.
func (p *pass) postgresFrame(f *frame, written *ast.Frame, sc *scope) error {
	var key []ast.Expr
	if !f.rows && (written.Start.Offset != nil || written.End.Offset != nil) {
		if len(f.by) != 1 {
			return at(written, "RANGE with an offset needs exactly one ORDER BY column")
		}
		key, f.by = []ast.Expr{f.by[0].X}, slices.Clone(f.by)
		f.by[0].X = &ast.Operation{At: written.At, Name: "RANGE KEY", Args: key}
	}
	err := f.setSpan(written, func(e ast.Expr) (int64, error) {
		x, err := p.postgresExpr(&ast.Operation{At: written.At, Name: "FRAME OFFSET", Args: append([]ast.Expr{e}, key...)}, sc, p.scopeOf(sc))
		if err != nil {
			return 0, err
		}
		return x.(*expr.Literal).Value.(int64), nil
	})
	if s := f.span; s != nil && !p.Settings.Batch && f.rows && s.To == (logical.Edge{}) && s.From.Offset <= 0 {
		f.span, f.preceding = nil, -s.From.Offset // which needs no later rows
	}
	return err
}

// folded returns a constant integer of PostgreSQL's dialect as n or -n, and any other expression as it is.
func (p *pass) folded(e ast.Expr) ast.Expr {
	if !p.dialect.postgres {
		return e
	}
	b, _ := p.bind(e, &scope{}) // the caller refuses what is not constant
	l, ok := b.X.(*expr.Literal)
	if !ok || !l.T.IsWhole() || l.Value == nil {
		return e
	}
	n := int(l.Value.(int64))
	if n < 0 {
		return &ast.Unary{Op: "-", X: maker{}.number(-n)}
	}
	return maker{}.number(n)
}

// withFoldedArguments returns a copy of c whose arguments are folded.
func (p *pass) withFoldedArguments(c *ast.Call) *ast.Call {
	folded := *c
	folded.Args = nil
	for _, a := range c.Args {
		folded.Args = append(folded.Args, p.folded(a))
	}
	return &folded
}

// breakTies numbers the rows that tie in the order of f, if another of the frames counts rows in that order. Each frame has its own
// operator, to which updated rows come in another sequence. Without the number, lag and lead would disagree about a row's neighbors.
func (p *pass) breakTies(r rel, f *frame, all map[string]*frame) (rel, error) {
	if !p.dialect.postgres || p.Settings.Batch || !f.rows {
		return r, nil
	}
	order := func(f *frame) string { return r.scope.digest(f.partition) + r.scope.digest(f.by) }
	shared, updates := false, r.node.Updating || len(f.by) == 0
	for _, other := range all {
		shared = shared || other != f && other.rows && order(other) == order(f)
		updates = updates || other.reverse || other.span != nil
	}
	if !updates {
		first, err := p.bind(f.by[0].X, r.scope)
		if err != nil {
			return r, err
		}
		updates = f.by[0].Desc || first.Field.Time == logical.NoTime
	}
	if !shared || !updates {
		return r, nil
	}
	peers := &frame{partition: slices.Clone(f.partition), rows: true, preceding: -1}
	for _, o := range f.by {
		peers.partition = append(peers.partition, o.X)
	}
	f.tie = &ast.Call{Name: maker{}.name("ROW_NUMBER"), Over: &ast.Over{Window: "$ties", PartitionBy: peers.partition}}
	if _, _, known := r.scope.knows(f.tie); known {
		return r, nil
	}
	return p.over(r, peers, []*ast.Call{f.tie})
}

// streamOrder is the order in which a streaming operator passes the rows of f, which are sorted by by. LEAD is LAG in the opposite order.
func (f *frame) streamOrder(by []logical.Order, sc *scope) []logical.Order {
	by = slices.Clone(by)
	if f.tie != nil {
		column, _, _ := sc.knows(f.tie)
		by = append(by, logical.Order{Column: column})
	}
	if f.reverse {
		for i, o := range by {
			by[i].Desc, by[i].NullsLast = !o.Desc, !o.NullsLast
		}
	}
	return by
}

// keysOfWindow returns the expressions by which a window partitions and sorts.
func keysOfWindow(o *ast.Over) []ast.Expr {
	keys := slices.Clone(o.PartitionBy)
	for _, item := range o.OrderBy {
		keys = append(keys, item.X)
	}
	return keys
}

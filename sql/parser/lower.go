package parser

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// lowering rewrites a query in PostgreSQL's dialect in place, to nodes that the planner knows. It names the columns, writes out where nulls
// sort, and turns every construct whose meaning depends on the dialect into an ast.Operation, or refuses it.
type lowering struct {
	inlinedNodes int // of all calls of stored functions so far
	*dialect
	stored  bool // the query defines a view or a table, so its columns need distinct names
	repeats int  // how many calls around the current node repeat their arguments
	// dependent counts the expressions and lateral subqueries around the current node. shuffles is the call that random() may be.
	dependent int
	shuffles  *ast.Call
	with      []ast.CTE     // those in scope
	from      ast.TableExpr // of the current SELECT, lowered
}

func refuseInDialect(n ast.Node, what string) {
	panic(ast.Errorf(n, "%s is not supported in PostgreSQL's dialect", what))
}

// query lowers q. toClient says that its rows are the final result, and not the input of another query.
func (l *lowering) query(q *ast.Query, toClient bool) {
	q.Postgres, q.RepeatsNames, q.PaddedChars = true, !l.stored, l.paddedChars
	defer func(outer []ast.CTE) { l.with = outer }(l.with)
	for _, c := range q.With {
		l.query(c.Query, false)
		l.with = append(l.with, c)
	}
	if s, ok := q.Body.(*ast.Select); ok {
		l.selects(s, q.OrderBy, toClient)
	} else {
		l.order(q.OrderBy)
		l.body(q.Body)
	}
	if slices.Contains(l.withTies, q) {
		limitByRank(q)
	}
}

// limitByRank rewrites FETCH FIRST n ROWS WITH TIES to QUALIFY RANK() OVER (ORDER BY …) <= n.
func limitByRank(q *ast.Query) {
	s, ok := q.Body.(*ast.Select)
	if !ok || s.Distinct || s.Qualify != nil || q.OrderBy == nil || q.Offset != nil {
		refuseInDialect(q.Limit, "WITH TIES without ORDER BY, or with DISTINCT, OFFSET or a set operation,")
	}
	rank := callOf(s, "RANK")
	rank.Over = &ast.Over{At: s.At, OrderBy: slices.Clone(q.OrderBy)}
	for i, o := range q.OrderBy {
		rank.Over.OrderBy[i].X = position(s, o.X)
	}
	s.Qualify, q.Limit = &ast.Binary{At: s.At, Op: "<=", L: rank, R: q.Limit}, nil
}

func (l *lowering) body(b ast.Body) {
	switch b := b.(type) {
	case *ast.Query:
		l.query(b, false)
	case *ast.Select:
		l.selects(b, nil, false)
	case *ast.SetOp:
		l.body(b.L)
		l.body(b.R)
	case *ast.Values:
		for _, row := range b.Rows {
			for i, x := range row {
				row[i] = l.output(x)
			}
		}
	}
}

// order lowers ORDER BY, and writes out PostgreSQL's default, in which NULL is larger than any value.
func (l *lowering) order(items []ast.OrderItem) {
	for i := range items {
		o := &items[i]
		o.X = l.expr(o.X)
		if !o.NullsFirst && !o.NullsLast {
			o.NullsFirst, o.NullsLast = o.Desc, !o.Desc
		}
	}
}

// selects lowers a SELECT with the ORDER BY of its query. With toClient, it wraps computed columns in the operation
// SHOWN. That tells the binder that no operator reads the value, so a numeric can stay text and need not fit a DECIMAL.
func (l *lowering) selects(s *ast.Select, order []ast.OrderItem, toClient bool) {
	defer func(outer ast.TableExpr) { l.from = outer }(l.from)
	if slices.Contains(l.emptyLists, s) {
		refuseInDialect(s, "SELECT without columns, except in EXISTS,")
	}
	l.from = nil
	s.From = l.table(s.From)
	l.from = s.From
	for i := range order {
		if c, ok := order[i].X.(*ast.Call); ok && l.dependent == 0 {
			l.shuffles = c
		}
		l.order(order[i : i+1])
	}
	for i, item := range s.Items {
		if _, star := item.X.(*ast.Star); !star {
			name, _ := columnName(item.X)
			s.Items[i] = ast.SelectItem{X: l.output(item.X), Alias: cmp.Or(item.Alias, name)}
		}
	}
	s.Where, s.Having, s.Qualify = l.expr(s.Where), l.expr(s.Having), l.expr(s.Qualify)
	l.groups(s, s.GroupBy)
	for i := range s.Windows {
		l.window(&s.Windows[i].Over)
	}
	for i, o := range order {
		order[i].X = selected(s, o.X, func(x ast.Expr) bool { return !isColumnOrConstant(x) })
	}
	if on := l.distinctOn[s]; on != nil {
		l.firstOfEach(s, on, order)
	}
	byPosition := slices.ContainsFunc(order, func(o ast.OrderItem) bool { _, ok := o.X.(*ast.Literal); return ok })
	if !toClient || s.Distinct || byPosition && slices.ContainsFunc(s.Items, isStar) {
		return
	}
	for i, item := range s.Items {
		if _, ok := item.X.(*ast.Operation); ok {
			s.Items[i].X = operationOf(item.X, "SHOWN", item.X)
		}
	}
}

func isStar(item ast.SelectItem) bool { _, ok := item.X.(*ast.Star); return ok }

func isColumnOrConstant(x ast.Expr) bool {
	switch x.(type) {
	case *ast.Ref, *ast.Literal:
		return true
	}
	return false
}

// selected resolves x, a position or an alias as in ORDER BY 2, to its expression in the select list. It returns x
// itself if the list has no such item, or if wanted rejects the item.
func selected(s *ast.Select, x ast.Expr, wanted func(ast.Expr) bool) ast.Expr {
	var item ast.Expr
	switch x := x.(type) {
	case *ast.Literal:
		n, err := strconv.Atoi(x.Text)
		if err != nil || x.Kind != ast.Number || n < 1 {
			panic(ast.Errorf(x, "a constant here must be a position in the select list"))
		}
		if n <= len(s.Items) && !slices.ContainsFunc(s.Items[:n], isStar) {
			item = s.Items[n-1].X
		}
	case *ast.Ref:
		for _, it := range s.Items {
			if len(x.Name.Parts) > 1 || it.Alias != x.Name.Last() {
				continue
			}
			if item != nil && !syntax.Equal(item, it.X) {
				panic(ast.Errorf(x, "%s is ambiguous: several columns have that name", it.Alias))
			}
			item = it.X
		}
	}
	if item == nil || !wanted(item) {
		return x
	}
	return item
}

// position resolves x as selected does, but fails for a position that it cannot resolve. It serves the clauses in which
// the planner accepts no positions.
func position(s *ast.Select, x ast.Expr) ast.Expr {
	item := selected(s, x, func(ast.Expr) bool { return true })
	if _, constant := x.(*ast.Literal); constant && item == x {
		panic(ast.Errorf(x, "this position is not in the select list, or lies behind a *: name the column"))
	}
	return item
}

func (l *lowering) groups(s *ast.Select, items []ast.GroupItem) {
	key := func(x ast.Expr) ast.Expr {
		if _, constant := x.(*ast.Literal); !constant {
			return l.expr(x)
		}
		if item := selected(s, x, func(ast.Expr) bool { return true }); item != x {
			return item
		}
		return operationOf(x, "POSITION", x) // the planner knows the columns of *
	}
	for i, g := range items {
		if row, ok := g.X.(*ast.RowExpr); ok {
			g.Sets = [][]ast.Expr{row.Items}
		} else if g.X != nil {
			items[i].X = key(g.X)
		}
		for _, set := range g.Sets {
			for k, x := range set {
				set[k] = key(x)
			}
		}
		l.groups(s, g.Nested)
	}
}

// firstOfEach rewrites DISTINCT ON (keys) to QUALIFY ROW_NUMBER() OVER (PARTITION BY keys ORDER BY …) = 1.
func (l *lowering) firstOfEach(s *ast.Select, on []ast.Expr, order []ast.OrderItem) {
	over := &ast.Over{At: s.At, OrderBy: slices.Clone(order)}
	for _, x := range on {
		over.PartitionBy = append(over.PartitionBy, position(s, l.expr(x)))
	}
	for i, o := range order {
		over.OrderBy[i].X = position(s, o.X)
	}
	if s.Qualify != nil {
		refuseInDialect(s.Qualify, "QUALIFY with DISTINCT ON")
	}
	if len(order) == 0 {
		over.OrderBy = []ast.OrderItem{{X: over.PartitionBy[0]}}
	}
	number := callOf(s, "ROW_NUMBER")
	number.Over = over
	s.Qualify = &ast.Binary{At: s.At, Op: "=", L: number, R: &ast.Literal{At: s.At, Kind: ast.Number, Text: "1"}}
}

func (l *lowering) window(o *ast.Over) {
	l.all(o.PartitionBy)
	l.order(o.OrderBy)
	if f := o.Frame; f != nil {
		f.Start.Offset, f.End.Offset = l.expr(l.count(f.Start.Offset)), l.expr(l.count(f.End.Offset))
	}
}

func (l *lowering) table(t ast.TableExpr) ast.TableExpr {
	switch t := t.(type) {
	case *ast.Join:
		t.L, t.R, t.On = l.table(t.L), l.table(t.R), l.expr(t.On)
	case *ast.Derived:
		if t.Lateral {
			l.dependent++
			defer func() { l.dependent-- }()
		}
		l.query(t.Query, false)
	case *ast.ValuesTable:
		l.body(t.Values)
	case *ast.Unnest:
		l.all(t.Args)
		if t.Alias.Name == "" {
			t.Alias.Name = "unnest"
		}
		if t.Alias.Columns == nil {
			t.Alias.Columns = []string{t.Alias.Name}
		}
		if t.Ordinality && len(t.Alias.Columns) == 1 {
			t.Alias.Columns = append(t.Alias.Columns, "ordinality")
		}
	case *ast.TableFunc:
		if function, ok := arraysOfSets[t.Call.Name.Last()]; ok {
			name := cmp.Or(t.Alias.Name, t.Call.Name.Last())
			array := operationOf(t, function, l.all(t.Call.Args)...)
			return &ast.Unnest{At: t.At, Args: []ast.Expr{array}, Alias: ast.Alias{Name: name, Columns: append(t.Alias.Columns, name)[:1]}}
		}
		if !slices.Contains([]string{"tumble", "hop", "cumulate", "session"}, t.Call.Name.Last()) {
			refuseInDialect(t, "the table function "+t.Call.Name.Last())
		}
		syntax.Walk(t.Call, func(n ast.Node) bool { // Flink's windows keep their arguments
			q, ok := n.(*ast.Query)
			if ok {
				l.query(q, false)
			}
			return !ok
		})
	case *ast.MatchRecognize:
		refuseInDialect(t, "MATCH_RECOGNIZE")
	}
	return t
}

var typeNames = map[types.Kind]string{
	types.Boolean: "bool", types.SmallInt: "int2", types.Int: "int4", types.BigInt: "int8", types.Float: "float4", types.Double: "float8",
	types.Decimal: "numeric", types.Varchar: "text", types.Varbinary: "bytea", types.Date: "date", types.Time: "time",
	types.Timestamp: "timestamp", types.TimestampLtz: "timestamptz", types.IntervalSeconds: "interval",
}

var markedNames = map[string]string{types.PostgresJSON: "json", types.PostgresJSONB: "jsonb", types.PostgresChar: "bpchar"}

// columnName returns PostgreSQL's name for a column without an alias. firm says that an enclosing cast or CASE keeps
// that name: price::int is named price, but 1::int is named int4.
func columnName(x ast.Expr) (name string, firm bool) {
	switch x := x.(type) {
	case *ast.Ref:
		return x.Name.Last(), true
	case *ast.Call:
		return functionName(x), true
	case *ast.ArrayExpr:
		return "array", true
	case *ast.Index:
		return columnName(x.X)
	case *ast.AtTimeZone:
		return "timezone", true
	case *ast.Binary:
		if x.Op == "OVERLAPS" {
			return "overlaps", true
		}
	case *ast.Exists:
		return "exists", true
	case *ast.IntervalLiteral:
		return "interval", false
	case *ast.Subquery:
		return firstName(x.Query), true
	case *ast.Case:
		if name, firm := columnName(x.Else); firm {
			return name, true
		}
		return "case", false
	case *ast.Operation:
		if x.Name == "SLICE" {
			return columnName(x.Args[0])
		} else if x.Name != "CAST" {
			break
		}
		if name, firm := columnName(x.Args[0]); firm {
			return name, true
		} else if len(x.Args) > 1 { // see sourceCast
			return x.Args[1].(*ast.Literal).Text, false
		}
		to := cmp.Or(x.To.Elem, &x.To)
		if to.Kind == types.Varchar && to.Interval != "" {
			return cmp.Or(markedNames[to.Interval], to.Interval), false
		}
		return typeNames[to.Kind], false
	}
	return "?column?", false
}

func firstName(b ast.Body) string {
	switch b := b.(type) {
	case *ast.Query:
		return firstName(b.Body)
	case *ast.SetOp:
		return firstName(b.L)
	case *ast.Select:
		if isStar(b.Items[0]) {
			refuseInDialect(b, "SELECT * as a value")
		}
		name, _ := columnName(b.Items[0].X)
		return cmp.Or(b.Items[0].Alias, name)
	}
	return "column1"
}

func functionName(c *ast.Call) string {
	name := c.Name.Last()
	if name != "trim" {
		return name
	}
	if len(c.Args) > 0 {
		if side, ok := c.Args[0].(*ast.Symbol); ok {
			return map[string]string{"BOTH": "btrim", "LEADING": "ltrim", "TRAILING": "rtrim"}[side.Word]
		}
	}
	return "btrim"
}

func operationOf(at ast.Node, name string, args ...ast.Expr) *ast.Operation {
	return &ast.Operation{At: spanOf(at), Name: name, Args: args}
}

func callOf(at ast.Node, name string, args ...ast.Expr) *ast.Call {
	return &ast.Call{At: spanOf(at), Name: ast.Name{At: spanOf(at), Parts: []string{name}}, Args: args}
}

func likeOperation(x *ast.Like, op string) ast.Expr {
	if x.Not {
		op = "!" + op
	}
	if x.Escape != nil {
		return operationOf(x, op, x.X, x.Pattern, x.Escape)
	}
	return operationOf(x, op, x.X, x.Pattern)
}

func (l *lowering) all(list []ast.Expr) []ast.Expr {
	for i, x := range list {
		list[i] = l.expr(x)
	}
	return list
}

// output lowers an expression that becomes a column. A string has no length there.
func (l *lowering) output(x ast.Expr) ast.Expr {
	if c, ok := x.(*ast.Literal); ok && c.Kind == ast.String {
		return operationOf(x, "VALUE", x)
	}
	return l.expr(x)
}

// likeUUID casts x to uuid if it is compared with such a cast, and is no column.
func likeUUID(x, other ast.Expr) ast.Expr {
	if c, ok := other.(*ast.Operation); ok && c.To.Interval == ast.UUID {
		_, literal := x.(*ast.Literal)
		if o, ok := x.(*ast.Operation); literal || ok && o.Name == "FLINK" {
			return &ast.Operation{At: spanOf(x), Name: "CAST", Args: []ast.Expr{x}, To: c.To}
		}
	}
	return x
}

// compared lowers an operand of a comparison. Unlike expr, it leaves $1::int in the form that look-ups by key
// recognize. The parameter gets that type, so no value is cast.
func (l *lowering) compared(x ast.Expr) ast.Expr {
	c, ok := x.(*ast.Operation)
	if !ok || c.Name != "CAST" || !c.To.IsWhole() && c.To.Kind != types.Date && c.To.Length != types.MaxLength {
		return l.expr(x)
	}
	if s, ok := c.Args[0].(*ast.Literal); ok && s.Kind == ast.String && c.To.Interval == ast.UUID && pgtext.UUID(s.Text) != "" {
		return &ast.Literal{At: c.At, Kind: ast.String, Text: pgtext.UUID(s.Text)}
	}
	p, ok := c.Args[0].(*ast.Parameter)
	if !ok || c.To.Mark() != "" || c.To.Interval == ast.UUID || len(c.Args) > 1 {
		return l.expr(x)
	}
	l.slotOf(p).Type = types.Of(c.To.Kind)
	return &ast.Cast{At: c.At, X: p, To: types.Of(c.To.Kind)}
}

func (l *lowering) slotOf(p *ast.Parameter) *Slot {
	slots := l.template.Slots
	i, _ := slices.BinarySearchFunc(slots, p.End, func(s Slot, end ast.Pos) int { return int(s.End - end) }) // it is there
	return &slots[i]
}

// count replaces a parameter by 1 where the planner needs a constant integer. The statement that runs has the parameter's value.
func (l *lowering) count(x ast.Expr) ast.Expr {
	operand := x
	if c, ok := x.(*ast.Operation); ok && c.Name == "CAST" && c.To.IsWhole() {
		operand = c.Args[0]
	}
	p, ok := operand.(*ast.Parameter)
	if !ok {
		return x
	}
	l.slotOf(p).Type = types.Of(types.Int)
	return &ast.Literal{At: p.At, Kind: ast.Number, Text: "1"}
}

func (l *lowering) expr(x ast.Expr) ast.Expr {
	l.dependent++
	defer func() { l.dependent-- }()
	if condition := l.rowCondition(x); condition != nil {
		return condition
	}
	switch x := x.(type) {
	case nil, *ast.Ref, *ast.Parameter:
	case *ast.Literal:
		if x.Kind == ast.Float {
			return operationOf(x, "NUMERIC", &ast.Literal{At: x.At, Kind: ast.String, Text: x.Text})
		} else if x.Kind > ast.String {
			refuseInDialect(x, "this constant")
		}
	case *ast.IntervalLiteral:
		if _, err := strconv.Atoi(x.Text); err != nil || x.To != "" || x.Precision > 0 {
			refuseInDialect(x, "an interval with a range of units")
		}
		text := &ast.Literal{At: x.At, Kind: ast.String, Text: x.Text + " " + x.Unit}
		return &ast.Operation{At: x.At, Name: "CAST", Args: []ast.Expr{text}, To: types.Of(types.IntervalSeconds)}
	case *ast.Operation:
		x = arrayCast(x)
		if x.Name != "FLINK" {
			l.all(x.Args)
		}
		return x
	case *ast.Call:
		return l.call(x)
	case *ast.Subquery:
		l.query(x.Query, false)
		if o, ok := onlyExpression(x.Query).(*ast.Operation); ok && o.Name == "current_setting" { // a constant needs no join
			return o
		}
	case *ast.Exists:
		l.emptyLists = slices.DeleteFunc(l.emptyLists, func(s *ast.Select) bool { return x.Query.Body == ast.Body(s) })
		l.query(x.Query, false)
	case *ast.Quantified:
		x.X = l.expr(x.X)
		l.query(x.Query, false)
	case *ast.In:
		if row, ok := x.X.(*ast.RowExpr); ok && x.Query != nil {
			l.all(row.Items)
		} else {
			x.X = l.expr(x.X)
		}
		for i, item := range x.List {
			x.List[i] = l.compared(likeUUID(item, x.X))
		}
		if x.Query != nil {
			l.query(x.Query, false)
		}
	default:
		return l.operator(x)
	}
	return x
}

func (l *lowering) operator(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.Unary:
		if c, ok := x.X.(*ast.Literal); ok && x.Op == "-" && c.Kind == ast.Number {
			return operationOf(x, "VALUE", x) // -2147483648 is an integer
		}
		x.X = l.expr(x.X)
		if x.Op != "NOT" {
			return operationOf(x, x.Op, x.X)
		}
	case *ast.Binary:
		if x.Op == "OVERLAPS" {
			return l.expr(periodsOf(x))
		}
		if bind, _ := symbolBinding(x.Op); bind == bindCompare || strings.HasPrefix(x.Op, "IS ") {
			x.L, x.R = likeUUID(x.L, x.R), likeUUID(x.R, x.L)
		}
		x.L, x.R = l.expr(x.L), l.compared(x.R)
		if bind, _ := symbolBinding(x.Op); bind != bindCompare && x.Op != "AND" && x.Op != "OR" && !strings.HasPrefix(x.Op, "IS ") {
			return operationOf(x, x.Op, x.L, x.R)
		}
	case *ast.Is:
		x.X = l.expr(x.X)
		if strings.HasPrefix(x.What, "JSON") {
			refuseInDialect(x, "IS JSON")
		}
	case *ast.Between:
		x.X, x.Low, x.High = l.expr(x.X), l.expr(x.Low), l.expr(x.High)
	case *ast.Like:
		if x.Similar {
			return l.expr(similarTo(x))
		}
		return l.expr(likeOperation(x, "~~"))
	case *ast.AtTimeZone:
		if x.Zone == nil {
			refuseInDialect(x, "AT LOCAL")
		}
		return l.expr(operationOf(x, "timezone", x.Zone, x.X))
	case *ast.Case:
		c := operationOf(x, "CASE")
		if x.Operand != nil {
			c.Name, c.Args = "CASE OF", []ast.Expr{x.Operand}
		}
		for _, w := range x.Whens {
			c.Args = append(c.Args, w.Cond, w.Then)
		}
		c.Args = append(c.Args, cmp.Or[ast.Expr](x.Else, &ast.Literal{At: x.At}))
		return l.expr(c)
	case *ast.ArrayExpr:
		return l.expr(operationOf(x, "ARRAY", x.Items...))
	case *ast.Index:
		return l.expr(operationOf(x, "subscript", x.X, x.Index))
	case *ast.RowExpr:
		refuseInDialect(x, "a row as a value")
	default:
		refuseInDialect(x, "this expression")
	}
	return x
}

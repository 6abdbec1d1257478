package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// records has the columns of in as r takes them, and says what the event time of a row is.
func (p *pass) records(in *logical.Node, q ast.Node, r *contract.Records) (*logical.Node, *logical.RecordTime, error) {
	if in.Updating && !r.Changes {
		return nil, nil, at(q, "the query changes its rows, and an insert-only stream cannot retract them: %s. Use sql.QueryChanges, "+
			"or group by windows, whose results are final", in.RetractingNode())
	}
	sc := &scope{fields: in.Columns}
	var columns []logical.Bound
	var fields []logical.Field
	used := make([]bool, len(in.Columns))
	for k, c := range r.Columns {
		from := recordColumn(r, c.Name, in.Columns)
		if from < 0 {
			return nil, nil, at(q, "the query has no column %s, which is for %s: write … AS %[1]s, or leave the field out by the tag "+
				"json:\"-\". There are %[3]s", c.Name, r.Describe(k), logical.ColumnNames(in, logical.UpTo(len(in.Columns))))
		}
		used[from] = true
		b := logical.Plain(from, in.Columns[from])
		x, ok := expr.Assign(b.X, c.Type)
		if !ok {
			return nil, nil, at(q, "column %s is %v, and %s takes %v: write CAST(… AS %[4]v) AS %[1]s, or change the type in Go", in.Columns[from].Name,
				in.Columns[from].Type.Nullable(), r.Describe(k), c.Type.Nullable())
		}
		if x != b.X {
			b = p.ofExpr(x, numbered(ast.At{}, from), sc)
		}
		columns, fields = append(columns, b), append(fields, logical.Field{Name: c.Name, Type: c.Type.Nullable()})
	}
	if i := slices.Index(used, false); i >= 0 {
		return nil, nil, at(q, "the query has a column %s, and there is no field for it: add one with the tag json:\"%[1]s\", or leave the column out", in.Columns[i].Name)
	}
	from, size := timeColumn(in)
	if from < 0 {
		return p.Project(in, columns, fields), nil, nil
	}
	as := slices.IndexFunc(columns, func(b logical.Bound) bool { return b.Column == from })
	if as < 0 || size == 0 { // Released plans have no copy of a window's start, and a projection for it alone would change their fingerprint.
		as = len(columns)
		columns, fields = append(columns, logical.Plain(from, in.Columns[from])), append(fields, in.Columns[from])
	}
	time := &logical.RecordTime{Column: as, Type: in.Columns[from].Type, Offset: size}
	if in.Columns[from].Time != logical.Rowtime {
		time.WindowEnd, time.Zone = true, in.Windows.Zone
	}
	return p.Project(in, columns, fields), time, nil
}

// recordColumn is the column for a name, in any case of letters if need be. A single value takes what there is.
func recordColumn(r *contract.Records, name string, columns []logical.Field) int {
	if r.Single && len(columns) == 1 {
		return 0
	}
	if i := slices.IndexFunc(columns, func(f logical.Field) bool { return f.Name == name }); i >= 0 {
		return i
	}
	return slices.IndexFunc(columns, func(f logical.Field) bool { return strings.EqualFold(f.Name, name) })
}

// timeColumn returns the column that gives rows their event time; -1 for none. If that is the start of a window, size is the window's,
// in milliseconds.
func timeColumn(n *logical.Node) (from int, size int64) {
	from = slices.IndexFunc(n.Columns, func(f logical.Field) bool { return f.Time == logical.Rowtime })
	if from >= 0 {
		return from, 0
	}
	w := n.Windows
	switch {
	case w == nil || w.Proctime:
		return -1, 0
	case w.End >= 0:
		return w.End, 0
	}
	size = windowSize(n, map[*logical.Node]int64{})
	if size == 0 {
		return -1, 0
	}
	return w.Start, size
}

// windowSize returns the size that all windows of n have, in milliseconds; 0 if they differ. known holds earlier results.
func windowSize(n *logical.Node, known map[*logical.Node]int64) (size int64) {
	spec := logical.OpOf[logical.WindowOp](n)
	if panes := logical.OpOf[logical.PaneOp](n); panes != nil {
		spec = (*logical.WindowOp)(&panes.Window)
	}
	if spec != nil {
		if spec.Kind == logical.Tumble || spec.Kind == logical.Hop {
			return spec.Size
		}
		return 0
	}
	if size, ok := known[n]; ok {
		return size
	}
	var sizes []int64
	for _, in := range n.Inputs {
		if in.Windows != nil {
			sizes = append(sizes, windowSize(in, known))
		}
	}
	sizes = slices.Compact(sizes)
	if len(sizes) == 1 {
		size = sizes[0]
	}
	known[n] = size
	return size
}

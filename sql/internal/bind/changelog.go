package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// opNames are the codes of TO_CHANGELOG and FROM_CHANGELOG where op_mapping gives no others.
var opNames = logical.OpCodes{
	{Text: "INSERT", Op: operators.Insert}, {Text: "UPDATE_BEFORE", Op: operators.UpdateBefore},
	{Text: "UPDATE_AFTER", Op: operators.UpdateAfter}, {Text: "DELETE", Op: operators.Delete},
}

// changelog plans TO_CHANGELOG and FROM_CHANGELOG, which turn the ops of rows into a column and back.
func (p *pass) changelog(t *ast.TableFunc, name string) (rel, error) {
	args, err := placedArgs(t.Call, []string{"INPUT", "OP", "OP_MAPPING"})
	if err != nil {
		return rel{}, err
	}
	table, ok := args[0].(*ast.TableArg)
	if !ok || len(table.PartitionBy) > 0 {
		return rel{}, at(t.Call, "%s takes a table without PARTITION BY: %[1]s(input => TABLE t)", name)
	}
	op := "op"
	if d, ok := args[1].(*ast.Descriptor); ok && len(d.Columns) == 1 {
		op = d.Columns[0].Last()
	} else if args[1] != nil {
		return rel{}, at(args[1], "op names one column: op => DESCRIPTOR(kind)")
	}
	codes, err := opCodes(args[2], name == "TO_CHANGELOG")
	if err != nil {
		return rel{}, err
	}
	if name == "TO_CHANGELOG" {
		p.needHistory()
	}
	r, err := p.tableArg(table)
	if err != nil {
		return rel{}, err
	}
	columns := logical.WithoutTimeAttributes(r.scope.leaves[0].columns)
	in := p.Pick(r.node, logical.UpTo(len(columns)))
	n := &logical.Node{Kind: logical.KindChangelogFunction, Text: name, Inputs: []*logical.Node{in}}
	switch k := slices.IndexFunc(columns, func(f logical.Field) bool { return f.Name == op && f.Type.IsText() }); {
	case name == "TO_CHANGELOG":
		n.Columns = logical.UniqueNames(slices.Insert(columns, 0, logical.Field{Name: op, Type: types.Of(types.Varchar)}))
		n.Op = &logical.ChangelogOp{Column: -1, Codes: codes}
	case k < 0:
		return rel{}, at(t.Call, "the table has no column %s of the type STRING: name the one with the op codes by op => DESCRIPTOR(…)", op)
	case in.Updating:
		return rel{}, at(table, "FROM_CHANGELOG takes inserts only, and this table changes its rows: %s", in.RetractingNode())
	default:
		n.Columns, n.Updating = slices.Delete(columns, k, k+1), true
		n.Op = &logical.ChangelogOp{Column: k, Codes: codes}
	}
	return p.under(&result{node: p.Materialize(n), fields: len(n.Columns)}, t.Alias, t)
}

// opCodes reads op_mapping. Its keys are lists with commas: of ops if opsFirst is set, else of codes.
func opCodes(mapping ast.Expr, opsFirst bool) (codes logical.OpCodes, err error) {
	if mapping == nil {
		return opNames, nil
	}
	x, err := expr.Bind(mapping, &expr.Scope{})
	if err != nil {
		return nil, err
	}
	m, ok := x.(*expr.Literal)
	if !ok || m.Value == nil || m.T.Kind != types.Map {
		return nil, at(mapping, "op_mapping must be a constant MAP of strings")
	}
	for _, e := range m.Value.([]types.Entry) {
		keys, _ := e.Key.(string)
		value, _ := e.Value.(string)
		for key := range strings.SplitSeq(keys, ",") {
			code, op := strings.TrimSpace(key), strings.TrimSpace(value)
			if opsFirst {
				code, op = op, code
			}
			k := slices.IndexFunc(opNames, func(c logical.OpCode) bool { return c.Text == op })
			if k < 0 {
				return nil, at(mapping, "'%s' is not a change operation: use INSERT, UPDATE_BEFORE, UPDATE_AFTER or DELETE", op)
			}
			codes = append(codes, logical.OpCode{Text: code, Op: opNames[k].Op})
		}
	}
	return codes, nil
}

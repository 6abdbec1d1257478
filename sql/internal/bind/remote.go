package bind

import (
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// isTableFunction is also true for a function that cannot be loaded: binding the call reports that.
func (p *pass) isTableFunction(c *ast.Call) bool {
	f, err := p.Function(c.Name.Last())
	return err != nil || f.Table || expr.IsTable(c.Name.Last())
}

func (p *pass) isRemoteAggregate(c *ast.Call) bool {
	f, _ := p.Function(c.Name.Last()) // binding the call reports the error
	return f.Aggregate != nil
}

// remoteAggregate binds an aggregate that runs in a worker, and returns its arguments as it takes them.
func (p *pass) remoteAggregate(c *ast.Call, s *scope, call *aggregate.Call) ([]logical.Bound, error) {
	f, _ := p.Function(c.Name.Last()) // it was found
	for _, a := range c.Args {
		if _, named := a.(*ast.NamedArg); named {
			return nil, at(a, "%s takes no named arguments: pass them in order", c.Name.Last())
		}
	}
	return p.fitted(c, s, func(args []expr.Expr) (_ []types.Field, err error) {
		if call.Remote, err = f.Aggregate(args); err != nil {
			return nil, err
		}
		call.Name = strings.ToLower(call.Name)
		return call.Remote.Params, nil
	})
}

// process plans a function of a whole table. ok is false for other functions.
func (p *pass) process(t *ast.TableFunc) (_ rel, ok bool, err error) {
	c, name := t.Call, strings.ToLower(t.Call.Name.Last())
	f, _ := p.Function(name) // isTableFunction has taken the error
	if f.Process == nil {
		return rel{}, false, nil
	}
	var table *ast.TableArg
	if len(c.Args) == 1 {
		table, _ = c.Args[0].(*ast.TableArg)
	}
	if table == nil {
		return rel{}, true, at(c, "%s takes one table: %[1]s(TABLE t PARTITION BY k)", name)
	}
	in, err := p.tableArg(table)
	if err != nil {
		return rel{}, true, err
	}
	in.node = p.Pick(in.node, in.scope.all())
	var keys []int
	for _, e := range table.PartitionBy {
		var k int
		if in.node, k, err = p.extend(in.node, in.scope, e); err != nil {
			return rel{}, true, err
		}
		keys = append(keys, k)
	}
	input := contract.ProcessInput{Keys: keys}
	for i, c := range in.node.Columns {
		input.Columns = append(input.Columns, types.Field{Name: c.Name, Type: c.Type})
		if c.Time == logical.Rowtime {
			input.Rowtimes = append(input.Rowtimes, i)
		}
	}
	bound, err := f.Process(input)
	if err != nil {
		return rel{}, true, at(c, "%s", err)
	}
	if in.node.Updating && !bound.Changes {
		return rel{}, true, at(c, "the table is updating, and an insert-only stream cannot retract its rows: %s. Use "+
			"to_changelog_stream, or group by windows", in.node.RetractingNode())
	}
	r, err := p.under(&result{node: logical.ProcessNode(name, in.node, keys, bound), fields: len(bound.Columns)}, t.Alias, t)
	return r, true, err
}

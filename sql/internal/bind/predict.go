package bind

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

const predictUsage = "ML_PREDICT takes a table, a model and the table's columns for the model's input: " +
	"ML_PREDICT(TABLE t, MODEL m, DESCRIPTOR(a, b))"

// predict plans ML_PREDICT, which appends the output of a model to each row.
func (p *pass) predict(t *ast.TableFunc) (rel, error) {
	args, err := placedArgs(t.Call, []string{"INPUT", "MODEL", "ARGS", "CONFIG"})
	if err != nil {
		return rel{}, err
	}
	table, _ := args[0].(*ast.TableArg)
	named, _ := args[1].(*ast.ModelArg)
	columns, _ := args[2].(*ast.Descriptor)
	if table == nil || named == nil || columns == nil || len(table.PartitionBy)+len(table.OrderBy) > 0 {
		return rel{}, at(t.Call, predictUsage)
	}
	config, err := predictConfig(args[3])
	if err != nil {
		return rel{}, err
	}
	models, ok := p.catalog.(contract.Models)
	if !ok {
		return rel{}, at(named, "models cannot be used here")
	}
	m, err := models.Model(named.Model)
	if err != nil {
		return rel{}, at(named, "%s", err)
	}
	r, err := p.tableArg(table)
	if err != nil {
		return rel{}, err
	}
	if r.node.Updating {
		return rel{}, at(table, "ML_PREDICT takes inserts only, and this table changes its rows: %s", r.node.RetractingNode())
	}
	fields := slices.Clone(r.scope.leaves[0].columns)
	in, places, err := p.modelInputs(r, m, columns)
	if err != nil {
		return rel{}, err
	}
	name := strings.Join(m.Path, ".")
	for _, f := range m.Outputs {
		fields = append(fields, logical.Field{Name: f.Name, Type: f.Type})
	}
	n := &logical.Node{Kind: logical.KindPredict, Text: name, Inputs: []*logical.Node{in}, Columns: logical.UniqueNames(fields),
		Windows: in.Windows}
	if m.Remote == nil {
		n.Op, err = &logical.PredictOp{Model: m, Args: places}, checkLocalConfig(config)
	} else {
		n, err = p.remotePredict(n, m, places, config)
	}
	if err != nil {
		return rel{}, at(t.Call, "%s", err)
	}
	return p.under(&result{node: n, fields: len(n.Columns)}, t.Alias, t)
}

// remotePredict makes n a lookup of the model's outputs by its inputs, and returns a node with the columns that n had.
func (p *pass) remotePredict(n *logical.Node, m *contract.Model, places []int, config map[string]string) (*logical.Node, error) {
	remote, err := m.Remote(config)
	if err != nil {
		return nil, err
	}
	in, fields, op := n.Inputs[0], n.Columns, &logical.LookupJoinOp{Table: remote}
	kept := len(fields) - len(m.Outputs)
	op.Types, op.Keys, op.Found = in.Types(), places, logical.TypesOf(fields[kept:])
	n.Op, n.Columns = op, slices.Concat(fields[:kept], in.Columns[kept:], fields[kept:])
	n.Queue()
	if kept == len(in.Columns) {
		return n, nil
	}
	var shown []logical.Bound
	for i, f := range n.Columns {
		if i < kept || i >= len(in.Columns) { // between them are the converted inputs
			shown = append(shown, logical.Plain(i, f))
		}
	}
	return p.Project(n, shown, fields), nil
}

// modelInputs returns a node that also has the described columns in the types that the model takes, and their places.
func (p *pass) modelInputs(r rel, m *contract.Model, d *ast.Descriptor) (in *logical.Node, places []int, err error) {
	if len(d.Columns) != len(m.Inputs) {
		return nil, nil, at(d, "DESCRIPTOR names %d columns, and the INPUT of the model has %d", len(d.Columns), len(m.Inputs))
	}
	r.scope.fields = r.node.Columns
	var converted []logical.Bound
	for i, name := range d.Columns {
		ref := &ast.Ref{At: name.At, Name: name}
		b, err := p.bind(ref, r.scope)
		if err != nil {
			return nil, nil, err
		}
		x, ok := expr.Assign(b.X, m.Inputs[i].Type.Nullable())
		if ok {
			x, ok = expr.Assign(x, m.Takes[i])
		}
		if !ok {
			return nil, nil, at(name, "%s is %v, and the model's input %s is %v: CAST it in a subquery", name.Last(), b.X.Type(),
				m.Inputs[i].Name, m.Inputs[i].Type)
		}
		b = p.ofExpr(x, ref, r.scope)
		if b.Column < 0 {
			converted = append(converted, b)
			b.Column = len(r.node.Columns) + len(converted) - 1
		}
		places = append(places, b.Column)
	}
	return p.Append(r.node, converted...), places, nil
}

// predictConfig returns the entries of CONFIG, which may be nil. Results are always ordered, which satisfies either
// output-mode, so that entry is left out.
func predictConfig(config ast.Expr) (map[string]string, error) {
	if config == nil {
		return nil, nil
	}
	x, err := expr.Bind(config, &expr.Scope{})
	if err != nil {
		return nil, err
	}
	m, ok := x.(*expr.Literal)
	if !ok || m.Value == nil || m.T.Kind != types.Map || !m.T.Key.IsText() || !m.T.Elem.IsText() {
		return nil, at(config, "CONFIG must be a constant MAP of strings")
	}
	entries := map[string]string{}
	for _, e := range m.Value.([]types.Entry) {
		key, _ := e.Key.(string)
		value, _ := e.Value.(string)
		key, value = strings.TrimSpace(key), strings.ToLower(strings.TrimSpace(value))
		if key != "output-mode" || value != "ordered" && value != "allow_unordered" {
			entries[key] = value
		}
	}
	return entries, nil
}

// checkLocalConfig accepts the entries that ask for what a model in the job's own process does.
func checkLocalConfig(config map[string]string) error {
	for _, key := range slices.Sorted(maps.Keys(config)) {
		if key != "async" || config[key] != "false" {
			return fmt.Errorf("CONFIG '%s' = '%s' is not supported: this model runs within the job, synchronously and in the order of the "+
				"rows; remove it", key, config[key])
		}
	}
	return nil
}

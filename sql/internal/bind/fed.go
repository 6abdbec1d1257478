package bind

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// fed plans the reading of a table whose rows come from other steps of the job. What a source does in one operator
// takes several here: computed columns, watermarks, and the normalization of upserts.
func (p *pass) fed(t *contract.Relation, ref *ast.TableRef, from *contract.Scan) (*logical.Node, error) {
	name := strings.Join(t.Path, ".")
	shown, read := p.needs.columns(t.Table)
	scan := &logical.Node{Kind: logical.KindStreamScan, Text: name, Updating: from.Changelog != contract.Appends}
	var columns []contract.Column
	for _, def := range read {
		c, known := connectorColumn(def), true
		if def.Metadata {
			c.Type, known = from.StepMetadata[c.Metadata]
		}
		if !known {
			return nil, at(ref, "table %s has no metadata '%s': there are %q", name, c.Metadata, slices.Sorted(maps.Keys(from.StepMetadata)))
		}
		columns = append(columns, c)
		scan.Columns = append(scan.Columns, logical.Field{Name: c.Name, Type: c.Type, Lineage: t.Path[len(t.Path)-1] + "." + c.Name})
	}
	step, err := from.Step(columns)
	if err != nil {
		return nil, at(ref, "table %s cannot be read: %s", name, err)
	}
	if step.Rowtime >= 0 {
		scan.Columns[step.Rowtime].Time = logical.Rowtime
	}
	scan.Op, scan.Singleton, scan.UniqueKeys = step, step.Single, primaryKey(t.Table, scan)
	if scan.UniqueKeys == nil && step.Key != nil {
		scan.UniqueKeys = [][]int{step.Key}
	}
	n, err := p.castMetadata(scan, read)
	if err == nil && slices.ContainsFunc(shown, func(c ast.ColumnDef) bool { return c.As != nil }) {
		n, err = p.withCalls(n, t, shown)
	}
	if err == nil && t.Table.Watermark != nil {
		n, err = p.fedWatermark(n, scan, t.Table, ref)
	}
	if err == nil && (from.Changelog == contract.Upserts || n.Updating && p.Settings.Duplicates && n.UniqueKeys != nil) {
		n = p.Alias(n, n.Columns)
		n.Text = name
		return p.normalize(n, ref, from)
	}
	return n, err
}

// castMetadata gives the metadata columns of a step their declared types.
func (p *pass) castMetadata(in *logical.Node, declared []ast.ColumnDef) (_ *logical.Node, err error) {
	columns, fields, cast := p.Columns(in), slices.Clone(in.Columns), false
	for i, c := range declared {
		if c.Type.Nullable().String() == fields[i].Type.Nullable().String() {
			continue
		}
		if columns[i], err = p.bind(&ast.Cast{X: numbered(ast.At{}, i), To: c.Type}, &scope{fields: in.Columns}); err != nil {
			return nil, err
		}
		fields[i].Type, cast = c.Type, true
	}
	if !cast {
		return in, nil
	}
	return p.Project(in, columns, fields), nil
}

// fedWatermark makes a column of in the time attribute. The step of scan emits the watermarks if it can.
func (p *pass) fedWatermark(in, scan *logical.Node, t *ast.CreateTable, ref *ast.TableRef) (*logical.Node, error) {
	push := contract.StepWatermark{FromSource: contract.IsSourceWatermark(t.Watermark), Column: -1}
	n, spec := p.Alias(in, in.Columns), &logical.ScanOp{}
	if err := p.watermark(contract.WithoutSourceWatermark(t), n, spec); err != nil || spec.WatermarkExpr == nil {
		return n, err
	}
	rowtime := n.Columns[spec.Rowtime]
	if c, ok := spec.WatermarkExpr.(*expr.Column); ok && c.Index == spec.Rowtime {
		push.Column = slices.IndexFunc(scan.Columns, func(f logical.Field) bool {
			return f.Name == rowtime.Name && f.Type.Kind == rowtime.Type.Kind
		})
	}
	push.Delay, push.Idleness = time.Duration(spec.Delay)*time.Millisecond, spec.Idleness
	switch {
	case scan.Step().PushWatermark(push):
		return n, nil
	case push.FromSource:
		return nil, at(ref, "the connector of table %s has no SOURCE_WATERMARK(): write %s - INTERVAL '5' SECOND", scan.Text, rowtime.Name)
	}
	spec.KeyDeletes = in.Updating && t.PrimaryKey != nil
	return &logical.Node{
		Kind: logical.KindWatermarkAssigner, Text: rowtime.Name, Inputs: []*logical.Node{in}, Columns: n.Columns,
		Updating: in.Updating, UniqueKeys: in.UniqueKeys,
		Op: (*logical.WatermarkOp)(spec),
	}, nil
}

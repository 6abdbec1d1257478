package bind

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// mirror plans the reading of a materialized table as a changelog. It has all columns, for all readers in the job.
func (p *pass) mirror(t *contract.Relation, ref *ast.TableRef, from *contract.Scan) (_ *logical.Node, err error) {
	name := strings.Join(t.Path, ".")
	if n := p.scans[name]; n != nil {
		return n, nil
	}
	op := &logical.ScanOp{Relation: t, Ref: ref, From: from, Unstable: []bool{false, false}}
	op.Read = []contract.Column{{Name: "bucket", Type: types.Of(types.BigInt)}, {Name: "rows", Type: types.Of(types.Varbinary)}}
	if op.Source, err = from.Source(op.Read); err != nil {
		return nil, at(ref, "table %s cannot be read: %s", name, err)
	}
	in := &logical.Node{
		Kind: logical.KindTableScan, Text: name, Op: op,
		State: logical.State{Description: fmt.Sprintf(logical.ScanState, name)},
	}
	for i, c := range op.Read {
		b := logical.Plain(i, logical.Field{Name: c.Name, Type: c.Type})
		in.Columns, in.Expressions = append(in.Columns, b.Field), append(in.Expressions, b.X)
	}
	n := &logical.Node{
		Kind: logical.KindTableChanges, Text: name, Inputs: []*logical.Node{in}, Updating: true,
		State: logical.State{Description: fmt.Sprintf(logical.TableChangesState, name)},
	}
	for _, c := range t.Table.Columns {
		n.Columns = append(n.Columns, logical.Field{Name: c.Name, Type: c.Type, Lineage: t.Path[len(t.Path)-1] + "." + c.Name})
	}
	n.Op = (&logical.MirrorOp{Types: n.Types(), Key: from.MirroredBy})
	if from.MirroredBy != nil {
		n.UniqueKeys = [][]int{from.MirroredBy}
	}
	n.KeyBy([]int{0})
	p.scans[name] = n
	return n, nil
}

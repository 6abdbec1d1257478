package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// MetadataKeyed is a Connector whose rows are identified by the primary key only together with some metadata, such as
// the name of the table that a row comes from.
type MetadataKeyed interface {
	// KeyMetadata returns the keys of that metadata, which must be readable as STRING.
	KeyMetadata() []string
}

// withKeyMetadata extends the primary key of a table by its key metadata. It appends columns that are not declared.
func withKeyMetadata(r *Relation) *Relation {
	c, ok := r.Connector.(MetadataKeyed)
	if !ok || r.Table.PrimaryKey == nil || len(c.KeyMetadata()) == 0 {
		return r
	}
	extended, table, key := *r, *r.Table, *r.Table.PrimaryKey
	extended.Table, table.PrimaryKey = &table, &key
	for _, metadata := range c.KeyMetadata() {
		at := slices.IndexFunc(table.Columns, func(c ast.ColumnDef) bool { return connectorColumn(c).Metadata == metadata })
		if at < 0 {
			at = len(table.Columns)
			table.Columns = append(slices.Clip(table.Columns), ast.ColumnDef{
				Name: "$" + metadata, Type: types.Of(types.Varchar), Metadata: true, Virtual: true, MetadataKey: metadata,
			})
		}
		key.Columns = append(slices.Clip(key.Columns), table.Columns[at].Name)
	}
	return &extended
}

// declaredOnly drops the columns that withKeyMetadata has appended to a scan.
func (p *planner) declaredOnly(n *Node, t *ast.CreateTable) *Node {
	declared := names(t.Columns)
	if first := slices.IndexFunc(n.Columns, func(f Field) bool { return !slices.Contains(declared, f.Name) }); first > 0 {
		return p.some(n, upTo(first))
	}
	return n
}

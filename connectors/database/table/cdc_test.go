package table

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// Package database follows a real server. Here its changes become rows.
func TestChangesBecomeRows(t *testing.T) {
	def, c, err := connect(t, `CREATE TABLE t (id INT, o TIMESTAMP_LTZ(3) METADATA FROM 'op_ts', b BOOLEAN, ts TIMESTAMP_LTZ(3), data BYTES, d DECIMAL(5, 2), PRIMARY KEY (id) NOT ENFORCED)
		WITH ('connector' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'username' = 'u', 'database-name' = 'shop', 'table-name' = 'stock', 'decoding.plugin.name' = 'pgoutput')`)
	if err != nil {
		t.Fatal(err)
	}
	var columns []plan.Column
	var ts []types.Type
	for _, d := range def.Columns {
		columns, ts = append(columns, plan.Column{Name: d.Name, Type: d.Type, Metadata: d.MetadataKey}), append(ts, d.Type)
	}
	rows, change := formats.NewRows(ts), database.Change{Time: 1500, Values: []*string{new("7"), new("t"), new("2025-01-02 03:04:05.6+00"), new(`\x4142`), nil}}
	if err := c.(*changesTable).add(rows, columns, &change); err != nil {
		t.Fatal(err)
	}
	change.Values[4] = new("NaN")
	if err := c.(*changesTable).add(rows, columns, &change); err == nil || rows.Len() != 1 {
		t.Errorf("NaN as a decimal: %v, %d rows", err, rows.Len())
	}
	var cells []string
	for i, v := range rows.Batch.Values(ts, 0) {
		cells = append(cells, types.Text(ts[i], v, nil))
	}
	if want := []string{"7", "1970-01-01 00:00:01.500", "TRUE", "2025-01-02 03:04:05.600", "AB", "NULL"}; !slices.Equal(cells, want) {
		t.Errorf("got %q, want %q", cells, want)
	}
}

// connect makes the connector of a CREATE TABLE.
func connect(t testing.TB, create string) (*ast.CreateTable, connector.Connector, error) {
	t.Helper()
	parsed, err := parser.Parse(create)
	if err != nil {
		t.Fatal(err)
	}
	def := parsed[0].Statement.(*ast.CreateTable)
	c, err := connector.New([]string{"t"}, def, connector.Env{})
	return def, c, err
}

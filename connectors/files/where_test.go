package files

import (
	"reflect"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
)

// The fixture has the ids 0 to 99 in row groups of 40, and no name where the id is a multiple of 3.
func TestWhere(t *testing.T) {
	const fixture = "testdata/sales-snappy.parquet"
	all, err := connectortest.ReadAll(Parquet[parquetSale](fixture))
	must(t, err)
	dir := t.TempDir()
	writeAll(t, JSONSink[parquetSale](dir), all.Values())
	for _, c := range []struct {
		field, op    string
		value        any
		rows, groups int
	}{
		{"ID", "=", 40, 1, 1}, {"ID", "<", 40, 40, 1}, {"ID", "<=", 40, 41, 2}, {"ID", ">", 99, 0, 0}, {"ID", ">=", 79, 21, 2}, {"ID", "<>", 0, 99, 3},
		{"Name", "=", "name 98", 1, 1}, {"Name", "=", "", 34, 3}, {"Amount", "<", 1, 4, 3},
	} {
		where := Where(format.Condition{Field: c.field, Op: c.op, Value: c.value})
		got, err := connectortest.ReadAll(Parquet[parquetSale](fixture, where))
		if err != nil || len(got.Records) != c.rows || len(got.Splits) != c.groups {
			t.Errorf("%v: %d rows of %d row groups, %v", c, len(got.Records), len(got.Splits), err)
		}
		if lines, err := connectortest.ReadAll(JSON[parquetSale](dir, where)); !reflect.DeepEqual(lines.Values(), got.Values()) || len(lines.Rejects) > 0 {
			t.Errorf("%v: %d lines of JSON, %v, %v", c, len(lines.Records), lines.Rejects, err)
		}
	}
	connectortest.VerifySource(t, CSV[order2](put(t, dir, "a.csv", "id,item\n1,a\n2,b\n"), Where(format.Condition{Field: "ID", Op: ">", Value: 1})), []order2{{2, "b"}})
	for want, c := range map[string]format.Condition{"no such field": {Field: "id"}, "not compared with a string": {Field: "ID", Value: "1"}, `Op "=="`: {Field: "ID", Op: "==", Value: 1}} {
		if err := CSV[order2](dir, Where(c)).Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

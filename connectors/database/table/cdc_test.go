package table

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/plainvalue"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/operators"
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
func connect(t *testing.T, create string) (*ast.CreateTable, connector.Connector, error) {
	t.Helper()
	parsed, err := parser.Parse(create)
	if err != nil {
		t.Fatal(err)
	}
	def := parsed[0].Statement.(*ast.CreateTable)
	c, err := connector.New([]string{"t"}, def, connector.Env{})
	return def, c, err
}

func TestReloadsAfterStatementsNeedAnAttachedTable(t *testing.T) {
	for attached, want := range map[bool][]string{true: nil, false: {"scan.indirect-writes"}} {
		parsed, err := parser.Parse(fmt.Sprintf(`CREATE TABLE t (id INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'mysql-cdc',
			'hostname' = 'db', 'username' = 'ann', 'database-name' = 'shop', 'table-name' = 't', 'scan.indirect-writes' = 'reload',
			'scan.attached' = '%t')`, attached))
		if err != nil {
			t.Fatal(err)
		}
		var ignored []string
		env := connector.Env{Ignored: func(keys []string, _ string) { ignored = append(ignored, keys...) }}
		c, err := connector.New([]string{"t"}, parsed[0].Statement.(*ast.CreateTable), env)
		if err != nil || !slices.Equal(ignored, want) {
			t.Fatalf("attached %t: the ignored options are %q, want %q; error: %v", attached, ignored, want, err)
		}
		config := c.(*changesTable).config
		config.ReloadsAfterStatements = true
		if err := database.Changes(config).Check(); err == nil || !strings.Contains(err.Error(), "needs Reloads") {
			t.Errorf("ReloadsAfterStatements without Reloads: %v", err)
		}
	}
}

func TestAPatternCannotRefuseCascades(t *testing.T) {
	parsed, err := parser.Parse(`CREATE TABLE t (id INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'mysql-cdc',
		'hostname' = 'db', 'username' = 'ann', 'database-name' = 'shop', 'table-name' = 't.*', 'scan.cascades' = 'fail')`)
	if err != nil {
		t.Fatal(err)
	}
	var ignored []string
	env := connector.Env{Ignored: func(keys []string, _ string) { ignored = append(ignored, keys...) }}
	c, err := connector.New([]string{"t"}, parsed[0].Statement.(*ast.CreateTable), env)
	if err != nil || !slices.Equal(ignored, []string{"scan.cascades"}) {
		t.Fatalf("the ignored options are %q; error: %v", ignored, err)
	}
	config := c.(*changesTable).configOf(nil)
	if err := database.Changes(config).Check(); err != nil {
		t.Error(err)
	}
	config.RefusesCascades = true
	if err := database.Changes(config).Check(); err == nil || !strings.Contains(err.Error(), "not a pattern") {
		t.Errorf("RefusesCascades with a pattern: %v", err)
	}
}

func TestTheStricterOfTwoTLSModesApplies(t *testing.T) {
	for _, modes := range [][3]string{
		{"VERIFY_IDENTITY", "disabled", "true"}, {"VERIFY_IDENTITY", "preferred", "true"}, {"DISABLED", "required", "skip-verify"},
		{"PREFERRED", "verify_ca", "true"}, {"DISABLED", "disabled", ""},
	} {
		_, c, err := connect(t, fmt.Sprintf(`CREATE TABLE t (id INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'mysql-cdc',
			'hostname' = 'db', 'username' = 'ann', 'password' = 'x', 'database-name' = 'shop', 'table-name' = 't',
			'jdbc.properties.sslMode' = '%s', 'debezium.database.ssl.mode' = '%s')`, modes[0], modes[1]))
		if err != nil {
			t.Fatal(err)
		}
		_, got, _ := strings.Cut(c.(*changesTable).config.Server.URL, "?tls=")
		if got != modes[2] {
			t.Errorf("with %s and %s, tls is %q, want %q", modes[0], modes[1], got, modes[2])
		}
	}
}

// The fast path agrees with the type mapping wherever it takes a value.
func FuzzPlainValues(f *testing.F) {
	for _, text := range []string{"-12", "2147483648", "t", "1.005", "1e3", "NaN", "2024-02-29 10:00:00.1239", "2023-02-29 10:00:00+00",
		"2024-02-29", "1900-02-29", "0001-01-01", "9999-12-31 23:59:59.999999+00", "-0", "0.1", "32768", "-9223372036854775807",
		"9007199254740993", "1234567890.1", "-99999999.99"} {
		f.Add(text)
	}
	printed := regexp.MustCompile(`^([tf]|NaN|-?\d+(\.\d+)?(e-?\d\d?)?|\d{4}-\d\d-\d\d( \d\d:\d\d:\d\d(\.\d{1,6})?(\+00)?)?)$`)
	ts := []types.Type{types.DecimalOf(10, 2), types.Of(types.SmallInt), types.Of(types.Date), {Kind: types.Timestamp, Precision: 3}}
	for _, kind := range []types.Kind{types.Int, types.BigInt, types.Boolean, types.Double, types.Decimal, types.Timestamp,
		types.TimestampLtz} {
		ts = append(ts, types.Of(kind))
	}
	f.Fuzz(func(t *testing.T, text string) {
		rows := formats.NewRows(ts)
		rows.Begin(operators.Insert)
		for i := range ts {
			if !plainvalue.Set(rows, i, &ts[i], text) || !printed.MatchString(text) {
				continue
			}
			want, err := jdbc.ParseValue(ts[i], text, time.UTC)
			if got := rows.Batch.Values(ts, 0)[i]; err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%q as %s: got %v, want %v, %v", text, ts[i], got, want, err)
			}
		}
	})
}

func TestPatternsAndStartPositions(t *testing.T) {
	for options, want := range map[string]string{
		`'table-name' = 'price$list'`:                                   "[]",
		`'table-name' = 'orders_\d+'`:                                   "[table_name]",
		`'table-name' = 'orders_('`:                                     "not a valid regular expression",
		`'table-name' = 't', 'scan.startup.mode' = 'specific-offset'`:   "needs 'scan.startup.specific-offset.gtid-set'",
		`'table-name' = 't', 'scan.startup.specific-offset.file' = 'f'`: "needs 'scan.startup.mode'",
	} {
		_, c, err := connect(t, `CREATE TABLE t (id INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'mysql-cdc',
			'hostname' = '127.0.0.1', 'username' = 'u', 'database-name' = 'shop', `+options+")")
		got := fmt.Sprint(err)
		if table, ok := c.(*changesTable); ok {
			got = fmt.Sprint(table.KeyMetadata(), database.Changes(table.config).Check())
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", options, got, want)
		}
	}
}

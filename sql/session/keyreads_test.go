package session_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session/internal/materialized"
	"github.com/weirstream/weir/sql/types"
)

// fakeTable stands in for the checkpoint of a materialized table.
type fakeTable struct {
	def     *ast.CreateTable
	types   []types.Type
	key     []int
	keys    [][]byte
	entries map[string][]byte
}

func newFakeTable(t *testing.T, columns string, key []int, rows int, row func(i int64) []types.Value) *fakeTable {
	parsed, err := parser.Parse("CREATE TABLE t (" + columns + ")")
	if err != nil {
		t.Fatal(err)
	}
	f := &fakeTable{def: parsed[0].Statement.(*ast.CreateTable), key: key, entries: map[string][]byte{}}
	for _, c := range f.def.Columns {
		f.types = append(f.types, c.Type)
	}
	b, form := column.Builder{Types: f.types}, rowdata.FormOf(f.types...)
	for i := range rows {
		b.Row(operators.Insert, row(int64(i))...)
		packedKey := rowdata.Project(form, key).Append(nil, &b.Batch, key, i)
		packedRow := form.Append(nil, &b.Batch, rowdata.UpTo(len(form)), i)
		f.keys = append(f.keys, packedKey)
		f.entries[string(packedKey)] = rowdata.AppendInt(rowdata.AppendText(nil, string(packedRow)), 1)
	}
	return f
}

// read returns stored rows as the leader does, and describes the read.
func (f *fakeTable) read(r materialized.Read) (rows []byte, kind string, err error) {
	if r.Keys != nil || r.NoRows {
		seen := map[string]bool{}
		for _, key := range r.Keys {
			if value := f.entries[string(key)]; value != nil && !seen[string(key)] {
				rows = matview.AppendStoredEntry(rows, key, value)
			}
			seen[string(key)] = true
		}
		return rows, fmt.Sprint(len(seen)), nil
	}
	scan, err := matview.NewStoreScan(f.types, r.Filter)
	if err != nil {
		return nil, "", err
	}
	for _, key := range f.keys {
		scan.Add(key, f.entries[string(key)])
	}
	if scan.Done() {
		return scan.Rows, "sample", nil
	}
	return scan.Rows, "scan", nil
}

// fakeQuery is the catalog and the sink of one query on fake tables.
type fakeQuery struct {
	tables    map[string]*fakeTable
	keyless   bool // the reference: without keys, all tables are scanned
	snapshots []*materialized.Snapshot
	columns   []plan.Field

	mu          sync.Mutex
	reads, rows []string
}

func (q *fakeQuery) Relation(name ast.Name, _ []ast.Hint) (*plan.Relation, error) {
	f := q.tables[name.Last()]
	table := materialized.NewTable(f.def, f.key, func(_ context.Context, r materialized.Read) (string, error) {
		rows, kind, err := f.read(r)
		q.mu.Lock()
		q.reads = append(q.reads, name.Last()+":"+kind)
		q.mu.Unlock()
		r.Restart()
		if err == nil && len(rows) > 0 {
			err = r.Add(rows)
		}
		return "", err
	})
	if q.keyless {
		table.Key = nil
	}
	snapshot := &materialized.Snapshot{Table: table}
	q.snapshots = append(q.snapshots, snapshot)
	return &plan.Relation{Path: []string{"c", "d", name.Last()}, Table: f.def, Connector: snapshot}, nil
}

func (q *fakeQuery) Write(b *column.Batch, _ flow.Time) error {
	for _, i := range b.Selected() {
		var row []types.Value
		for c, field := range q.columns {
			row = append(row, b.Columns[c].Value(field.Type, int(i)))
		}
		if text := fmt.Sprint(row); b.Op(int(i)).Retracts() {
			at := slices.Index(q.rows, text)
			q.rows = slices.Delete(q.rows, at, at+1)
		} else {
			q.rows = append(q.rows, text)
		}
	}
	return nil
}

func (q *fakeQuery) Writer(connectors.WriterContext, [][]byte) (connectors.Writer[column.Batch], error) {
	return q, nil
}
func (*fakeQuery) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }
func (*fakeQuery) Prepare(flow.CheckpointID, bool) ([][]byte, error)                { return nil, nil }
func (*fakeQuery) Snapshot() ([][]byte, error)                                      { return nil, nil }
func (*fakeQuery) Check() error                                                     { return nil }
func (*fakeQuery) Flush() error                                                     { return nil }
func (*fakeQuery) Close() error                                                     { return nil }

func (q *fakeQuery) run(t *testing.T, text string, batch bool) {
	t.Helper()
	parsed, err := parser.Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	j := plan.NewJob(q, plan.Settings{Batch: batch})
	planned, err := j.Query(parsed[0].Statement.(*ast.QueryStatement).Query)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	q.columns = planned.Columns
	j.To(planned, "result", q)
	job, err := j.Build("query")
	if err == nil {
		_, err = local.Run(t.Context(), job, local.Config{Parallelism: 2})
	}
	for _, s := range q.snapshots {
		s.Close()
	}
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	slices.Sort(q.rows)
	slices.Sort(q.reads)
}

// shop has tables with the given number of rows, and a small one.
func shop(t *testing.T, rows int) map[string]*fakeTable {
	orNull := func(i, v int64) types.Value {
		if i%7 == 6 {
			return nil
		}
		return v
	}
	return map[string]*fakeTable{
		"orders": newFakeTable(t, "id BIGINT, customer INT, region STRING", []int{0}, rows, func(i int64) []types.Value {
			return []types.Value{i, orNull(i, i/2), fmt.Sprint("r", i%3)}
		}),
		"customers": newFakeTable(t, "id BIGINT, boss BIGINT", []int{0}, rows, func(i int64) []types.Value {
			if i == 3 { // a group may have null as its key
				return []types.Value{nil, int64(1)}
			}
			return []types.Value{i, orNull(i, i+1)}
		}),
		"stock": newFakeTable(t, "n INT, id INT, region STRING", []int{2, 1}, rows, func(i int64) []types.Value {
			return []types.Value{i, i / 3, fmt.Sprint("r", i%3)}
		}),
		"prices": newFakeTable(t, "id DECIMAL(10, 2), since DATE", []int{0}, 5, func(i int64) []types.Value {
			return []types.Value{types.Of128(50 * i), i}
		}),
	}
}

// compareWithScans runs a query with and without the tables' keys, and returns its reads.
func compareWithScans(t *testing.T, tables map[string]*fakeTable, query string, batch bool) (reads string) {
	t.Helper()
	got, want := &fakeQuery{tables: tables}, &fakeQuery{tables: tables, keyless: true}
	got.run(t, query, batch)
	want.run(t, query, batch)
	if !slices.Equal(got.rows, want.rows) {
		t.Errorf("%.300s, batch %v:\nlookups %v give %.300s\nscans give %.300s",
			query, batch, got.reads, fmt.Sprint(got.rows), fmt.Sprint(want.rows))
	}
	return strings.Join(got.reads, " ")
}

func TestKnownKeysAreLookedUp(t *testing.T) {
	tables := shop(t, 4200)
	numbers := func(n int) string {
		return strings.Trim(strings.ReplaceAll(fmt.Sprint(rowdata.UpTo(n)), " ", ", "), "[]")
	}
	const ofOrders = "SELECT * FROM orders o JOIN customers c ON c.id = o.customer WHERE "
	for _, c := range [][2]string{
		{"SELECT * FROM orders WHERE id IN (5, 777)", "orders:2"},
		{"SELECT * FROM orders WHERE id IN (5, 5, 777, -1, NULL)", "orders:3"},
		{"SELECT * FROM orders WHERE 5 = id OR id = 6.0 OR id = 6.5 OR id = 7 AND region = 'r0'", "orders:3"},
		{"SELECT COUNT(*) FROM orders WHERE id IN (" + numbers(2000) + ")", "orders:2000"},
		{"SELECT COUNT(*) FROM orders WHERE id IN (" + numbers(4100) + ")", "orders:scan"},
		{"SELECT * FROM orders WHERE id BETWEEN 100 AND 200", "orders:101"},
		{"SELECT * FROM orders WHERE id > 1 AND id < 4 OR id = 9", "orders:3"},
		{"SELECT * FROM orders WHERE id > 9223372036854775805", "orders:2"},
		{"SELECT * FROM orders WHERE id = 5 OR customer = 1", "orders:scan"},
		{"SELECT * FROM customers WHERE id = 5 OR id IS NULL", "customers:scan"},
		{"SELECT * FROM stock WHERE region IN ('r0', 'r1') AND id IN (1, 2, 3)", "stock:6"},
		{"SELECT * FROM stock WHERE (region, id) IN (('r0', 1), ('r1', 2), ('r2', 3))", "stock:3"},
		{"SELECT * FROM stock WHERE (id, region) IN ((1, 'r0'), (2, 'r1'))", "stock:2"},
		{"SELECT * FROM stock WHERE (id, region) = (1, 'r0')", "stock:1"},
		{"SELECT * FROM stock WHERE id IN (1, 2, 3)", "stock:scan"},
		{"SELECT * FROM prices WHERE id IN (1, 1.5, 0.501)", "prices:2"},
		{ofOrders + "o.id IN (2, 3, 4, 6)", "customers:2 orders:4"},
		{ofOrders + "o.customer = -1", "customers:0 orders:scan"},
		{"SELECT COUNT(*) FROM customers c JOIN orders o ON c.id = o.id", "customers:sample customers:scan orders:sample orders:scan"},
		{"SELECT * FROM orders o LEFT JOIN customers c ON c.id = o.customer WHERE o.id IN (6, 8)", "customers:1 orders:2"},
		{"SELECT COUNT(*) FROM (SELECT * FROM orders WHERE id = 8) o RIGHT JOIN customers c ON c.id = o.customer", "customers:scan orders:1"},
		{"SELECT * FROM customers WHERE id IN (SELECT customer FROM orders WHERE id BETWEEN 10 AND 11)", "customers:1 orders:2"},
		{"SELECT * FROM orders o JOIN customers c ON c.id = o.customer JOIN customers b ON b.id = c.boss WHERE o.id = 8",
			"customers:1 customers:1 orders:1"},
		{"SELECT * FROM orders o JOIN stock s ON s.id = o.customer AND s.region = o.region WHERE o.id IN (1, 2, 4)", "orders:3 stock:3"},
		{"SELECT * FROM orders o JOIN stock s ON s.id = o.customer WHERE s.region = 'r1' AND o.id = 4", "orders:1 stock:1"},
		{"SELECT * FROM (VALUES (1), (2), (2)) v (id) JOIN orders o ON o.id = v.id", "orders:2"},
		{"SELECT * FROM prices p JOIN orders o ON o.id = p.id", "orders:3 orders:sample prices:scan"},
	} {
		for _, batch := range []bool{true, false} {
			reads := compareWithScans(t, tables, c[0], batch)
			if reads != c[1] {
				t.Errorf("%.200s, batch %v: the reads are %s, want %s", c[0], batch, reads, c[1])
			}
		}
	}
}

func TestLookupsEqualScans(t *testing.T) {
	tables, rng := shop(t, 24), rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...string) string { return choices[rng.IntN(len(choices))] }
	number := func() string { return pick("0", "1", "2", "3", "4", "6", "1.0", "2.5", "30", "CAST(NULL AS INT)") }
	var condition func(depth int) string
	condition = func(depth int) string {
		if depth > 0 && rng.IntN(2) == 0 {
			return pick("", "", "", "NOT ") + "(" + condition(depth-1) + pick(" AND ", " OR ") + condition(depth-1) + ")"
		}
		return pick("id", "id", "id", "x") + pick(" = "+number(), " <> "+number(), " IS NULL", " BETWEEN "+number()+" AND "+number(),
			" IN ("+number()+", "+number()+", "+number()+")", " < "+number())
	}
	table := func(alias string) string {
		from := pick("id, customer AS x FROM orders", "id, boss AS x FROM customers", "id, id AS x FROM prices",
			"id, n AS x FROM stock WHERE region = 'r1'", "customer AS id, MAX(id) AS x FROM orders GROUP BY customer",
			"id, boss AS x FROM customers ORDER BY id LIMIT 5")
		return "(SELECT * FROM (SELECT " + from + ")" + pick("", " WHERE "+condition(2)) + ") " + alias
	}
	join := func(alias string, earlier ...string) string {
		return pick(" ", " ", " LEFT ", " RIGHT ", " FULL ") + "JOIN " + table(alias) + " ON " + alias + pick(".id", ".id", ".x") +
			pick(" = ", " = ", " = ", " IS NOT DISTINCT FROM ") + pick(earlier...) + pick(".id", ".x")
	}
	for i := range 80 {
		query := "SELECT * FROM " + table("a") + join("b", "a") + pick("", join("c", "a", "b"),
			" WHERE "+pick("a", "b")+pick(".id", ".x")+pick(" IN", " NOT IN")+" (SELECT "+pick("id", "x")+" FROM "+table("d")+")")
		compareWithScans(t, tables, query, i%2 == 0)
	}
}

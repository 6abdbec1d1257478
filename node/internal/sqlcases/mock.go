package sqlcases

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/table"
	"github.com/weirstream/weir/sql/types"
)

// inputSuffix ends the name of a file with the input rows of a table.
const inputSuffix = ".input.jsonl"

// mockTables replaces all connectors of a script: sources read input files, and sinks collect their rows. So a
// production script can be tested unchanged, without access to external systems.
type mockTables struct {
	prefix string // the input file of a table is prefix + the table's name + inputSuffix
	// mu guards written: each sink has a goroutine of its own.
	mu      sync.Mutex
	written map[string]*results.Collected // the current rows of each sink table, by its name
}

// mockTables returns the mocks of a case, or nil if it has no input files.
func (c *Case) mockTables() *mockTables {
	// A case has one of two layouts. In both, its input files have the same prefix as its expected file:
	//
	//	script         expected file         input of table orders     prefix
	//	daily.sql      daily.expected.jsonl  daily.orders.input.jsonl  "daily."
	//	daily/job.sql  daily/expected.jsonl  daily/orders.input.jsonl  ""
	prefix := strings.TrimSuffix(filepath.Base(c.expected), "expected.jsonl")
	files, _ := os.ReadDir(c.dir) // the directory is readable: the caller has just copied it
	if !slices.ContainsFunc(files, func(f fs.DirEntry) bool {
		return strings.HasPrefix(f.Name(), prefix) && strings.HasSuffix(f.Name(), inputSuffix)
	}) {
		return nil
	}
	return &mockTables{prefix: c.dir + string(filepath.Separator) + prefix, written: map[string]*results.Collected{}}
}

// mockTable is the connector of one table.
type mockTable struct {
	*mockTables
	name      string
	changelog plan.Changelog // how the input rows are interpreted: as inserts, or as upserts
}

// connect returns the mock for a CREATE TABLE, whatever connector its options name. path is the table's qualified name.
func (m *mockTables) connect(path []string, def *ast.CreateTable) (plan.Connector, error) {
	c := mockTable{mockTables: m, name: path[len(path)-1]}
	if def.PrimaryKey != nil { // an input row replaces the previous row with its key
		c.changelog = plan.Upserts
	}
	return c, nil
}

// Scan reads the table's input file: JSON lines with a field for each column, including metadata columns.
func (m mockTable) Scan() (*plan.Scan, error) {
	file := m.prefix + m.name + inputSuffix
	if _, err := os.Stat(file); err != nil {
		return nil, fmt.Errorf("the test case has no rows for this table: write them to %s", file)
	}
	// source delegates to the filesystem connector. It declares a JSON table with the columns that the query reads, all
	// as physical columns, so that metadata columns come from the file too.
	source := func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		def := &ast.CreateTable{Options: []ast.Option{
			{Key: "connector", Value: "filesystem"}, {Key: "format", Value: "json"}, {Key: "path", Value: file},
		}}
		var physical []plan.Column
		for _, c := range columns {
			def.Columns = append(def.Columns, ast.ColumnDef{Name: c.Name, Type: c.Type})
			physical = append(physical, plan.Column{Name: c.Name, Type: c.Type})
		}
		files, err := table.New([]string{m.name}, def, table.Env{})
		if err != nil {
			return nil, err
		}
		scan, err := files.Scan()
		if err != nil {
			return nil, err
		}
		return scan.Source(physical)
	}
	refuseLookup := func([]plan.Column, []int) (plan.Lookup, error) {
		return nil, errors.New("input files do not support lookups: test a lookup join against its database, in " +
			"a case without " + inputSuffix + " files")
	}
	return &plan.Scan{Source: source, Changelog: m.changelog, Lookup: refuseLookup}, nil
}

// Write returns a sink that applies its changelog to a table in memory.
func (m mockTable) Write(w plan.Write) (*plan.Sink, error) {
	fields := make([]types.Field, len(w.Columns))
	for i, c := range w.Columns {
		fields[i] = types.Field{Name: c.Name, Type: c.Type}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	rows := m.written[m.name]
	if rows == nil {
		rows = &results.Collected{}
		m.written[m.name] = rows
		_ = rows.Begin(fields, true) // Collected ignores the flag, and returns no errors
	}
	// The print sink serves only as a way to get a callback for each batch. collect is its format, and prints nothing.
	collect := func(buf []byte, b *column.Batch, _ flow.Time) []byte {
		m.mu.Lock()
		defer m.mu.Unlock()
		_ = rows.Rows(b) // Collected has no errors
		return buf
	}
	return &plan.Sink{Changelog: plan.Retracts, Sink: print.Sink(io.Discard, collect)}, nil
}

// lines returns the rows of all written tables. If there are several, each row is wrapped as {"table":row}.
func (m *mockTables) lines(ordered bool) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(m.written)) {
		for _, line := range m.written[name].Lines(ordered) {
			if len(m.written) > 1 {
				line = fmt.Sprintf("{%q:%s}", name, line)
			}
			lines = append(lines, line)
		}
	}
	return lines
}

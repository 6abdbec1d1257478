package capture

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/javaregexp"
)

// TablePattern selects tables by two regular expressions in Java's syntax. As in Flink CDC, each must match the whole
// name, and case is ignored. A system schema matches only if Schema is its plain name. The tables of Weir's own sinks,
// and the working tables of online schema change tools, never match.
type TablePattern struct {
	// Schema matches the schema in PostgreSQL, and the database in MySQL.
	Schema string
	Table  string
}

// tableMatcher is a compiled TablePattern. Any goroutine may use it.
type tableMatcher struct {
	TablePattern
	schema, table *javaregexp.Regexp
	// failure is set when a search has exceeded its limit. The follower then sends nothing more.
	failure atomic.Pointer[error]
}

// CompilePattern returns nil for the zero pattern.
func CompilePattern(p TablePattern) (*tableMatcher, error) {
	if p == (TablePattern{}) {
		return nil, nil
	}
	if p.Schema == "" || p.Table == "" {
		return nil, errors.New("database: a table pattern needs both Schema and Table")
	}
	m := &tableMatcher{TablePattern: p}
	var err error
	if m.schema, err = wholeName(p.Schema); err == nil {
		m.table, err = wholeName(p.Table)
	}
	return m, err
}

func wholeName(pattern string) (*javaregexp.Regexp, error) {
	re, err := javaregexp.CompileWhole("(?iu)" + pattern)
	if err != nil {
		return nil, fmt.Errorf("database: %q is not a valid regular expression: %w", pattern, err)
	}
	return re, nil
}

var (
	systemSchema = regexp.MustCompile(`^(mysql|sys|information_schema|performance_schema|pg_.*)$`)
	// workingTable matches the tables that gh-ost, pt-online-schema-change and Spirit create beside the one they alter.
	workingTable = regexp.MustCompile(`^_.+_(gho|ghc|ghk|del|new|old|chkpnt)$`)
)

// isAuxiliary reports whether a table serves Weir's sinks or an online schema change.
func isAuxiliary(n QualifiedName) bool {
	return n.Name == "weir_commits" || n.Name == "weir_pipelines" || strings.HasPrefix(n.Name, "_weir_") || workingTable.MatchString(n.Name)
}

// matches also accepts a name that equals its pattern, for tables that have special characters in their names.
func (m *tableMatcher) matches(n QualifiedName) bool {
	if n.Schema != m.Schema && systemSchema.MatchString(n.Schema) || isAuxiliary(n) {
		return false
	}
	return (n.Name == m.Table || m.matchesName(m.table, n.Name)) && m.matchesSchema(n.Schema)
}

func (m *tableMatcher) matchesSchema(name string) bool {
	return name == m.Schema || m.matchesName(m.schema, name)
}

func (m *tableMatcher) matchesName(pattern *javaregexp.Regexp, name string) bool {
	found, err := pattern.Match(name)
	if err != nil {
		m.failure.Store(new(connectors.Permanent(fmt.Errorf("database: cannot match %q in %q: %w", pattern, name, err))))
	}
	return found || err != nil
}

// Err returns the error of a search that has had no result. m may be nil.
func (m *tableMatcher) Err() error {
	if m == nil || m.failure.Load() == nil {
		return nil
	}
	return *m.failure.Load()
}

// ShadowOf returns the table that an online schema change tool will replace with the table n.
func ShadowOf(n QualifiedName) (original QualifiedName, ok bool) {
	name, found := strings.CutPrefix(n.Name, "_")
	for _, suffix := range []string{"_gho", "_new"} {
		if name, ok := strings.CutSuffix(name, suffix); found && ok {
			return QualifiedName{n.Schema, name}, true
		}
	}
	return n, false
}

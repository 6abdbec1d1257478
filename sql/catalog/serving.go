package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// This file defines what a materialized table stores for its readers: indexes, and a change log.

// The keys of Materialized.Options, and their defaults.
const (
	optionLogSize, defaultLogSize           = "changelog.max-size", "16 MB"
	optionLogRetention, defaultLogRetention = "changelog.retention", "10 min"
	OptionSlowQuery, defaultSlowQuery       = "slow-query.timeout", "5 min"
)

// Index is an index of a materialized table. Its name is unique in the table's database.
type Index struct {
	Name    string        `json:"name"`
	Columns []IndexColumn `json:"columns"`
}

// IndexColumn is a column of an Index.
type IndexColumn struct {
	Name      string `json:"name"`
	Desc      bool   `json:"desc,omitempty"`
	NullsLast bool   `json:"nulls-last,omitempty"`
}

// ColumnsText lists the columns as CREATE INDEX does.
func (x Index) ColumnsText(quote func(name string) string) string {
	var all []string
	for _, c := range x.Columns {
		text := quote(c.Name)
		switch {
		case c.Desc && c.NullsLast:
			text += " DESC"
		case c.Desc:
			text += " DESC NULLS FIRST"
		case c.NullsLast:
			text += " NULLS LAST"
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// Order finds the columns of the index in a table.
func (x Index) Order(def *ast.CreateTable) (by []rowdata.Order, _ error) {
	for _, c := range x.Columns {
		at := columnAt(def.Columns, c.Name)
		if at < 0 {
			return nil, fmt.Errorf("index %s needs the column %s, and the table has %s", x.Name, c.Name, strings.Join(namesOf(def.Columns), ", "))
		}
		switch t := def.Columns[at].Type; t.Kind {
		case types.Array, types.Map, types.Multiset, types.Row, types.Raw, types.Variant:
			return nil, fmt.Errorf("index %s cannot have the column %s, whose type is %v", x.Name, c.Name, t)
		}
		if slices.ContainsFunc(by, func(o rowdata.Order) bool { return o.Column == at }) {
			return nil, fmt.Errorf("index %s has the column %s twice", x.Name, c.Name)
		}
		by = append(by, rowdata.Order{Column: at, Desc: c.Desc, NullsLast: c.NullsLast})
	}
	return by, nil
}

// Serving checks the options and the indexes of the table def, and returns them for its operator.
func (m *Materialized) Serving(def *ast.CreateTable) (*opspec.ServingSpec, error) {
	size, err := connector.ParseSize(cmp.Or(m.Options[optionLogSize], defaultLogSize))
	if err != nil {
		return nil, fmt.Errorf("'%s': %w", optionLogSize, err)
	}
	retention, err := types.ParseDuration(cmp.Or(m.Options[optionLogRetention], defaultLogRetention))
	if err != nil || retention < 0 {
		return nil, fmt.Errorf("'%s' takes a duration, such as '1 h'", optionLogRetention)
	}
	spec := &opspec.ServingSpec{LogBytes: size, LogRetention: flow.Duration(retention)}
	for _, x := range m.Indexes {
		by, err := x.Order(def)
		if err != nil {
			return nil, fmt.Errorf("%w: DROP INDEX it first", err)
		}
		spec.Indexes = append(spec.Indexes, by)
	}
	return spec, nil
}

// setOptions takes the WITH of a table whose rows the cluster keeps. Options that it omits stay.
func (m *Materialized) setOptions(options []ast.Option) error {
	m.Options = maps.Clone(m.Options)
	for _, o := range options {
		if o.Key != optionLogSize && o.Key != optionLogRetention && o.Key != OptionSlowQuery {
			return ast.Errorf(o, "the options of a materialized table are '%s', '%s' and '%s'; others need an Iceberg catalog", optionLogSize,
				optionLogRetention, OptionSlowQuery)
		}
		if m.Options == nil {
			m.Options = map[string]string{}
		}
		m.Options[o.Key] = o.Value
	}
	_, err := m.SlowQueryTimeout()
	return err
}

// SlowQueryTimeout is how long the table may hold the others of its job back; 0 for ever.
func (m *Materialized) SlowQueryTimeout() (time.Duration, error) {
	limit, err := types.ParseDuration(cmp.Or(m.Options[OptionSlowQuery], defaultSlowQuery))
	if err != nil || limit < 0 {
		return 0, fmt.Errorf("'%s' takes a duration, such as '1 h', or '0' for no limit", OptionSlowQuery)
	}
	return limit, nil
}

// optionsText is the WITH clause of the table, on a line of its own; "" if it has none.
func (m *Materialized) optionsText() string {
	var all []string
	for _, key := range slices.Sorted(maps.Keys(m.Options)) {
		all = append(all, quoteText(key)+" = "+quoteText(m.Options[key]))
	}
	if all == nil {
		return ""
	}
	return "\nWITH (" + strings.Join(all, ", ") + ")"
}

// WithIndex returns the table that has the index with a path; nil for none.
func (all Tables) WithIndex(path []string) *Entry {
	named := func(x Index) bool { return x.Name == path[2] }
	for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
		if e := all.ByName[name]; slices.Equal(e.Path[:2], path[:2]) && slices.ContainsFunc(e.Materialized.Indexes, named) {
			return e
		}
	}
	return nil
}

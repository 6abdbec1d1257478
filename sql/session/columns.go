package session

import (
	"slices"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// Columns plans a query without running it, and returns the columns of its result.
func (s *Session) Columns(q *ast.Query) ([]types.Field, error) {
	columns, _, err := s.ColumnsAndTimes(q)
	return columns, err
}

// ColumnsAndTimes is Columns that also returns ROWTIME or PROCTIME for the name of each time attribute.
func (s *Session) ColumnsAndTimes(q *ast.Query) ([]types.Field, map[string]string, error) {
	s.snapshots, s.pins = snapshots{}, map[string]*pin{} // the previous query may still be reading its own
	s.forgetSources()
	defer s.workers.Release()
	if s.config.MarksUUIDs {
		defer s.checkingTypes()()
		defer s.using(useQuery)()
		s.sources.trustsDeclared = true // their columns are not marked
	}
	planned, err := s.planned(q)
	if err != nil {
		return nil, nil, err
	}
	times := map[string]string{}
	for _, c := range planned.Columns {
		switch c.Time {
		case plan.Rowtime:
			times[c.Name] = "ROWTIME"
		case plan.Proctime:
			times[c.Name] = "PROCTIME"
		}
	}
	return s.resultFields(planned), times, nil
}

// Reads reports whether a setting has an effect on planning, or on the name or parallelism of a job. An Engine may
// honour others.
func Reads(key string) bool {
	return key == keyName || key == keyParallelism || jobconfig.Lookup(key).In(jobconfig.Planner)
}

// Describe plans a statement with parameters, without running it. It returns the columns if that is a query.
// parameterType is that of plan.Settings.
func (s *Session) Describe(st ast.Statement, parameterType func(*ast.Parameter, types.Type) types.Type) (_ []types.Field, err error) {
	s.parameterType = parameterType
	defer func() { s.parameterType = nil }()
	var q *ast.Query
	switch st := st.(type) {
	case *ast.QueryStatement:
		return s.Columns(st.Query)
	case *ast.Subscribe:
		sub, err := s.subscription(st)
		if err != nil {
			return nil, err
		}
		return sub.Fields(), nil
	case *ast.Explain:
		_, err = s.Describe(st.Statement, parameterType)
	case *ast.Insert:
		q = st.Query
	case *ast.CreateView:
		q = st.Query
	case *ast.CreateTable:
		q = st.As
	case *ast.CreateMaterializedTable:
		q = st.Table.As
	case *ast.AlterMaterializedTable:
		q = st.Query
	}
	if q != nil {
		_, _ = s.Columns(q) // the statement may plan it with other settings, and reports its mistakes
	}
	return nil, err
}

// TableInfo describes a table, or a view if it has a Query.
type TableInfo struct {
	Database, Name, Comment, Query string
	// Columns is nil if they cannot be determined, as for a view whose table was dropped.
	Columns []types.Field
	Key     []int
	Indexes []catalog.Index
}

// Tables lists the databases of the current catalog, and their tables and views.
func (s *Session) Tables() (databases []string, tables []TableInfo, err error) {
	s.forgetSources()
	thaw, err := s.Catalog.Freeze()
	if err != nil {
		return nil, nil, err
	}
	defer thaw()
	current, _ := s.Catalog.Current()
	if databases, err = s.Catalog.Databases(current); err != nil {
		return nil, nil, err
	}
	for _, database := range databases {
		names, err := s.Catalog.Names(current, database, "")
		if err != nil {
			return nil, nil, err
		}
		for _, name := range names {
			t := TableInfo{Database: database, Name: name}
			if err := s.inspect(&t, ast.Name{Parts: []string{current, database, name}}); err != nil {
				s.warn("the columns of " + name + " are not listed: " + secret.Scrub(err.Error()))
			}
			tables = append(tables, t)
		}
	}
	return databases, tables, nil
}

func (s *Session) inspect(t *TableInfo, name ast.Name) error {
	e, err := s.Catalog.Find(name)
	if err != nil {
		return err
	}
	if e, err = e.Served(); err != nil {
		return err
	}
	if e.View != nil {
		t.Comment, t.Query = e.View.Comment, secret.Hide("", e.View.Text)
		t.Columns, err = s.Columns(all(name))
		return err
	}
	fields, err := s.typed(e.Path, e.Table)
	if err != nil {
		return err
	}
	t.Comment, t.Columns = e.Table.Comment, fieldsOf(fields)
	for i, c := range e.Table.Columns {
		t.Columns[i].Comment = c.Comment
	}
	if e.Materialized != nil {
		t.Key, t.Indexes = e.Materialized.Key, e.Materialized.Indexes
		for i, c := range t.Columns {
			t.Columns[i].Type = s.resultType(c.Type, e.Materialized.SourceTypes[c.Name])
		}
	} else if key := e.Table.PrimaryKey; key != nil {
		for _, name := range key.Columns {
			t.Key = append(t.Key, slices.IndexFunc(t.Columns, func(f types.Field) bool { return f.Name == name }))
		}
	}
	return nil
}

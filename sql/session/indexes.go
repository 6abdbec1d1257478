package session

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// maxIndexes of one table bound the work for each changed row, and maxIndexColumns is PostgreSQL's limit.
const maxIndexes, maxIndexColumns = 32, 32

func (s *Session) createIndex(ctx context.Context, st *ast.CreateIndex) error {
	engine, err := s.refresher(st)
	if err != nil {
		return err
	}
	e, err := s.findKept(st.Table, "CREATE INDEX")
	if err != nil {
		return err
	}
	all, err := s.Catalog.MaterializedTables()
	if err != nil {
		return err
	}
	exists := func(name string) bool { return all.WithIndex([]string{e.Path[0], e.Path[1], name}) != nil }
	index, err := indexOf(st, exists)
	switch {
	case err != nil:
		return err
	case exists(index.Name) && st.IfNotExists:
		s.config.Notes(madeNote(false, "index "+index.Name))
		return nil
	case exists(index.Name):
		return ast.Errorf(st, "index %s already exists", index.Name)
	}
	err = s.changeStorage(ctx, engine, e, func(stored *catalog.Entry) (*catalog.Entry, error) {
		m := *stored.Materialized
		if _, err := index.Order(stored.Table); err != nil {
			return nil, ast.Errorf(st, "%s", err)
		} else if len(m.Indexes) >= maxIndexes {
			return nil, ast.Errorf(st, "a materialized table may have %d indexes: drop one", maxIndexes)
		} else if slices.ContainsFunc(m.Indexes, func(x catalog.Index) bool { return x.Name == index.Name }) {
			return nil, catalog.ErrChanged
		}
		m.Indexes = append(slices.Clone(m.Indexes), index)
		return stored.With(m), nil
	})
	if err == nil {
		s.config.Notes(madeNote(true, "index "+index.Name) + s.awaitIndex(ctx, engine, st.Table, index.Name))
	}
	return err
}

// findKept finds a materialized table whose rows the cluster keeps, for a statement that needs one.
func (s *Session) findKept(name ast.Name, statement string) (*catalog.Entry, error) {
	e, _, err := s.findMaterialized(name)
	if err == nil && e.Materialized.External {
		return nil, ast.Errorf(name, "%s does not apply to a table in the catalog %s, which keeps its rows", statement, e.Path[0])
	}
	return e, err
}

// indexOf returns the index of a statement. One without a name is named as in PostgreSQL.
func indexOf(st *ast.CreateIndex, exists func(name string) bool) (x catalog.Index, _ error) {
	if len(st.Columns) > maxIndexColumns {
		return x, ast.Errorf(st, "an index may have %d columns", maxIndexColumns)
	}
	stem := st.Table.Last()
	for _, item := range st.Columns {
		column, ok := item.X.(*ast.Ref)
		if !ok || len(column.Name.Parts) > 1 {
			return x, ast.Errorf(item.X, "an index takes the names of columns: compute this value in the table's query")
		}
		x.Columns = append(x.Columns, catalog.IndexColumn{Name: column.Name.Last(), Desc: item.Desc, NullsLast: nullsLast(item)})
		stem += "_" + column.Name.Last()
	}
	x.Name = st.Name
	if x.Name == "" {
		x.Name = stem + "_idx"
		for n := 1; exists(x.Name); n++ {
			x.Name = stem + "_idx" + strconv.Itoa(n)
		}
	}
	return x, nil
}

// indexPause is the time between two checkpoints that look for a new index.
const indexPause = time.Second

// hasIndex reports whether queries can use an index now. They cannot if its table cannot be read, which they report themselves.
func (s *Session) hasIndex(ctx context.Context, engine Materializer, e *catalog.Entry, name string) bool {
	status, err := engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
	if err != nil || status.Filling != "" || e.Materialized.Previous != nil { // a read would wait, or get other rows
		return false
	}
	defer s.readAs(inStream)() // without warnings
	t, err := s.tableOf(e.Name(), e.Table, e.Materialized)
	return err == nil && t.HasIndex(ctx, name)
}

// awaitIndex waits some time for the first checkpoint with a new index. It returns the rest of the statement's note.
func (s *Session) awaitIndex(ctx context.Context, engine Materializer, table ast.Name, index string) string {
	var status TableStatus
	e, job, err := s.findMaterialized(table)
	if err == nil {
		status, err = engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
	}
	switch {
	case err != nil:
	case status.Finished && e.Materialized.Full:
		return "; the next refresh builds it"
	case status.Finished:
		return ""
	case !status.Running:
		return "; it is built when the table is resumed"
	case e.Materialized.Bounded:
		if status, err = awaitEnd(ctx, engine, e, switchPatience); err == nil && status.Finished {
			return ""
		}
	default:
		for began := time.Now(); engine.CheckpointTable(ctx, job) == nil; {
			if s.hasIndex(ctx, engine, e, index) {
				return ""
			} else if time.Since(began) > switchPatience || status.Filling != "" {
				break
			}
			select {
			case <-time.After(indexPause):
			case <-ctx.Done(): // the next checkpoint is refused
			}
		}
	}
	return fmt.Sprintf("; queries scan the table until job %s has built it", job.Job)
}

func (s *Session) dropIndex(ctx context.Context, d *ast.Drop) error {
	engine, err := s.refresher(d)
	if err != nil {
		return err
	}
	path, err := s.Catalog.Path(d.Name)
	if err != nil {
		return err
	}
	all, err := s.Catalog.MaterializedTables()
	e := all.WithIndex(path)
	switch {
	case err != nil:
		return err
	case e == nil && d.IfExists:
		s.config.Notes("there is no index " + path[2])
		return nil
	case e == nil:
		return ast.Errorf(d.Name, "there is no index %s: SHOW INDEXES lists them", path[2])
	}
	err = s.changeStorage(ctx, engine, e, func(stored *catalog.Entry) (*catalog.Entry, error) {
		m := *stored.Materialized
		m.Indexes = slices.DeleteFunc(slices.Clone(m.Indexes), func(x catalog.Index) bool { return x.Name == path[2] })
		return stored.With(m), nil
	})
	if err == nil {
		s.config.Notes("index " + path[2] + " is dropped")
	}
	return err
}

// showIndexes lists those of a table, or of the current database.
func (s *Session) showIndexes(ctx context.Context, st *ast.Show) error {
	c, d := s.Catalog.Current()
	under := []string{c, d}
	if st.Name != nil {
		e, _, err := s.findMaterialized(*st.Name)
		if err != nil {
			return err
		}
		under = e.Path
	}
	all, err := s.Catalog.MaterializedTables()
	if err != nil {
		return err
	}
	engine, _ := s.config.Engine.(Materializer)
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
		e := all.ByName[name]
		for _, x := range e.Materialized.Indexes {
			if slices.Equal(e.Path[:len(under)], under) {
				state := "INCOMPLETE"
				if engine != nil && s.hasIndex(ctx, engine, e, x.Name) {
					state = "READY"
				}
				rows = append(rows, []string{x.Name, e.Path[2], x.ColumnsText(func(name string) string { return name }), state})
			}
		}
	}
	return s.rows([]string{"index name", "table name", "columns", "state"}, rows)
}

package session

import (
	"cmp"
	"context"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// TableStatus says how current a materialized table is.
type TableStatus struct {
	// Job refreshes the table, or has last. Running says that it has not ended.
	Job             string
	Running, Failed bool
	// Location is that of the last checkpoint, which was Completed then; "" if there is none.
	Location  string
	Completed time.Time
	// Filling says why that checkpoint does not have the complete table, and Stale why it lacks input for another reason
	// than the table's freshness. Both are empty for a table that is up to date.
	Filling, Stale string
	// Finished says that the job has read all of its input.
	Finished bool
}

// state is the word for a status in SHOW MATERIALIZED TABLES.
func (t TableStatus) state(m *catalog.Materialized) string {
	switch {
	case t.Failed:
		return "FAILED"
	case m.Suspended || !m.Full && !t.Running && !t.Finished:
		return "SUSPENDED"
	case t.Filling != "":
		return "FILLING"
	case t.Stale != "":
		return "STALE"
	case m.Full:
		return "SCHEDULED"
	case t.Finished:
		return "FINISHED"
	}
	return "RUNNING"
}

// showMaterialized lists some materialized tables of the database of st, with their status.
func (s *Session) showMaterialized(ctx context.Context, st *ast.Show, names [][]string) error {
	c, d := s.listedPlace(st)
	var rows [][]string
	for _, name := range names {
		e, err := s.Catalog.Materialized([]string{c, d, name[0]})
		if err != nil {
			return err
		} else if e != nil {
			rows = append(rows, append(name, s.statusColumns(ctx, e)...))
		}
	}
	return s.rows([]string{listedAs[st.What], "state", "age", "job id", "error"}, rows)
}

func (s *Session) statusColumns(ctx context.Context, e *catalog.Entry) []string {
	var t TableStatus
	engine, err := s.materializer()
	if err == nil {
		t, err = engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
	}
	if err != nil {
		return []string{"UNKNOWN", null, e.Materialized.Job(), err.Error()}
	}
	age := null
	if t.Filling == "" && !t.Completed.IsZero() {
		age = max(time.Since(t.Completed), 0).Round(time.Second).String()
	}
	if d := e.Materialized.Dataflow; t.Failed && d.Member(e.Name()) != nil && len(d.Members) > 1 && !d.Member(e.Name()).Detached {
		t.Stale += "; if the query of one table has failed, SUSPEND or DROP that table, and the others of the job go on"
	}
	return []string{t.state(e.Materialized), age, t.Job, cmp.Or(t.Stale, t.Filling, null)}
}

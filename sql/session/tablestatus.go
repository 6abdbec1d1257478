package session

import (
	"cmp"
	"context"
	"time"

	"github.com/weirstream/weir/internal/units"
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
	// Failing says that the table lacks only the rows for which its query, or one beneath it, fails. Stale has one of the errors.
	Failing bool
	// Finished says that the job has read all of its input.
	Finished bool
	// Replacing says that the job has ended, and is about to get a successor.
	Replacing bool
	// Lag is the time from the source's last commit to the checkpoint that first had it; 0 if it is not known.
	Lag time.Duration
	// Size is that of the rows in the checkpoint, in bytes.
	Size int64
}

// State is the word for a status in SHOW MATERIALIZED TABLES.
func (t TableStatus) State(m *catalog.Materialized) string {
	switch {
	case m.Failure != "" || t.Failed && !t.Replacing:
		return "FAILED"
	case m.Suspended || !m.Full && !t.Running && !t.Finished && !t.Replacing:
		return "SUSPENDED"
	case t.Failing:
		return "FAILED"
	case t.Filling != "":
		return "FILLING"
	case t.Stale != "" || t.Replacing:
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
	hurried := map[string]bool{} // by dataflow
	for _, name := range names {
		path := []string{c, d, name[0]}
		if e, _ := s.Catalog.Entry(path); e.IsQueued() { // Materialized reports the error
			m := e.Materialized
			if engine, ok := s.config.Engine.(queueHurrier); ok && m.Failure == "" && !hurried[m.Queued] { // clients poll to wait for a table
				engine.HurryQueue(ctx, e.Name(), m.ID)
				hurried[m.Queued] = true
			}
			rows = append(rows, append(name, QueuedStatus.State(m), null, null, null, null, cmp.Or(m.Failure, QueuedStatus.Filling)))
			continue
		}
		e, err := s.Catalog.Materialized(path)
		if err != nil {
			return err
		} else if e != nil {
			rows = append(rows, append(name, s.statusColumns(ctx, e)...))
		}
	}
	return s.rows([]string{listedAs[st.What], "state", "age", "lag", "size", "job id", "error"}, rows)
}

func (s *Session) statusColumns(ctx context.Context, e *catalog.Entry) []string {
	var t TableStatus
	engine, err := s.materializer()
	if err == nil {
		t, err = engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
	}
	if err != nil {
		return []string{"UNKNOWN", null, null, null, e.Materialized.Job(), err.Error()}
	}
	age, lag, size := null, null, null
	if t.Filling == "" && !t.Completed.IsZero() {
		age = max(time.Since(t.Completed), 0).Round(time.Second).String()
	}
	if t.Filling == "" && t.Lag > 0 {
		lag = t.Lag.String()
	}
	if t.Location != "" && !e.Materialized.External {
		size = units.Size(t.Size)
	}
	return []string{t.State(e.Materialized), age, lag, size, t.Job, cmp.Or(t.Stale, t.Filling, null)}
}

package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session/internal/materialized"
)

// Each change restarts the job of a dataflow, at a cost that grows with its members. So a CREATE that closely follows another change of a
// large dataflow only checks its table, and stores it as queued. The leader adds all queued tables in one change (queuestart.go). This
// file has the statements' side of that.

const (
	// queuesFrom is the number of members from which a dataflow queues new tables. A smaller one restarts in about a tenth of a second.
	queuesFrom = 16
	// seriesGap is for how long after its last change it does so.
	seriesGap = 30 * time.Second
)

// QueuedStatus is that of a queued table.
var QueuedStatus = TableStatus{Running: true, Filling: "it is queued, and about to join its job"}

// errQueued ends the start of a table that was queued instead.
var errQueued = errors.New("the table is queued")

// queueOf returns a table of the dataflow for which e can be queued, and that dataflow's ID. The result is nil unless e reads only what
// that dataflow has or will have, and gets the same rows whenever it starts. inSeries says that the dataflow is queueing tables now.
func (s *Session) queueOf(e *catalog.Entry) (neighbour *catalog.Entry, dataflow string, inSeries bool) {
	if e.Materialized.Start != nil {
		return nil, "", false
	}
	for _, in := range e.Materialized.Inputs {
		if in.Kind != catalog.InputMaterialized && in.Slots == nil && !in.Streams {
			continue
		}
		neighbour = s.providerOf(in)
		id, queues := queueAt(neighbour)
		if id == "" || dataflow != "" && id != dataflow {
			return nil, "", false
		}
		dataflow, inSeries = id, inSeries || queues
	}
	return neighbour, dataflow, inSeries
}

// providerOf returns a table whose dataflow could give a new member all rows of an input, or nil.
func (s *Session) providerOf(in catalog.Input) (e *catalog.Entry) {
	// After an error the table is not queued, and its start reports the error.
	switch {
	case in.Plain && in.Kind == catalog.InputMaterialized:
		e, _ = s.Catalog.Entry(in.Path) // see above
	case isCopied(in) && len(in.Slots) == 1 && s.Catalog.CanCopyAgain(in):
		copies := func(other catalog.Input) bool { return other.Capture != "" && !other.Lost && sharesSlot(in, other) }
		reads := func(other *catalog.Entry) bool {
			return other.IsAttached() && slices.ContainsFunc(other.Materialized.Inputs, copies)
		}
		e, _ = s.Catalog.FindStarted(in.Slots[0].Name, reads) // see above
	}
	return e
}

// queueAt returns the ID of the dataflow that refreshes e or is about to, or "". e may be nil.
func queueAt(e *catalog.Entry) (dataflow string, inSeries bool) {
	switch {
	case e == nil || e.Materialized == nil || e.Materialized.Failure != "":
		return "", false
	case e.IsQueued():
		return e.Materialized.Queued, true
	case e.Materialized.Dataflow == nil || !e.IsAttached():
		return "", false
	}
	d := e.Materialized.Dataflow
	return d.ID, len(d.Members) >= queuesFrom && time.Since(d.Changed).Abs() < seriesGap
}

// queued returns e as it is stored in the queue of a dataflow. Input.From marks the members that it reads.
func queued(e *catalog.Entry, dataflow string) catalog.Materialized {
	m := *e.Materialized
	m.Queued, m.Failure, m.Inputs = dataflow, "", slices.Clone(m.Inputs)
	for i, in := range m.Inputs {
		if in.Kind == catalog.InputMaterialized {
			m.Inputs[i].From = in.Name()
		}
	}
	return m
}

// tryQueue reports whether it has queued the new table e. If the plan or the leader refuses that, the ordinary start tells the user why.
func (s *Session) tryQueue(e *catalog.Entry) bool {
	neighbour, dataflow, inSeries := s.queueOf(e)
	if !inSeries {
		return false
	}
	var warnings []string
	planner, m := s.quietSession(), queued(e, dataflow)
	planner.config.Unused = func(text string) { warnings = append(warnings, text) }
	if planner.planAlone(e.With(m), neighbour.Materialized.Settings) != nil || s.Catalog.PutMaterialized(e, "", m) != nil {
		return false
	}
	for _, text := range warnings {
		s.warn(text)
	}
	return true
}

// planAlone plans a queued table as its dataflow will, but without the other members. common are the settings of one of those.
func (s *Session) planAlone(e *catalog.Entry, common map[string]string) error {
	m, members := *e.Materialized, map[string]*catalog.Entry{}
	m.Settings, m.Inputs, s.flow = s.memberSettings(m.Settings, common), slices.Clone(m.Inputs), materialized.NewDataflow("")
	for i := range m.Inputs {
		in := &m.Inputs[i]
		if in.Kind == catalog.InputMaterialized {
			member, err := s.Catalog.Entry(in.Path)
			if err != nil || member == nil || member.Materialized == nil {
				return cmp.Or(err, catalog.ErrChanged)
			}
			members[in.From] = member
			s.flow.Assume(in.From, catalog.Fields(member.Table), member.Materialized.Key)
		} else if in.Slots != nil {
			columns, key, err := in.CopiedColumns()
			if err != nil {
				return err
			}
			assignCopy(in, nil)
			s.flow.Assume(in.From, columns, key)
		}
	}
	_, err := s.resumedJob(e.With(m), "", members)
	return err
}

// awaitQueued implements catalog.Session.Await. The leader tells the status of a queued table only when it has added it to its job.
func (s *Session) awaitQueued(e *catalog.Entry) error {
	ctx := s.statement
	if ctx.Err() != nil { // it has ended, and a query is being described or looked up
		ctx = context.Background()
	}
	engine, err := s.materializer()
	if err == nil {
		_, err = engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
	}
	return err
}

// awaitInputs waits for the queued tables that e reads.
func (s *Session) awaitInputs(e *catalog.Entry) error {
	for _, in := range e.Materialized.Inputs {
		if in.Kind != catalog.InputMaterialized {
			continue
		}
		if _, err := s.Catalog.Materialized(in.Path); err != nil {
			return err
		}
	}
	return nil
}

// failedInQueue returns a table if the leader could not add it to its job, and otherwise nil.
func (s *Session) failedInQueue(name ast.Name) *catalog.Entry {
	e, _ := s.Catalog.Find(name) // the statement then looks for it again, and reports the error
	if !e.IsQueued() || e.Materialized.Failure == "" {
		return nil
	}
	return e
}

// requeue is RESUME for such a table. It has no state, so it is planned from the present definitions.
func (s *Session) requeue(old *catalog.Entry) error {
	e, shares, err := s.analyzed(old)
	if err != nil {
		return err
	}
	neighbour, dataflow, _ := s.queueOf(e)
	if !shares || neighbour == nil {
		return fmt.Errorf("the inputs of materialized table %s are suspended, or are no longer in one job: RESUME them, or drop this table "+
			"and create it again", e.Path[2])
	}
	if err := s.Catalog.PutMaterialized(e, old.Text, queued(e, dataflow)); err != nil {
		return err
	}
	_, err = s.Catalog.Materialized(e.Path)
	if err == nil {
		s.config.Notes("materialized table " + e.Path[2] + " is resumed")
	}
	return err
}

// dropFailedInQueue drops a table that has only its entry. Its readers have failed too, and stay so.
func (s *Session) dropFailedInQueue(e *catalog.Entry) error {
	err := s.Catalog.DropMaterialized(e)
	if err == nil {
		s.config.Notes("materialized table " + e.Path[2] + " is dropped")
	}
	return err
}

// awaitReaders waits for the queue if a name is that of a materialized table, which queued ones may read.
func (s *Session) awaitReaders(name ast.Name) error {
	e, _ := s.Catalog.Find(name) // the statement then looks for it again, and reports the error
	if e == nil || e.Materialized == nil {
		return nil
	}
	return s.Catalog.AwaitQueue()
}

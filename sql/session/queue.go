package session

import (
	"cmp"
	"context"
	"errors"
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

// queueHurrier is a Materializer that can have a queued table added to its job now, without waiting for that.
type queueHurrier interface {
	HurryQueue(ctx context.Context, table, id string)
}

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
	m.Queued, m.Inputs = dataflow, slices.Clone(m.Inputs)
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
	if !inSeries || s.replaced != nil {
		return false
	}
	var warnings []string
	planner, m := s.quietSession(), queued(e, dataflow)
	planner.config.Unused = func(text string) { warnings = append(warnings, text) }
	m.Settings = planner.memberSettings(m.Settings, neighbour.Materialized.Settings)
	if planner.planAlone(e.With(m)) != nil {
		return false
	}
	if s.Catalog.PutMaterialized(e, "", m) != nil {
		// The queued tables go first, or this one could take their room in the catalog. They need the turn for that.
		if s.releaseTurn == nil {
			_ = s.Catalog.AwaitQueue(neighbour) // this table does not depend on them
		}
		return false
	}
	for _, text := range warnings {
		s.warn(text)
	}
	return true
}

// planAlone plans a queued table as its dataflow will, but without the other members.
func (s *Session) planAlone(e *catalog.Entry) error {
	m, members := *e.Materialized, map[string]*catalog.Entry{}
	m.Inputs, s.flow = slices.Clone(m.Inputs), materialized.NewDataflow("")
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
	engine, err := s.materializer()
	if err == nil {
		_, err = engine.TableStatus(s.statement, e.Name(), e.Materialized.ID)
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

// awaitReaders waits for the queued tables that may read the materialized table with a name, if there is one.
func (s *Session) awaitReaders(name ast.Name) error {
	e, _ := s.Catalog.Find(name) // the statement then looks for it again, and reports the error
	if e == nil || e.Materialized == nil {
		return nil
	}
	return s.Catalog.AwaitQueue(e)
}

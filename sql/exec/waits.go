package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// This file has what operators tell of the results that wait for event time: each is an operators.Waiter.

// dueTimes is a queue of timers.
type dueTimes interface {
	Next() (flow.Time, bool)
	Len() int
}

func waitsOf(kind string, dues dueTimes) operators.Waits {
	w := operators.Waits{Kind: kind, Next: flow.MaxTime, Count: int64(dues.Len())}
	if next, ok := dues.Next(); ok {
		w.Next = next.Add(1)
	}
	return w
}

func (g *group) Waits() (operators.Waits, bool) {
	return waitsOf("window", g.dues), g.spec.Due >= 0 && !g.spec.Clock
}

func (o *storedGroup) Waits() (operators.Waits, bool) { return operators.Waits{}, false }

func (o *panes) Waits() (operators.Waits, bool) {
	if o.window.Kind == Session {
		return waitsOf("session", o.dues), !o.byClock()
	}
	return waitsOf("window", o.dues), !o.byClock()
}

func (o *sessions) Waits() (operators.Waits, bool) {
	return waitsOf("session", o.dues), o.spec.Rowtime >= 0
}

func (o *temporal) Waits() (operators.Waits, bool) { return waitsOf("join", o.dues), !o.spec.Now }

func (r *rank) Waits() (operators.Waits, bool) {
	return waitsOf("timers", r.dues), r.spec.Due >= 0
}

func (m *match) Waits() (operators.Waits, bool) { return waitsOf("timers", m.dues), !m.spec.Clock }

func (o *over) Waits() (operators.Waits, bool) { return waitsOf("timers", o.dues), o.dues.Len() > 0 }

func (j *join) Waits() (operators.Waits, bool) {
	if j.spec.Kind == Inner && !j.spec.Windows { // its results wait for nothing
		return operators.Waits{Kind: "join", Next: flow.MaxTime}, j.spec.Interval && !j.spec.Clock
	}
	return waitsOf("join", j.dues), j.spec.Interval && !j.spec.Clock
}

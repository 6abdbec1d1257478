package web

import (
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file has the result of Judge, the one judgement of health. weir why, the overview, the metrics and the alerts only present it.

// HealthStatus sums up the health of a job or a materialized table.
type HealthStatus string

// The statuses.
const (
	StatusHealthy   HealthStatus = "healthy"
	StatusStarting  HealthStatus = "starting"  // it is being deployed, changed or filled
	StatusDegraded  HealthStatus = "degraded"  // output continues, but something needs attention
	StatusStalled   HealthStatus = "stalled"   // output has stopped, and continues when the cause is gone
	StatusFailed    HealthStatus = "failed"    // output has stopped until a user acts
	StatusSuspended HealthStatus = "suspended" // a user has stopped the table
	StatusEnded     HealthStatus = "ended"     // the job has ended as intended, or its failure was dealt with
)

// UnknownLag is the Condition.Lag that cannot be measured.
const UnknownLag = -1

// Condition is the judgement of one job or materialized table.
type Condition struct {
	Status HealthStatus `json:"status" enum:"healthy,starting,degraded,stalled,failed,suspended,ended"`
	// Lag is the age in milliseconds of the oldest input that readers cannot see yet: 0 if there is none, and -1 if it is unknown.
	Lag int64 `json:"lag"`
	// Causes are its problems, the most important first.
	Causes []Finding `json:"causes,omitempty"`
}

// JobHealth is the health of a job.
type JobHealth struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Condition
	// RetainedLog is how many bytes of log PostgreSQL keeps for its replication slot, also after its end.
	RetainedLog *int64 `json:"retained-log,omitempty"`
}

// TableHealth is the health of a materialized table.
type TableHealth struct {
	// Name is catalog.database.table. ShortName omits the default catalog and database.
	Name      string `json:"name"`
	ShortName string `json:"short-name"`
	// ID is the option id in its definition.
	ID string `json:"id"`
	// Job refreshes it, or did so last.
	Job string `json:"job"`
	// State is that of SHOW MATERIALIZED TABLES.
	State string `json:"state"`
	// Freshness is in milliseconds.
	Freshness int64 `json:"freshness"`
	// Refreshed is the time of its rows; 0 if it has none.
	Refreshed flow.Time `json:"refreshed" schema:"time"`
	// Size is in bytes.
	Size int64 `json:"size"`
	Condition
	// Answer is its first cause, or else describes its state.
	Answer Finding `json:"answer"`
}

// ClusterHealth is the response to GET /weir/v1/diagnosis.
type ClusterHealth struct {
	Now    flow.Time     `json:"now"`
	Jobs   []JobHealth   `json:"jobs"`   // the newest first
	Tables []TableHealth `json:"tables"` // by name
}

// Judgement is the result of Judge.
type Judgement struct {
	ClusterHealth
	// Diagnoses are in the order of Jobs, which is that of Facts.Jobs.
	Diagnoses []*Diagnosis
	// LostNodes and FullDisks are the problems of the cluster itself.
	LostNodes, FullDisks []Finding
}

// Judge determines the health of all jobs and tables. It is a pure function.
func Judge(facts *Facts) *Judgement {
	f := new(*facts)
	f.failedTables = failedByJob(f.Tables)
	out := &Judgement{
		ClusterHealth: ClusterHealth{Now: f.Now, Jobs: []JobHealth{}}, LostNodes: f.lostNodes(), FullDisks: f.fullDisks(nil),
	}
	byID := map[string]*Diagnosis{}
	for _, j := range f.Jobs {
		d := f.diagnose(j)
		out.Diagnoses, byID[j.ID] = append(out.Diagnoses, d), d
		out.Jobs = append(out.Jobs, JobHealth{ID: j.ID, Name: j.Name, Condition: d.Health, RetainedLog: j.retainedLog()})
	}
	out.Tables = f.judgeTables(byID)
	for i := range f.Tables {
		for _, id := range slices.Compact([]string{f.Tables[i].Job, f.Tables[i].SharedJob}) {
			if d := byID[id]; d != nil {
				d.Tables = append(d.Tables, out.Tables[i])
			}
		}
	}
	return out
}

// add appends a cause, unless f is nil, and worsens the status to that of the cause.
func (h *Condition) add(c cause, f *Finding) {
	if f == nil {
		return
	}
	found := *f
	found.Cause, found.Help = c.code, runbook+c.section
	h.Causes = append(h.Causes, found)
	worsening := []HealthStatus{StatusDegraded, StatusStalled, StatusFailed}
	staysEnded := h.Status == StatusEnded && c.status == StatusDegraded
	if !staysEnded && slices.Index(worsening, c.status) > slices.Index(worsening, h.Status) {
		h.Status = c.status
	}
}

// has reports whether one of some causes was found.
func (h *Condition) has(some ...cause) bool {
	return slices.ContainsFunc(h.Causes, func(f Finding) bool { return f.is(some...) })
}

package security

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// Event is a line of the audit log.
type Event struct {
	Time time.Time `json:"time"`
	// User and Method are empty if the authentication failed.
	User   string `json:"user,omitempty"`
	Method Method `json:"method,omitempty"`
	From   string `json:"from"`
	// Request is the HTTP method and the path. Queries and bodies may have secrets, and are left out.
	Request string `json:"request"`
	Permission
	// Job is the id of the job that the request has started.
	Job string `json:"job,omitempty"`
	// Result is done, failed, denied or unauthenticated. Record derives it from Status.
	Result string `json:"result"`
	Status int    `json:"status"`
	Reason string `json:"reason,omitempty"`
	// Omitted counts the failed authentications before this one that were not recorded.
	Omitted int `json:"omitted,omitempty"`
}

// EventOf begins the event of a request.
func EventOf(r *http.Request, u User) Event {
	return Event{User: u.Name, Method: u.Method, From: r.RemoteAddr, Request: fmt.Sprintf("%.16s %.256s", r.Method, r.URL.Path)}
}

// maxAnonymous is how many failed authentications are recorded each second. Without a limit, anybody could push the other events out
// of the rotated log.
const maxAnonymous = 2

type auditLog struct {
	// mu guards what follows, and the writer.
	mu                 sync.Mutex
	second             int64
	anonymous, omitted int
	failing            bool
}

// Record appends e to the audit log. A failure to write is logged, and does not stop the node.
func (g *Guard) Record(e Event) {
	e.Time, e.Name, e.Reason = wallTime(g.Clock).UTC(), fmt.Sprintf("%.512s", e.Name), fmt.Sprintf("%.512s", e.Reason)
	switch {
	case e.Status == http.StatusUnauthorized:
		e.Result = "unauthenticated"
	case e.Status == http.StatusForbidden:
		e.Result = "denied"
	case e.Status >= http.StatusBadRequest || e.Status == 0:
		e.Result = "failed"
	default:
		e.Result = "done"
	}
	a := &g.audit
	a.mu.Lock()
	defer a.mu.Unlock()
	if e.Status == http.StatusUnauthorized {
		if a.second != e.Time.Unix() {
			a.second, a.anonymous = e.Time.Unix(), 0
		}
		if a.anonymous++; a.anonymous > maxAnonymous {
			a.omitted++
			return
		}
		e.Omitted, a.omitted = a.omitted, 0
	}
	err := json.NewEncoder(g.Audit).Encode(e)
	if err != nil && !a.failing {
		g.Log.Error("cannot write the audit log: events are lost until this is fixed", "error", err)
	}
	a.failing = err != nil
}

package web

import (
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/security"
)

// RunningQuery describes the actor of a query.
type RunningQuery struct {
	// User is empty in a cluster without users.
	User string `json:"user,omitempty"`
	// Text has no secrets. It is empty for all but the query's user and admins.
	Text    string    `json:"text,omitempty"`
	Started flow.Time `json:"started" schema:"time"`
	// Memory and Disk are the bytes that it holds.
	Memory int64 `json:"memory"`
	Disk   int64 `json:"disk"`
}

var administer = security.Permission{Action: security.Administer, Kind: security.Cluster}

// ControlsQueries reports whether u may read and cancel the queries of owner. guard is nil in a cluster without users.
func ControlsQueries(guard *security.Guard, u security.User, owner string) bool {
	return guard == nil || u.Name == owner || guard.Authorize(u, administer, nil) == nil
}

func (r *request) controls(q *RunningQuery) bool {
	u, _ := security.UserOf(r.Context())
	return ControlsQueries(r.server.cfg.Guard, u, q.User)
}

// hideQuery removes the text of another user's query.
func (r *request) hideQuery(a *Actor) {
	if a.Query != nil && !r.controls(a.Query) {
		a.Query = new(*a.Query)
		a.Query.Text = ""
	}
}

// killPermission returns the permission that a request to kill an actor needs. For the actor of a query, the right to run SQL is enough at
// this point. Only the query's node knows its user, so authorizeKill checks the user there.
func killPermission(r *request) security.Permission {
	u, known := security.UserOf(r.Context())
	if known && strings.Contains(r.pid(), "/query/") && r.server.cfg.Guard.Authorize(u, administer, nil) != nil {
		return sqlPermission(r)
	}
	return administer
}

// authorizeKill confines a user who is no admin to ending their own queries.
func (r *request) authorizeKill(k Kill) error {
	if r.server.cfg.Guard == nil || r.needed == administer {
		return nil
	}
	a, err := r.cluster().Actor(r.Context(), r.pid())
	if err != nil {
		return r.ownerOf(err)
	}
	if a.Query == nil || !r.controls(a.Query) || k.Mode == Hang {
		const reason = "users may only end their own queries: this needs the role admin"
		r.event().Reason = reason
		return &Forbidden{reason}
	}
	return nil
}

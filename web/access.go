package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/security"
)

// This file applies Config.Guard. Every route passes authorize, at the node that the client has asked and again at any node to which
// the request is forwarded. The first of them writes to the audit log. The leader also does when it starts a job, or
// sends the passwords of tables.

// permission is what a request needs. The name of a job is still as the client wrote it.
func (r *request) permission() security.Permission {
	switch {
	case r.route.needs != nil:
		return r.route.needs(r)
	case r.route.method != get:
		return onCluster(security.Administer)(r)
	case r.PathValue("jobid") != "":
		return onJob(security.View)(r)
	}
	return onCluster(security.View)(r)
}

// onCluster is the route.needs of an action on the whole cluster.
func onCluster(a security.Action) func(*request) security.Permission {
	return func(*request) security.Permission { return security.Permission{Action: a, Kind: security.Cluster} }
}

// onJob is the route.needs of an action on the job in the path.
func onJob(a security.Action) func(*request) security.Permission {
	return func(r *request) security.Permission {
		return security.Permission{Action: a, Kind: security.Job, Name: r.PathValue("jobid")}
	}
}

// onProgram is the route.needs of an action on the program, executable or jar in the path.
func onProgram(a security.Action) func(*request) security.Permission {
	return func(r *request) security.Permission {
		name := cmp.Or(r.PathValue("program"), r.PathValue("digest"), r.jarDigest())
		return security.Permission{Action: a, Kind: security.Program, Name: name}
	}
}

// objectName splits a key of the catalog into the kind of object and its name with dots.
func objectName(key string) (kind, name string) {
	kind, path, _ := strings.Cut(key, "\x00")
	return kind, strings.ReplaceAll(path, "\x00", ".")
}

// authenticate returns r with its user, or answers it and returns nil.
func (s *Server) authenticate(w *sentWriter, r *http.Request) *http.Request {
	u, err := s.cfg.Guard.Authenticate(r)
	if err != nil {
		if !errors.Is(err, security.ErrNoCredentials) { // browsers and Kerberos clients first ask without any
			w.event = new(security.EventOf(r, u))
			w.event.Reason = err.Error()
		}
		s.cfg.Guard.Challenge(w.Header())
		s.refuse(w, r, http.StatusUnauthorized, err.Error())
		return nil
	}
	w.event = new(security.EventOf(r, u))
	return r.WithContext(context.WithValue(security.WithUser(r.Context(), u), eventKey{}, w.event))
}

type eventKey struct{}

// event is the audit event of r. It is never nil.
func (r *request) event() *security.Event {
	if e, ok := r.Context().Value(eventKey{}).(*security.Event); ok {
		return e
	}
	return new(security.Event)
}

// audit records a request that was refused, or that did more than view.
func (s *Server) audit(w *sentWriter, r *http.Request) {
	e := w.event
	if e == nil {
		return
	}
	onlyKnownHere := e.Job != "" || e.Action == security.Use
	if r.Header.Get(forwardedHeader) != "" && s.cfg.Guard.FromCluster(r) && !onlyKnownHere {
		return
	}
	if e.Status = w.status; e.Reason != "" || e.Action != "" && e.Action != security.View {
		s.cfg.Guard.Record(*e)
	}
}

// authorize returns nil if the user may make the request.
func (r *request) authorize() error {
	if r.server.cfg.Guard == nil || r.route.open {
		return nil
	}
	u, _ := security.UserOf(r.Context())
	p, e := r.permission(), r.event()
	e.Permission, r.needed = p, p
	ref := p.Name
	job := sync.OnceValues(func() (Job, error) { return r.lookUpJob(ref) })
	if p.Kind == security.Job && u.Method != security.ByCluster && r.server.cfg.Guard.DependsOnNames() {
		// A policy for an id must also hold for the other names of that job.
		if j, err := job(); err == nil {
			p.Name, e.Name = j.ID, j.ID
		} else if status(err) != http.StatusNotFound {
			return err
		}
	}
	err := r.server.cfg.Guard.Authorize(u, p, func() (string, error) {
		j, err := job()
		return j.Owner, err
	})
	if errors.As(err, new(*security.Denied)) {
		e.Reason = err.Error()
		return &Forbidden{err.Error()}
	}
	if err == nil && r.route.polls != nil && r.route.polls(r) {
		e.Action = security.View
	}
	return err
}

// recheckTime is how long the credentials of a request without an end count as checked.
const recheckTime = time.Second

// recheck returns an error if the user has lost the permission for a request that is not about a job.
func (r *request) recheck() (err error) {
	guard := r.server.cfg.Guard
	u, known := security.UserOf(r.Context())
	if known && u.Method != security.ByKerberos { // a ticket cannot be presented twice
		u, err = guard.Authenticate(r.Request)
	}
	if !known || err != nil {
		return err
	}
	return guard.Authorize(u, r.needed, nil)
}

// lookUpJob finds a job here, or asks the leader for it.
func (r *request) lookUpJob(ref string) (j Job, err error) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTime)
	defer cancel()
	err = r.server.leading(r)
	if to, ok := errors.AsType[*NotLeader](err); ok && to.Leader != "" {
		err = r.server.ask(ctx, Member{HTTP: to.Leader}, "/weir/v1/jobs/"+url.PathEscape(ref), &j)
		if refused, ok := errors.AsType[*refusal](err); ok && refused.status == http.StatusNotFound {
			return j, &NotFound{refused.text}
		} else if err != nil {
			return j, Unavailablef("cannot ask the leader who owns the job: %v; ask again", err)
		}
		return j, nil
	}
	if err == nil {
		ref, err = jobID(ctx, r.cluster(), ref)
	}
	if err != nil {
		return j, err
	}
	return r.cluster().Job(ctx, ref)
}

// permitted returns the objects of the catalog on which the user may do an action. Databases have no secrets, and are always there.
// refused has the refusals for those that the rules for tables withhold.
func (r *request) permitted(all map[string]string, action security.Action) (some, refused map[string]string, _ error) {
	u, ok := security.UserOf(r.Context())
	if !ok {
		return all, nil, nil
	}
	some, refused = map[string]string{}, map[string]string{}
	rights, filter := r.server.cfg.Guard.For(u), r.errorFilter()
	for key, text := range all {
		kind, name := objectName(key)
		err := rights.Authorize(security.Permission{Action: action, Kind: security.Table, Name: name}, nil)
		switch denied, isDenied := errors.AsType[*security.Denied](err); {
		case kind == "database" || err == nil:
			some[key] = filter.Definition(key, text)
		case !isDenied:
			return nil, nil, err
		case denied.ByOwner:
			refused[key] = err.Error()
		}
	}
	return some, refused, nil
}

// maySeeRecords reports whether the user may read the state or the traces of j.
func (r *request) maySeeRecords(j *Job) bool {
	u, ok := security.UserOf(r.Context())
	return !ok || r.server.cfg.Guard.For(u).SeesRecordsOf(j.ID, func() (string, error) { return j.Owner, nil })
}

// hideRecords removes what j quotes of its records, unless the user may see them.
func (r *request) hideRecords(j *Job) {
	if r.maySeeRecords(j) {
		return
	}
	j.StoppedTables = withoutReasons(j.StoppedTables)
	j.Vertices = slices.Clone(j.Vertices)
	for i := range j.Vertices {
		v := &j.Vertices[i]
		v.Subtasks = slices.Clone(v.Subtasks)
		for k := range v.Subtasks {
			v.Subtasks[k].HotKeys, v.Subtasks[k].CostlyKeys, v.Subtasks[k].RejectReason = nil, nil, ""
		}
	}
}

// passUser makes a request to another node act for the user of its context. The client's own credentials stay here.
func passUser(out *http.Request) {
	out.Header.Del(security.UserHeader)
	out.Header.Del("Cookie")
	if u, ok := security.UserOf(out.Context()); ok {
		out.Header.Set(security.UserHeader, u.Encode())
	}
}

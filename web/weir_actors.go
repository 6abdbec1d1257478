package web

import (
	"errors"
	"net/http"
	"strings"
	"time"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/actors", answer: getActors, out: ActorList{},
			doc: "The actors of all processes.",
			query: []param{
				localParam,
				{name: "job", kind: "string", doc: "Only actors of this job."},
				{name: "kind", kind: "string", doc: "Only actors of this kind."},
			},
		},
		route{
			method: get, path: "/weir/v1/actors/{pid}", answer: getActor, out: ActorDetail{},
			doc: "One actor with its lanes, recent events and restarts.",
		},
		route{
			method: post, path: "/weir/v1/actors/{pid}/kill", answer: postKill, in: KillRequest{}, status: http.StatusAccepted,
			out: empty{}, needs: killPermission,
			doc: "Inject a fault into an actor. That ends a query, which its own user may do too.",
		},
	)
}

// ActorList is the answer to GET /weir/v1/actors: the trees of the processes one behind the other, this one's first, then
// those of the others by member.
type ActorList struct {
	Actors []Actor `json:"actors"`
	// Errors are those of members that did not answer, by name: their actors are not in the list.
	Errors map[string]string `json:"errors,omitempty"`
}

// KillRequest is the body of POST /weir/v1/actors/{pid}/kill.
type KillRequest struct {
	Mode KillMode `json:"mode"` // panic, stop or hang
	// For is how long it hangs, such as "5s".
	For string `json:"for,omitempty"`
}

// maxActors are in one answer; beyond it a job or kind must be named.
const maxActors = 100_000

func getActors(r *request) (reply, error) {
	local, err := r.flag("local")
	if err != nil {
		return reply{}, err
	}
	own, err := r.cluster().Actors(r.Context())
	if err != nil {
		return reply{}, err
	}
	self := r.cluster().Self().Member
	out := ActorList{Actors: []Actor{}}
	keep := r.actorFilter()
	for _, a := range own {
		a.Member = self
		r.hideQuery(&a)
		if keep(&a) {
			out.Actors = append(out.Actors, a)
		}
	}
	if local || r.forwarded() {
		return ok(out)
	}
	parts, err := askAll[ActorList](r.Context(), r.server, "/weir/v1/actors?local=true")
	if err != nil {
		return reply{}, err
	}
	for i := range parts {
		p := &parts[i]
		out.Errors = noteError(out.Errors, p.member.Name, p.err)
		for _, a := range p.value.Actors {
			a.Member = p.member.Name
			r.hideQuery(&a)
			if keep(&a) {
				out.Actors = append(out.Actors, a)
			}
		}
	}
	if len(out.Actors) > maxActors {
		return reply{}, Invalidf("%d actors, the limit is %d: ask for ?job= or ?kind=", len(out.Actors), maxActors)
	}
	return ok(out)
}

// actorFilter keeps those of ?job= and ?kind=.
func (r *request) actorFilter() func(*Actor) bool {
	job, kind := r.URL.Query().Get("job"), r.URL.Query().Get("kind")
	return func(a *Actor) bool {
		return (job == "" || a.Job == job || a.Job != "" && FlinkJobID(a.Job) == job) && (kind == "" || a.Kind == kind)
	}
}

func getActor(r *request) (reply, error) {
	a, err := r.cluster().Actor(r.Context(), r.pid())
	if err != nil {
		return reply{}, r.ownerOf(err)
	}
	a.Member = r.cluster().Self().Member
	r.hideQuery(&a.Actor)
	a.Inputs, a.Channels = append([]Lane{}, a.Inputs...), append([]Output{}, a.Channels...)
	a.Events, a.History, a.Notes = append([]ActorEvent{}, a.Events...), append([]ActorRestart{}, a.History...), append([]string{}, a.Notes...)
	return ok(a)
}

func (r *request) pid() string { return r.PathValue("pid") }

// ownerOf turns the NotFound of an actor that lives elsewhere into where that is.
func (r *request) ownerOf(err error) error {
	notFound := (*NotFound)(nil)
	if !errors.As(err, &notFound) || r.forwarded() {
		return err
	}
	address, _, found := strings.Cut(r.pid(), "/")
	if !found || address == "" {
		return Invalidf("%.256q is not a PID: it is address/name, as GET /weir/v1/actors lists them", r.pid())
	}
	members, listErr := r.cluster().Members(r.Context())
	if listErr != nil {
		return listErr
	}
	for _, m := range members {
		if m.Control != address || m.State == "dead" || m.State == "left" {
			continue
		}
		if m.Self {
			return err
		}
		return r.at(m)
	}
	return NotFoundf("no live member has the address %.128q: GET /weir/v1/members lists them", address)
}

func postKill(r *request) (reply, error) {
	var b KillRequest
	if err := r.decode(&b, true); err != nil {
		return reply{}, err
	}
	k, err := b.kill()
	if err == nil {
		err = r.authorizeKill(k)
	}
	if err != nil {
		return reply{}, err
	}
	if err := r.cluster().KillActor(r.Context(), r.pid(), k); err != nil {
		return reply{}, r.ownerOf(err)
	}
	return accepted(empty{})
}

func (b *KillRequest) kill() (Kill, error) {
	k := Kill{Mode: b.Mode}
	switch b.Mode {
	case Panic, StopActor:
		if b.For != "" {
			return k, Invalidf("for is only for mode hang")
		}
		return k, nil
	case Hang:
	default:
		return k, Invalidf("mode %.32q: it must be panic, stop or hang", string(b.Mode))
	}
	d, err := time.ParseDuration(b.For)
	if err != nil || d <= 0 || d > MaxHang {
		return k, Invalidf("for %.32q: it must be a time such as 5s, at most %v", b.For, MaxHang)
	}
	k.For = d
	return k, nil
}

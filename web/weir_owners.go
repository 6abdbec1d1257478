package web

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"

	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/owners", leader: true, answer: getOwners, out: OwnedList{},
			doc: "The owners of the jobs that have not ended, and of the objects of the catalog.",
			query: []param{
				{name: "job", kind: "string", doc: "Limits the answer to the job with this id, which may have ended."},
				{name: "object", kind: "string", doc: "Limits the answer to the object with this full name and its inputs; * is all objects."},
			},
		},
		route{
			method: post, path: "/weir/v1/owners", leader: true, answer: postOwner, needs: transferPermission, in: Transfer{}, out: OwnedList{},
			doc: "Give a job or an object to another owner. It takes the rights of both owners, or the role admin. The answer lists all " +
				"that was transferred.",
		},
	)
}

// Owners is a Cluster that knows who owns jobs and objects of the catalog. Leader only.
type Owners interface {
	// ListOwners takes the parameters of GET /weir/v1/owners.
	ListOwners(ctx context.Context, job, object string) ([]Owned, error)
	// TransferOwner checks the rights of the user of ctx. It may be repeated.
	TransferOwner(ctx context.Context, t Transfer) ([]Owned, error)
}

var optionalOwners = declareOptional[Owners]("this node records no owners")

// Owned is a job or an object of the catalog, with its owner.
type Owned struct {
	// Kind is job, table, model, database or catalog. A view is a table.
	Kind string `json:"kind"`
	// Name is the id of a job, or the full name of an object.
	Name string `json:"name"`
	// Owner is a user, or group: and the name of a group.
	Owner string `json:"owner,omitempty"`
	// Tables are the objects that a view or a materialized table reads, or the materialized tables that a job refreshes.
	Tables []string `json:"tables,omitempty"`
	// Open says that every operator may alter it, because the access file has no teams.
	Open bool `json:"open,omitempty"`
	// Unreadable says why the object cannot be decrypted. Its owner and its inputs are unknown then.
	Unreadable string `json:"unreadable,omitempty"`
}

// Permission is the right to change o.
func (o Owned) Permission() security.Permission {
	if o.Kind == string(security.Job) {
		return security.Permission{Action: security.Control, Kind: security.Job, Name: o.Name}
	}
	return security.Permission{Action: security.Alter, Kind: security.Table, Name: o.Name}
}

// OwnedList is the answer to GET and POST /weir/v1/owners.
type OwnedList struct {
	Objects []Owned `json:"objects"`
}

// Transfer is the body of POST /weir/v1/owners.
type Transfer struct {
	// Job is an id, and Object a full name. Exactly one of them is set.
	Job    string `json:"job,omitempty"`
	Object string `json:"object,omitempty"`
	// To is a user, or group: and the name of a team.
	To string `json:"to"`
	// Shared agrees to transfer all materialized tables that share the job.
	Shared bool `json:"shared,omitempty"`
}

func transferPermission(r *request) security.Permission {
	var t Transfer
	_ = json.Unmarshal(r.body, &t) // the handler refuses a malformed body
	if t.Job != "" {
		return Owned{Kind: string(security.Job), Name: t.Job}.Permission()
	}
	return Owned{Name: t.Object}.Permission()
}

func getOwners(r *request) (reply, error) {
	c, err := optionalOwners.require(r)
	if err != nil {
		return reply{}, err
	}
	all, err := c.ListOwners(r.Context(), r.URL.Query().Get("job"), r.URL.Query().Get("object"))
	if err != nil {
		return reply{}, err
	}
	u, known := security.UserOf(r.Context())
	return ok(OwnedList{slices.DeleteFunc(append([]Owned{}, all...), func(o Owned) bool {
		view := o.Permission()
		view.Action = security.View
		return known && r.server.cfg.Guard.Authorize(u, view, func() (string, error) { return o.Owner, nil }) != nil
	})})
}

func postOwner(r *request) (reply, error) {
	c, err := optionalOwners.require(r)
	if err != nil {
		return reply{}, err
	}
	var t Transfer
	if err := r.decode(&t, true); err != nil {
		return reply{}, err
	}
	if (t.Job == "") == (t.Object == "") {
		return reply{}, Invalidf("name either a job or an object")
	}
	all, err := c.TransferOwner(r.Context(), t)
	if err != nil {
		return reply{}, err
	}
	return ok(OwnedList{all})
}

// LeadersOwners lists owners as the leader knows them. On the leader it calls local, and on another node it sends a request. job and
// object are the parameters of GET /weir/v1/owners. ctx must have no user.
func (s *Server) LeadersOwners(ctx context.Context, local Owners, job, object string) ([]Owned, error) {
	var list OwnedList
	err := s.OnLeader(ctx, func(leader string) (err error) {
		if leader == "" {
			list.Objects, err = local.ListOwners(ctx, job, object)
			return err
		}
		return s.ask(ctx, Member{HTTP: leader}, "/weir/v1/owners?"+url.Values{"job": {job}, "object": {object}}.Encode(), &list)
	})
	refused, answered := errors.AsType[*refusal](err)
	switch oldLeader := answered && refused.status == http.StatusNotFound; {
	case oldLeader && s.cfg.Guard.HasTeams():
		return nil, Unavailablef("the access file has teams or tables, and the leader runs a release without them: upgrade all nodes")
	case err != nil && !oldLeader:
		return nil, Unavailablef("cannot ask the leader for the owners of tables: %v; ask again", err)
	}
	return list.Objects, nil
}

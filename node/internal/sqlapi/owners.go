package sqlapi

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/web"
)

// This file has the parts of ownership that need SQL's parser or catalog. A materialized table has an owner, and may also have an author:
// the user with whose rights the leader refreshes it. The author is recorded in a signed first line of the definition.

// define parses an object of the catalog, for api.SQL.Define. It returns the object's inputs and, for a materialized table, its jobs.
func define(key, text string) api.Definition {
	inputs, m := catalog.Reads(key, text)
	if m == nil {
		return api.Definition{Inputs: inputs}
	}
	d := api.Definition{Inputs: inputs, Materialized: true, Refilling: m.Previous != nil, Jobs: m.Held()}
	d.StoredNames = m.StoredNames(web.ChangedObject{Key: key}.Name())
	if m.Dataflow != nil {
		d.Dataflow = m.Dataflow.ID
	}
	if m.Queued != "" {
		d.Dataflow, d.Queued = m.Queued, true
	}
	return d
}

// declared lists the tables and views that a job's script defines, and the catalogs of those tables, for api.SQL.Declared.
func declared(script string) (names []string) {
	all, _ := parser.ParseTolerant(script) // planning reports it
	for _, p := range all {
		switch def := p.Statement.(type) {
		case *ast.CreateTable:
			names = append(names, strings.Join(def.Name.Parts, "."))
			if len(def.Name.Parts) == 3 { // it may be an external catalog
				names = append(names, def.Name.Parts[0])
			}
		case *ast.CreateView:
			names = append(names, strings.Join(def.Name.Parts, "."))
		}
	}
	return names
}

// takesOver reports whether the new owner of a scheduled table has refreshed it, and so becomes its author. An admin never does.
func (a *Cluster) takesOver(u, author security.User, e *catalog.Entry, c web.ObjectChange) bool {
	return u.Is(author.ActsFor) && e.Materialized.Job() != catalog.Scheduled(c.Key, c.Old).Materialized.Job() &&
		a.Access.Guard.Authorize(u, security.Permission{Action: security.Administer, Kind: security.Cluster}, nil) != nil
}

// SignedFor implements api.TableChanger.
func (a *Cluster) SignedFor(owner, key, signed string) (string, error) {
	token, others, err := a.Access.Credentials.HTTPTokens()
	author, ok := authorOf(append(others, token), key, signed)
	if err != nil || !ok {
		return signed, err
	}
	author.ActsFor = owner
	_, text, _ := strings.Cut(signed, "\n")
	return sign(token, author, key, text), nil
}

// slotTaken is the error for a replication slot that another table reads. After a conflict a session plans again and joins that
// table, which is futile if its user cannot see it. u may be nil.
func (a *Cluster) slotTaken(u *security.User, slot string, by *catalog.Entry) error {
	text := fmt.Sprintf("the job of another materialized table reads the replication slot %s: set another 'slot.name'", slot)
	if u != nil {
		use := security.Permission{Action: security.Use, Kind: security.Table, Name: by.Name()}
		if err := a.Access.Guard.Authorize(*u, use, nil); err != nil {
			return &web.Forbidden{Text: fmt.Sprintf("%s (%v)", text, err)}
		}
	}
	return web.Conflictf("%s", text)
}

// PutRenamed implements catalog.Renamer.
func (s sessionCatalog) PutRenamed(from, key, text string) error {
	return catalog.PutRenamed(s.Store, from, key, text)
}

// tableOwners implements pgwire.Owners.
type tableOwners struct{ node *api.API }

// HasOwners implements pgwire.Owners.
func (o tableOwners) HasOwners() bool { return o.node.Access.Guard != nil }

// TableOwners implements pgwire.Owners.
func (o tableOwners) TableOwners() (map[string]string, error) {
	all, err := o.node.Access.HTTP.LeadersOwners(o.node.Ctx, o.node, "", "*")
	byName := map[string]string{}
	for _, object := range all {
		byName[object.Name] = object.Owner
	}
	return byName, err
}

package sqlapi

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web"
)

// define is api.SQL.Define.
func define(key, text string) api.Definition {
	inputs, m := catalog.Reads(key, text)
	if m == nil {
		return api.Definition{Inputs: inputs}
	}
	d := api.Definition{Inputs: inputs, Materialized: true, Refilling: m.Previous != nil, Jobs: m.Held()}
	if m.Dataflow != nil {
		d.Dataflow = m.Dataflow.ID
	}
	return d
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

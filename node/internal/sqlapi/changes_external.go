package sqlapi

import (
	"context"
	"encoding/json"

	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/tablechange"
	"github.com/weirstream/weir/web"
)

// This file has the steps of a statement that concern other systems: replication slots, and the tables of external catalogs.

// sessionOf returns a session with the rights of the user who has asked for a change. warn may be nil.
func (a *Cluster) sessionOf(ctx context.Context, p *leader.ChangePlan, warn func(string)) (*session.Session, error) {
	own, err := a.self()
	if err != nil {
		return nil, err
	}
	if p.User != nil {
		ctx = security.WithUser(ctx, *p.User)
	}
	cfg := a.sqlSession(ctx, own)
	cfg.Unused = warn
	return session.New(cfg), nil
}

// CheckWriters implements leader.TableChanger. It cancels no job, because those of two tables may have one name. A scheduled
// refresh ends by itself when it finds the change.
func (a *Cluster) CheckWriters(ctx context.Context, p *leader.ChangePlan) error {
	c, all, err := a.readChange(ctx, p)
	old := all.Stored[c.Subject]
	if err != nil || old == nil || !old.Materialized.External || !old.Materialized.Full { // other jobs share no rows
		return err
	}
	jobs, err := a.Jobs(ctx)
	for _, j := range jobs {
		if !j.State.Terminal() && j.Name == (session.TableJob{Table: c.Subject}).JobName() {
			return web.Unavailablef("job %s still refreshes the materialized table %s: wait for it, or cancel it", j.ID, c.Subject)
		}
	}
	return err
}

// dropStorage drops the rows that some tables have in external catalogs, apart from those that are kept.
func (a *Cluster) dropStorage(ctx context.Context, p *leader.ChangePlan, tables, kept map[string]*catalog.Entry) error {
	for name, e := range tables {
		if !e.Materialized.External || kept[name] != nil {
			continue
		}
		s, err := a.sessionOf(ctx, p, nil)
		if err == nil {
			err = s.Catalog.DropStorage(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CleanUp implements leader.TableChanger.
func (a *Cluster) CleanUp(ctx context.Context, p *leader.ChangePlan, done bool) (warnings []string) {
	warn := func(text string) { warnings = append(warnings, text) }
	var err error
	if done {
		err = a.releaseSlots(ctx, p, warn)
	} else {
		err = a.undoCreate(ctx, p)
	}
	if err != nil {
		warn("a replication slot, or a table of an external catalog, may remain although nothing needs it: " + err.Error())
	}
	return warnings
}

func (a *Cluster) releaseSlots(ctx context.Context, p *leader.ChangePlan, warn func(string)) error {
	var c tablechange.Change // readChange needs the entries that the change has replaced by now
	err := json.Unmarshal([]byte(p.Tables), &c)
	if err != nil || len(c.Releases) == 0 {
		return err
	}
	s, err := a.sessionOf(ctx, p, warn)
	if err == nil {
		s.ReleaseSlots(ctx, c.Releases)
	}
	return err
}

// undoCreate drops the table that a session has created in an external catalog, if the change was to create one.
func (a *Cluster) undoCreate(ctx context.Context, p *leader.ChangePlan) error {
	if len(p.Objects) != 1 || p.Objects[0].Digest != "" {
		return nil
	}
	_, all, err := a.readChange(ctx, p)
	if err != nil {
		return err
	}
	return a.dropStorage(ctx, p, all.Drafts, nil)
}

package sqlapi

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/tablechange"
	"github.com/weirstream/weir/web"
)

// This file has the steps of a statement that concern other systems: replication slots, and the tables of external catalogs.

// sessionOf returns a session with the rights of the user who has asked for a change.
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
	return a.checkNotRefreshed(ctx, c.Subject)
}

// checkNotRefreshed fails while a job computes a table.
func (a *Cluster) checkNotRefreshed(ctx context.Context, table string) error {
	jobs, err := a.Jobs(ctx)
	for _, j := range jobs {
		renamed := j.Table != nil && j.Name != (session.TableJob{Table: strings.Join(j.Table, ".")}).JobName() // its table had this name
		if !j.State.Terminal() && !renamed && j.Name == (session.TableJob{Table: table}).JobName() {
			return web.Unavailablef("job %s still refreshes the materialized table %s: wait for it, or cancel it", j.ID, table)
		}
	}
	return err
}

// awaitLastRefresh waits until the schedule has cancelled the refresh of a dropped table. That job would write among the files that
// are being deleted.
func (a *Cluster) awaitLastRefresh(ctx context.Context, table string) error {
	for {
		err := a.checkNotRefreshed(ctx, table)
		if err == nil {
			return nil
		}
		select {
		case <-time.After(scheduleTick / 10):
		case <-ctx.Done():
			return err
		}
	}
}

// CleanUp implements leader.TableChanger.
func (a *Cluster) CleanUp(ctx context.Context, p *leader.ChangePlan, done bool) (warnings []string) {
	inputs, storage, err := a.leftovers(ctx, p, done)
	if err == nil && inputs == nil && storage == nil {
		return nil
	}
	var s *session.Session
	if err == nil {
		s, err = a.sessionOf(ctx, p, func(text string) { warnings = append(warnings, text) })
	}
	if err != nil {
		return []string{leader.LeftoversWarning + err.Error()}
	}
	s.ReleaseSlots(ctx, inputs)
	if storage != nil {
		err = a.awaitLastRefresh(ctx, strings.Join(storage, "."))
	}
	if storage != nil && err == nil {
		err = s.Catalog.DropStorage(storage)
	}
	if err != nil {
		warnings = append(warnings, fmt.Sprintf("the rows of %s remain in its catalog, until DROP TABLE removes them: %v", storage[2], err))
	}
	return warnings
}

// leftovers returns the inputs whose slots are to be released, and the path of an external table to drop. A change that is not done
// leaves only the table that a session has made for a CREATE.
func (a *Cluster) leftovers(ctx context.Context, p *leader.ChangePlan, done bool) (_ []catalog.Input, storage []string, _ error) {
	if done {
		var c tablechange.Change // readChange needs the entries that the change has replaced by now
		err := json.Unmarshal([]byte(p.Tables), &c)
		return c.Releases, c.Storage, err
	}
	if len(p.Objects) != 1 || p.Objects[0].Digest != "" {
		return nil, nil, nil
	}
	c, all, err := a.readChange(ctx, p)
	created := all.Drafts[c.Subject]
	if err == nil && created != nil && created.Materialized.External {
		storage = created.Path
	}
	return nil, storage, err
}

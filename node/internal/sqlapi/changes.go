package sqlapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/tablechange"
	"github.com/weirstream/weir/web"
)

// This file connects package tablechange to the leader, which carries out the statements on materialized tables.
//
// A session sends the encoded change and a draft of each catalog entry. DescribeTables, CheckTables and PreviewTables examine that request
// while the old job still runs. CommitTables computes the final entries once the old job has ended, and RevertTables computes them for a
// rollback. Both only return texts by catalog key, which the leader writes.

var _ api.TableChanger = (*Cluster)(nil)

// decodedChange caches the result of readChange in leader.ChangePlan.Decoded.
type decodedChange struct {
	change  tablechange.Change
	entries tablechange.Entries
}

// readChange decodes a statement's change, with the entries that it was planned for.
func (a *Cluster) readChange(ctx context.Context, p *leader.ChangePlan) (c tablechange.Change, all tablechange.Entries, _ error) {
	known, decoded := p.Decoded.(decodedChange)
	if decoded {
		return known.change, known.entries, nil
	}
	stored, err := a.Objects(ctx)
	if err == nil {
		err = json.Unmarshal([]byte(p.Tables), &c)
	}
	if err != nil {
		return c, all, err
	}
	var objects []tablechange.Object
	for _, o := range p.Objects {
		if metadata.Digest(stored[o.Key]) != o.Digest {
			return c, all, web.Conflictf("another session has just changed the table %s; try again", o.Name())
		}
		objects = append(objects, tablechange.Object{Key: o.Key, Stored: stored[o.Key], Draft: o.Text})
	}
	all, err = c.Decode(objects)
	if err == nil {
		p.Decoded = decodedChange{c, all}
	}
	return c, all, err
}

// DescribeTables implements api.TableChanger. It copies the jobs that the statement ends into the change's record. It also claims the
// replication slots that the statement creates or drops, so that no other change can use them meanwhile.
func (a *Cluster) DescribeTables(ctx context.Context, r *leader.ChangeRequest) error {
	c, all, err := a.readChange(ctx, &r.Plan)
	if err != nil {
		return err
	}
	r.Change.Subject, r.Change.Bounded, r.Plan.FromScratch = c.Subject, c.Bounded, c.FromScratch
	r.Plan.Renamed = renamedKeys(c, all)
	jobs, err := a.Jobs(ctx)
	for _, t := range c.Ends {
		foreign := func(j web.Job) bool { return j.ID == t.Job && j.Ended == 0 && j.Name != session.TableJob(t).JobName() }
		if slices.ContainsFunc(jobs, foreign) { // whoever may alter the catalog can write any id there
			return fmt.Errorf("job %s, which the catalog names, does not refresh the materialized table %s", t.Job, t.Table)
		}
		r.Change.Old = append(r.Change.Old, metadata.Replaced{Job: flow.JobID(t.Job)})
	}
	slots := all.NewSlots()
	for _, in := range c.Releases {
		slots = append(slots, in.Slots...)
	}
	for _, slot := range slots {
		r.Change.Claims = append(r.Change.Claims, "slot\x00"+metadata.Digest(slot.Database+"\x00"+slot.Name))
	}
	return err
}

// CheckTables implements leader.TableChanger. It refuses a new replication slot that another table has taken since the planning.
func (a *Cluster) CheckTables(ctx context.Context, p *leader.ChangePlan) error {
	_, all, err := a.readChange(ctx, p)
	needed := all.NewSlots()
	if err != nil || len(needed) == 0 {
		return err
	}
	objects, err := a.Objects(ctx)
	for key, text := range objects {
		e := catalog.Continuous(key, text)
		for _, slot := range needed {
			if e != nil && slices.Contains(tablechange.SlotsOf(e), slot) {
				return a.slotTaken(p.User, slot.Name, e)
			}
		}
	}
	return err
}

// PreviewTables implements leader.TableChanger. It computes the entries as if the old job had no checkpoint.
func (a *Cluster) PreviewTables(ctx context.Context, p *leader.ChangePlan, job string) (texts map[string]string, _ error) {
	c, all, err := a.readChange(ctx, p)
	if err == nil {
		none := func(*catalog.Entry) (tablechange.Rows, error) { return tablechange.Rows{}, nil }
		texts, _, err = c.Commit(all, tablechange.Outcome{Job: job, Now: time.Now(), Rows: none})
	}
	return texts, err
}

// CommitTables implements leader.TableChanger. job is the new job, and from the checkpoint that it starts from. Each element of unused has
// a job whose checkpoints no table needs any more as its key, and one of that job's tables as its value.
//
// On a cluster with users, each entry is signed for the statement's user, with whose rights the leader may later restart the job. A rename
// that restarts no job keeps the earlier signers.
func (a *Cluster) CommitTables(ctx context.Context, p *leader.ChangePlan, job, from string) (
	_ map[string]string, unused []metadata.Setting, _ error) {
	c, all, err := a.readChange(ctx, p)
	if err != nil {
		return nil, nil, err
	}
	if c.Next != nil && len(c.Was.Members) > 0 { // a cluster that is restored from a backup must find the new job
		a.markSuccessor(c.Next, job)
	}
	texts, jobs, err := c.Commit(all, tablechange.Outcome{Job: job, From: from, Now: time.Now(), Rows: a.lastRows})
	for _, t := range jobs {
		unused = append(unused, metadata.Setting{Key: t.Job, Value: t.Table})
	}
	stored := map[string]string{}
	for _, e := range all.Stored {
		stored[e.Key()] = e.Text
	}
	if err == nil && p.User != nil && c.Renames != nil && c.Next == nil {
		return texts, unused, a.keepAuthors(texts, stored, p.Renamed)
	}
	for key, text := range texts {
		if err == nil && p.User != nil {
			texts[key], err = a.Signed(security.WithUser(ctx, *p.User), web.ObjectChange{Key: key, Old: stored[key], Text: text})
		}
	}
	return texts, unused, err
}

// lastRows describes a table as of the last checkpoint of its job. A temporary failure is returned as an error. Any other failure means
// that the rows cannot be read, and is reported in Rows.Lost.
func (a *Cluster) lastRows(e *catalog.Entry) (tablechange.Rows, error) {
	at, err := a.ownCheckpoint(e)
	if errors.As(err, new(*web.Unavailable)) || errors.As(err, new(*web.NotLeader)) || a.Ctx.Err() != nil {
		return tablechange.Rows{}, errors.Join(err, a.Ctx.Err())
	}
	return tablechange.Rows{Location: at.Location, Filling: at.Filling != "", Lost: err}, nil
}

// RevertTables implements leader.TableChanger. job is the old version, which has been started again under a new id.
func (a *Cluster) RevertTables(ctx context.Context, keys []string, old, job string) (map[string]string, error) {
	objects, err := a.Objects(ctx)
	if err != nil {
		return nil, err
	}
	texts := map[string]string{}
	for _, key := range keys {
		e := keptEntry{key, objects[key], catalog.Continuous(key, objects[key])}
		if e.table == nil {
			continue
		}
		m, changed := tablechange.Revert(e.table, old, job)
		if changed && m.Dataflow != nil && len(texts) == 0 {
			a.markSuccessor(m.Dataflow, job)
		}
		if changed {
			e, err = a.rewritten(e, m)
			texts[key] = e.text
		}
		if err != nil {
			return nil, err
		}
	}
	return texts, nil
}

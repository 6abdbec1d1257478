package api

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// This file transfers jobs and objects of the catalog to another owner. A job and all its materialized tables have one
// owner, so they are transferred together.
//
// A transfer is not atomic. planTransfer collects its parts, TransferOwner checks the rights for each, and
// applyTransfer writes first the objects and then the jobs. The record of an ended job cannot change, so each table
// also lists its transferred jobs in leader.Ownership.Jobs, which overrides the owner in their records and checkpoints
// (ownerOfJob).

// transfer lists the objects and the jobs that change their owner together.
type transfer struct {
	objects []*ownedObject
	jobs    []string
}

// TransferOwner implements web.Owners. It checks all rights before it writes. The user has the rights of both owners, and so
// can repeat a transfer that was interrupted.
func (a *owners) TransferOwner(ctx context.Context, asked web.Transfer) ([]web.Owned, error) {
	u, known := security.UserOf(ctx)
	if !known {
		return nil, web.Invalidf("a cluster without users has no owners: set weir.access.file")
	}
	if err := a.access.Guard.CheckOwner(asked.To); err != nil {
		return nil, web.Invalidf("%v", err)
	}
	if err := a.meta.CheckOwnership(); err != nil {
		return nil, err
	}
	t, err := a.planTransfer(asked)
	if err != nil {
		return nil, err
	}
	all, err := a.presentOwners(u, t)
	if err != nil {
		return nil, err
	}
	request := "transfer to " + asked.To
	for i, o := range all {
		if err := a.access.Guard.AuthorizeTransfer(u, o.Permission(), o.Owner, asked.To); err != nil {
			return nil, a.access.record(u, request, o.Permission(), err)
		}
		if err := a.access.require(ctx, request, o.Permission(), o.Owner); err != nil {
			return nil, err
		}
		all[i].Owner = asked.To
	}
	return all, a.applyTransfer(ctx, t, asked.To)
}

// planTransfer returns the requested job or object, together with the materialized tables that share its job, and all
// jobs of those tables. It refuses to transfer several tables unless the request allows that.
func (a *owners) planTransfer(asked web.Transfer) (t transfer, _ error) {
	x, err := a.index()
	if err != nil {
		return t, err
	}
	named := x.byName[asked.Object]
	if asked.Job != "" {
		j, err := a.meta.Find(asked.Job)
		if err != nil {
			return t, err
		}
		t.jobs, named = []string{string(j.ID)}, x.holding(string(j.ID))
		if j.Ended != 0 && named == nil {
			return t, web.Conflictf("job %s has ended, so its owner cannot change: resume it first", j.ID)
		}
	} else if named == nil {
		return t, web.NotFoundf("the catalog has no object %.256s: node owner lists them", asked.Object)
	}
	var tables []string
	for _, o := range x.all {
		together := func(other *ownedObject) bool {
			dataflow := other.definition().Dataflow
			return o == other || dataflow != "" && dataflow == o.definition().Dataflow
		}
		if !slices.ContainsFunc(named, together) {
			continue
		}
		t.objects, t.jobs = append(t.objects, o), append(t.jobs, o.definition().Jobs...)
		if o.definition().Materialized {
			tables = append(tables, o.name)
		}
	}
	if len(tables) > 1 && !asked.Shared {
		return t, web.Invalidf("the materialized tables %s share a job, and so an owner: transfer them all with --shared",
			strings.Join(tables, ", "))
	}
	slices.Sort(t.jobs)
	t.jobs = slices.Compact(t.jobs)
	return t, nil
}

// presentOwners lists the objects and the jobs of a transfer, with their present owners. It fails if one of the jobs is
// being changed.
func (a *owners) presentOwners(u security.User, t transfer) (all []web.Owned, _ error) {
	for _, o := range t.objects {
		all = append(all, web.Owned{Kind: o.kind, Name: o.name, Owner: o.Owner})
	}
	for _, id := range t.jobs {
		if c, open := a.meta.Records.ChangeOf(flow.JobID(id)); open {
			return nil, web.Conflictf("a change of %s is %s: wait for it, or see node changes", c.Subject, c.Phase)
		}
		all = append(all, web.Owned{Kind: string(security.Job), Name: id, Owner: a.ownerOfJob(id, a.recordedOwner(u, id))})
	}
	return all, nil
}

// recordedOwner finds the owner of a job in its record, or else in its checkpoint. If neither can be read, it has none.
func (a *owners) recordedOwner(u security.User, id string) string {
	if j, known := a.meta.Records.Job(flow.JobID(id)); known {
		return leader.OptionsOf(j).Owner
	}
	place, _, err := a.api.LatestCheckpoint(id)
	if err != nil { // an admin can still transfer the table
		return ""
	}
	m, err := checkpoint.LoadAt(a.api.Storage.Store, place)
	if err != nil { // likewise
		return ""
	}
	_, owner := a.meta.WriterOf(m.Run, u.Owners())
	return owner
}

// applyTransfer writes the new owner. A job that has ended or been forgotten is no error if objects are transferred
// too, because their Ownership then gives the job's owner.
func (a *owners) applyTransfer(ctx context.Context, t transfer, to string) (err error) {
	for _, o := range t.objects {
		c := web.ObjectChange{Key: o.key, Old: o.text, Text: o.text}
		if tables := a.api.tableChanger(); tables != nil {
			c.Text, err = tables.SignedFor(to, o.key, o.text)
		}
		if err == nil {
			err = a.meta.PutOwnedObject(ctx, c, func(next *leader.Ownership) { next.Owner, next.Jobs = to, t.jobs })
		}
		if err != nil {
			return web.Unavailablef("the transfer has stopped at %s: %v; repeat it", o.name, err)
		}
	}
	for _, id := range t.jobs {
		err := a.meta.TransferJob(flow.JobID(id), to)
		followsTables := len(t.objects) > 0 && (errors.Is(err, metadata.ErrEnded) || errors.Is(err, metadata.ErrNoJob))
		if err != nil && !followsTables {
			return web.Unavailablef("the transfer has stopped at job %s: %v; repeat it", id, err)
		}
	}
	return nil
}

package sqlapi

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/tablechange"
)

// This file lets materialized tables resume after the cluster's metadata has been restored from a backup.
//
// A dataflow is a set of tables that one job refreshes, and a statement on them replaces that job by a successor. So a
// catalog from a backup may name a job that has since been replaced. The successors have advanced the replication
// slots, and the tables can resume only from one of their checkpoints. To find those without the catalog, markSuccessor
// lists each new job in the checkpoint store, as an empty file that is called a mark, and ResumePoint reads the marks:
//
//	dataflows/<dataflow>/<job>
const dataflowsDir = "dataflows"

// markedJobs returns the directory with the marks of a dataflow, and the jobs that have a mark.
func (a *Cluster) markedJobs(d *catalog.Dataflow) (dir string, jobs []string, _ error) {
	dir = dataflowsDir + "/" + d.ID
	if err := checkpoint.CheckName(dir); err != nil {
		return "", nil, err
	}
	marks, err := a.Storage.Store.List(dir)
	for _, f := range marks {
		jobs = append(jobs, path.Base(f.Name))
	}
	return dir, jobs, err
}

// markSuccessor writes the mark of a dataflow's next job, unless job is empty. It deletes the marks of other jobs that
// have no checkpoints, or all earlier marks if the dataflow has no table left. A failure is only logged.
func (a *Cluster) markSuccessor(d *catalog.Dataflow, job string) {
	store := a.Storage.Store
	dir, marked, err := a.markedJobs(d)
	if err == nil && job != "" && !slices.Contains(marked, job) {
		err = store.CreateIfAbsent(path.Join(dir, job), nil)
	}
	for _, other := range marked {
		ids, unknown := checkpoint.Latest(store, other)
		if len(d.Members) == 0 || unknown == nil && len(ids) == 0 && other != job {
			err = errors.Join(err, store.Delete(path.Join(dir, other)))
		}
	}
	if err != nil {
		a.Log.Warn("the store cannot list a job of materialized tables, so an earlier backup may not find it", "job", job, "error", err)
	}
}

// ResumePoint implements leader.TableChanger. own is the location of the checkpoint that the catalog leads to. If jobs that the catalog
// does not know have newer checkpoints of the same tables, ResumePoint returns the newest of those instead.
func (a *Cluster) ResumePoint(ctx context.Context, p *leader.ChangePlan, own string) (string, error) {
	var c tablechange.Change
	err := json.Unmarshal([]byte(p.Tables), &c)
	if err != nil || c.Was == nil || own == "" {
		return own, err
	}
	_, jobs, err := a.markedJobs(c.Was)
	jobs = slices.DeleteFunc(jobs, func(job string) bool { return slices.Contains(c.Was.Jobs, job) })
	if err != nil || len(jobs) == 0 {
		return own, err
	}
	known, err := checkpoint.LoadAt(a.Storage.Store, own)
	if err != nil {
		return "", err
	}
	place, newest := own, known
	for _, job := range jobs {
		at, state, err := a.LatestCheckpoint(job)
		if err != nil || state != "" { // its checkpoints have been deleted, or it is not from after the backup
			continue
		}
		m, err := checkpoint.LoadAt(a.Storage.Store, at)
		if err == nil && m.ID > newest.ID && m.Completed > newest.Completed && continues(m, known, c.Was) { // else own is still right
			place, newest = at, m
		}
	}
	if newest != known && p.User != nil {
		err = a.Access.AuthorizeRestore(security.WithUser(ctx, *p.User), newest)
	}
	return place, err
}

// continues reports whether the tables of d can resume from the checkpoint later instead of earlier. later must have
// every operator of earlier, and no additional operator that stores the rows of one of those tables. Such an operator
// would mean that the table's query has changed, because a new query gives it another UID.
func continues(later, earlier *checkpoint.Manifest, d *catalog.Dataflow) bool {
	storesMember := func(uid string) bool {
		return slices.ContainsFunc(d.Members, func(m catalog.Member) bool {
			return strings.HasSuffix(uid, matview.StoreUID(m.Name)) || strings.HasSuffix(uid, matview.StoreUID(m.StoredName()))
		})
	}
	return len(onlyIn(earlier, later)) == 0 && !slices.ContainsFunc(onlyIn(later, earlier), storesMember)
}

// onlyIn lists the UIDs that m has, and other has not.
func onlyIn(m, other *checkpoint.Manifest) (uids []string) {
	for _, v := range m.Vertices {
		uids = append(uids, v.UIDs...)
	}
	return slices.DeleteFunc(uids, func(uid string) bool { return other.Operator(uid) != nil })
}

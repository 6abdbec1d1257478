package api

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// A materialized table finds its rows by two parts of its definition: the jobs whose checkpoints have the rows, and its stored names in
// those checkpoints. After a rename, a stored name is the table's earlier name. Clients write both parts, so this file keeps a user from
// pointing a table of their own at the rows of another table.
//
// For example, a private table a is renamed to b, and its rows stay in job J under the stored name a. Another user may
// now create a table a. If its definition could list J, queries of it would return the rows of b.

// renamedIn returns the renamed tables whose rows a job has.
func (x *ownerIndex) renamedIn(job string) []*ownedObject {
	return slices.DeleteFunc(x.holding(job), func(o *ownedObject) bool {
		return !slices.ContainsFunc(o.definition().StoredNames, func(name string) bool { return name != o.name })
	})
}

// checkRenames applies checkRename to the tables of a statement.
func (a *owners) checkRenames(ctx context.Context, x *ownerIndex, p *leader.ChangePlan) error {
	for _, key := range slices.Sorted(maps.Keys(p.Renamed)) {
		from := x.byKey[p.Renamed[key]]
		if from == nil {
			return web.Conflictf("another session has just changed the table %s; try again", nameOf(p.Renamed[key]))
		}
		if err := a.checkRename(ctx, x, from, nameOf(key)); err != nil {
			return err
		}
	}
	return nil
}

// checkStoredNames refuses a new definition, text, with which the table under key could get the rows of another table.
// old is the table's present object, or nil. started is the job that the statement starts, or "". There are two rules
// for each stored name:
//
//   - It must be the table's own name, or a stored name that the table already has.
//   - If it differs from the table's name, or another table has it too, the user needs rights for each job in which the
//     table would newly look it up (checkJobs). The started job is exempt.
func (a *owners) checkStoredNames(x *ownerIndex, u security.User, old *ownedObject, key, text, started string) error {
	var was Definition
	if old != nil {
		was = old.definition()
	}
	next := sql.Define(key, text)
	for _, name := range next.StoredNames {
		had := slices.Contains(was.StoredNames, name)
		if !had && name != nameOf(key) {
			return &web.Forbidden{Text: nameOf(key) + " was never called " + name + ": use ALTER MATERIALIZED TABLE … RENAME TO"}
		}
		isNamesake := func(o *ownedObject) bool { return o != old && slices.Contains(o.definition().StoredNames, name) }
		if name == nameOf(key) && !slices.ContainsFunc(x.all, isNamesake) {
			continue
		}
		gained := slices.DeleteFunc(slices.Clone(next.Jobs), func(job string) bool {
			return started != "" && job == started || had && slices.Contains(was.Jobs, job)
		})
		if err := a.checkJobs(x, u, gained); err != nil {
			return err
		}
	}
	return nil
}

// checkJobs requires the right to alter every table that has rows in one of the jobs. It refuses a job that no table
// lists, because its checkpoints may still have the rows of any table.
func (a *owners) checkJobs(x *ownerIndex, u security.User, jobs []string) error {
	rights := a.access.Guard.For(u)
	for _, job := range jobs {
		tables := x.holding(job)
		if len(tables) == 0 {
			return &web.Forbidden{Text: "job " + job + " may have the rows of another table, which once had this name"}
		}
		for _, o := range tables {
			if err := rights.Authorize(alterOf(o.name), nil); err != nil {
				return &web.Forbidden{Text: "job " + job + " has the rows of another table: " + err.Error()}
			}
		}
	}
	return nil
}

// checkAllStoredNames applies checkStoredNames to the texts that a statement would store.
func (a *owners) checkAllStoredNames(p *leader.ChangePlan, texts map[string]string, started string) error {
	if p.User == nil {
		return nil
	}
	x, err := a.index()
	for _, key := range slices.Sorted(maps.Keys(texts)) {
		if err == nil {
			err = a.checkStoredNames(x, *p.User, x.byKey[cmp.Or(p.Renamed[key], key)], key, texts[key], started)
		}
	}
	return err
}

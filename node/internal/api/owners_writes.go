package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// The catalog is written by PutObject, and by changes of jobs. Both keep the owner of an object that exists. A job and all its
// materialized tables have one owner, because whoever controls the job can stop and read each of them.
//
// This file chooses the owners of new objects and jobs, and checks the rights for both kinds of write. PutObject does both for a single
// object. For a change, authorizeObjects checks the rights at the start, and ownedTables adds the owners when the leader stores the
// definitions.

func alterOf(name string) security.Permission { return web.Owned{Name: name}.Permission() }

// creator returns the owner of an object that u creates. u is nil on a cluster without users.
func (a *owners) creator(x *ownerIndex, u *security.User, key, text string) string {
	if u == nil || a.access.Guard == nil || a.meta.CheckOwnership() != nil {
		return ""
	}
	return a.ownerReading(x, *u, a.newInputs(x, key, text))
}

// ownerReading returns the team of u, or u alone if that team may not read some inputs.
func (a *owners) ownerReading(x *ownerIndex, u security.User, inputs []string) string {
	team := a.access.Guard.OwnerFor(u)
	if a.checkInputs(x, u, team, inputs) != nil {
		return u.AsOwner()
	}
	return team
}

// newInputs returns the inputs that a materialized table reads under the definition text, but not under its stored definition. It is nil if
// no rule limits reads.
func (a *owners) newInputs(x *ownerIndex, key, text string) []string {
	if !a.access.Guard.LimitsReads() {
		return nil
	}
	next, old := sql.Define(key, text), x.byKey[key]
	return slices.DeleteFunc(next.Inputs, func(name string) bool {
		return !next.Materialized || old != nil && slices.Contains(old.definition().Inputs, name)
	})
}

// checkInputs fails if owner may not read one of the inputs. The user u could otherwise disclose their rows through a job of that owner.
func (a *owners) checkInputs(x *ownerIndex, u security.User, owner string, inputs []string) error {
	for _, input := range inputs {
		if owner == "" || owner == u.AsOwner() || x.byName[input] == nil {
			continue
		}
		if may, err := a.access.Guard.OwnerMayRead(owner, input); err != nil {
			return err
		} else if !may {
			return &web.Forbidden{Text: fmt.Sprintf("the job belongs to %s, who may not read %s: grant that under tables in the access file, or %s",
				owner, input, separateJob)}
		}
	}
	return nil
}

// checkUpgrade refuses the next version of a SQL job if it adds a table that the job's owner may not read.
func (a *owners) checkUpgrade(r *leader.ChangeRequest) error {
	if r.Plan.User == nil || r.Change.Kind == metadata.ChangeTables || r.Next.Job.Name != registry.SQL || !a.access.Guard.LimitsReads() {
		return nil
	}
	x, err := a.index()
	if err != nil {
		return err
	}
	old, _ := a.meta.Records.Job(r.Change.Old[0].Job)
	had := sql.Declared(a.api.jobConfig(old).Params["script"])
	gained := slices.DeleteFunc(sql.Declared(r.Next.Params["script"]), func(name string) bool { return slices.Contains(had, name) })
	return a.checkInputs(x, *r.Plan.User, r.Next.Owner, gained)
}

const separateJob = "use a separate job, with its own 'slot.name' for a captured table"

// ownership returns the Ownership of the object with a key. A new object gets the owner of an existing object with the same name, or else
// creator.
func (x *ownerIndex) ownership(key, creator string) leader.Ownership {
	if o := x.byKey[key]; o != nil {
		return o.Ownership
	} else if owner, taken := x.ownerOf(nameOf(key)); taken {
		return leader.Ownership{Owner: owner}
	}
	return leader.Ownership{Owner: creator}
}

// PutObject implements web.Catalog.
func (a *owners) PutObject(ctx context.Context, c web.ObjectChange) error {
	if err := cmp.Or(a.checkReadableContent(c), a.meta.CheckLoadable(c)); err != nil {
		return err
	}
	u, known := security.UserOf(ctx)
	if !known {
		return a.meta.PutObject(ctx, c)
	}
	x, err := a.index()
	if err == nil {
		err = cmp.Or(a.checkWhole(ctx, x, c.Key), a.checkStoredNames(x, u, x.byKey[c.Key], c.Key, c.Text, ""), a.checkCallers(x, u, c))
	}
	if err != nil {
		return err
	}
	creator := a.creator(x, &u, c.Key, c.Text)
	switch from := x.byKey[c.Renames]; {
	case c.Text == c.Old: // a session asks before it drops the first of several objects
		err = a.checkContent(ctx, x, c.Key)
	case c.Text == "":
		err = a.checkDrop(ctx, x, c.Key)
	case from != nil:
		creator, err = from.Owner, a.checkRename(ctx, x, from, nameOf(c.Key))
	case sql.Define(c.Key, c.Text).Queued:
		creator, err = a.checkQueued(ctx, x, u, c)
	default:
		err = cmp.Or(a.checkCopy(x, u, c, creator), a.checkInputs(x, u, x.ownership(c.Key, creator).Owner, a.newInputs(x, c.Key, c.Text)))
	}
	if err != nil {
		return err
	}
	return a.meta.PutOwnedObject(ctx, c, func(o *leader.Ownership) {
		if c.Old == "" {
			*o = x.ownership(c.Key, creator)
		}
	})
}

// checkQueued requires the rights that a queued table will need to join its job, and returns the owner of that job's tables.
func (a *owners) checkQueued(ctx context.Context, x *ownerIndex, u security.User, c web.ObjectChange) (owner string, _ error) {
	dataflow := sql.Define(c.Key, c.Text).Dataflow
	members := slices.DeleteFunc(slices.Clone(x.all), func(o *ownedObject) bool {
		return !strings.Contains(o.text, dataflow) || o.definition().Dataflow != dataflow || o.definition().Queued
	})
	if len(members) == 0 {
		return "", web.Conflictf("the job that %s should join has no tables", nameOf(c.Key))
	}
	for _, o := range members {
		if err := a.access.require(ctx, "queue "+nameOf(c.Key), alterOf(o.name), ""); err != nil {
			return "", err
		}
	}
	return members[0].Owner, a.checkInputs(x, u, members[0].Owner, a.newInputs(x, c.Key, c.Text))
}

// checkRename requires that the user may alter and drop an object, and that the new name has the same access rules. It is called before the
// first of the two writes that rename the object.
func (a *owners) checkRename(ctx context.Context, x *ownerIndex, from *ownedObject, to string) error {
	if err := a.access.require(ctx, "rename", alterOf(from.name), ""); err != nil {
		return err
	}
	if !a.access.Guard.KeepsRules(from.name, to) {
		return web.Invalidf("%s would have other rules as %s: first add that name to the same rules in the access file", from.name, to)
	}
	return a.checkDrop(ctx, x, from.key)
}

// checkContent requires the right to drop all objects in a database or a catalog.
func (a *owners) checkContent(ctx context.Context, x *ownerIndex, key string) error {
	kind, path, _ := strings.Cut(key, "\x00")
	if kind != "database" && kind != "catalog" {
		return nil
	}
	for _, o := range x.all {
		if !strings.HasPrefix(o.key, o.kind+"\x00"+path+"\x00") {
			continue
		}
		if err := a.access.require(ctx, "drop "+nameOf(key), alterOf(o.name), ""); err != nil {
			return err
		}
		if err := a.checkDrop(ctx, x, o.key); err != nil {
			return err
		}
	}
	return nil
}

// checkDrop refuses to drop an input of a materialized table that the user may not use, and that the user's session therefore cannot see.
// For a database or a catalog, it checks all objects within.
func (a *owners) checkDrop(ctx context.Context, x *ownerIndex, key string) error {
	u, known := security.UserOf(ctx)
	dropped := x.byKey[key]
	if !known || dropped == nil {
		return nil
	}
	rights := a.access.Guard.For(u)
	for _, o := range x.all {
		if !a.access.Guard.LimitsReads() || !o.definition().Materialized || !slices.Contains(o.definition().Inputs, dropped.name) {
			continue
		}
		if err := rights.Authorize(security.Permission{Action: security.Use, Kind: security.Table, Name: o.name}, nil); err != nil {
			return &web.Forbidden{Text: fmt.Sprintf("%s is read by a materialized table that its owner must drop first: %v", dropped.name, err)}
		}
	}
	return a.checkContent(ctx, x, key)
}

// tablesOwner returns the owner of the stored tables of a statement.
func (x *ownerIndex) tablesOwner(p *leader.ChangePlan) (owner string, exists bool) {
	for _, changed := range p.Objects {
		if o := x.byKey[changed.Key]; o != nil {
			return o.Owner, true
		}
	}
	return "", false
}

// authorizeObjects requires the rights for the objects of a change. A refusal names its subject if possible.
func (a *owners) authorizeObjects(ctx context.Context, r *leader.ChangeRequest) error {
	if r.Plan.User == nil {
		return nil
	}
	x, err := a.index()
	if err != nil {
		return err
	}
	objects, ofTables := slices.Clone(r.Plan.Objects), r.Change.Kind == metadata.ChangeTables
	if i := slices.IndexFunc(objects, func(o web.ChangedObject) bool { return o.Name() == r.Change.Subject }); i > 0 {
		objects[0], objects[i] = objects[i], objects[0]
	}
	for i, o := range objects {
		err := a.access.require(ctx, "change "+r.Change.ID, alterOf(o.Name()), "")
		switch {
		case err != nil && ofTables && i > 0:
			err = fmt.Errorf("%w. That table is in the same job; a separate job can read it, or its source with another 'slot.name'", err)
		case err == nil && o.Text == "":
			err = a.checkDrop(ctx, x, o.Key)
		case err == nil && ofTables:
			err = a.checkJoin(x, r, o)
		}
		if err != nil {
			return err
		}
	}
	return a.checkRenames(ctx, x, &r.Plan)
}

// checkJoin refuses a table in the job of another owner, and a query that would show the job's owner what the rules withhold.
func (a *owners) checkJoin(x *ownerIndex, r *leader.ChangeRequest, table web.ChangedObject) error {
	owner, _ := x.tablesOwner(&r.Plan)
	if stored := x.byKey[table.Key]; stored != nil && stored.Owner != owner && len(r.Change.Old) > 1 {
		return &web.Forbidden{Text: fmt.Sprintf("tables of the owners %q and %q cannot share a job: transfer one with node owner, or %s",
			owner, stored.Owner, separateJob)}
	}
	return a.checkInputs(x, *r.Plan.User, owner, a.newInputs(x, cmp.Or(r.Plan.Renamed[table.Key], table.Key), table.Text))
}

// attach returns a definition with its Ownership in front, as a change stores it. While a table is being refilled, queries still see the
// rows of its earlier query, so the Ownership keeps that query's inputs.
func (a *owners) attach(x *ownerIndex, key, text, creator string) string {
	o := x.ownership(key, creator)
	if old := x.byKey[key]; old != nil && a.access.Guard != nil && a.access.Guard.LimitsReads() {
		next := sql.Define(key, text)
		o.EarlierInputs = slices.DeleteFunc(slices.Clone(old.inputs()), func(name string) bool {
			return !next.Refilling || slices.Contains(next.Inputs, name)
		})
	}
	return o.Attach(text)
}

// ownedTables adds the owners to the texts that statements store. It embeds nothing, so that no new method can bypass it.
type ownedTables struct {
	tables leader.TableChanger
	owners *owners
}

func (t ownedTables) CheckTables(ctx context.Context, p *leader.ChangePlan) error {
	return t.tables.CheckTables(ctx, p)
}

func (t ownedTables) CheckWriters(ctx context.Context, p *leader.ChangePlan) error {
	return t.tables.CheckWriters(ctx, p)
}

func (t ownedTables) CleanUp(ctx context.Context, p *leader.ChangePlan, done bool) []string {
	return t.tables.CleanUp(ctx, p, done)
}

func (t ownedTables) ResumePoint(ctx context.Context, p *leader.ChangePlan, own string) (string, error) {
	return t.tables.ResumePoint(ctx, p, own)
}

func (t ownedTables) DeleteTable(ctx context.Context, job, table string) error {
	return t.tables.DeleteTable(ctx, job, table)
}

func (t ownedTables) attachAll(p *leader.ChangePlan, texts map[string]string) error {
	x, err := t.owners.index()
	if err != nil {
		return err
	}
	owner, joins := x.tablesOwner(p)
	for key, text := range texts {
		if !joins && x.byKey[key] == nil {
			owner = t.owners.creator(x, p.User, key, text)
		}
		texts[key] = t.owners.attach(x, cmp.Or(p.Renamed[key], key), text, owner)
	}
	return nil
}

func (t ownedTables) PreviewTables(ctx context.Context, p *leader.ChangePlan, job string) (map[string]string, error) {
	texts, err := t.tables.PreviewTables(ctx, p, job)
	if err == nil {
		err = t.owners.checkAllStoredNames(p, texts, job)
	}
	if err != nil {
		return nil, err
	}
	return texts, t.attachAll(p, texts)
}

func (t ownedTables) CommitTables(ctx context.Context, p *leader.ChangePlan, job, from string) (
	map[string]string, []metadata.Setting, error) {
	texts, unused, err := t.tables.CommitTables(ctx, p, job, from)
	if err != nil {
		return nil, nil, err
	}
	return texts, unused, t.attachAll(p, texts)
}

func (t ownedTables) RevertTables(ctx context.Context, keys []string, old, job string) (map[string]string, error) {
	texts, err := t.tables.RevertTables(ctx, keys, old, job)
	if err != nil {
		return nil, err
	}
	return texts, t.attachAll(new(leader.ChangePlan), texts)
}

// ownerOfNewJob returns the Owner and the Author of a submission. The job of a materialized table belongs to the table's owner.
func (a *owners) ownerOfNewJob(ctx context.Context, program string, params map[string]string) (owner, author string, _ error) {
	u, known := security.UserOf(ctx)
	if !known {
		return "", "", nil
	}
	owner = a.access.Guard.OwnerFor(u)
	if program != registry.SQL {
		return owner, leader.AuthorFor(owner, u.Name), nil
	}
	x, err := a.index()
	if err != nil {
		return "", "", err
	}
	if a.access.Guard.LimitsReads() {
		owner = a.ownerReading(x, u, sql.Declared(params["script"]))
	}
	if table, ofTables := strings.CutPrefix(params["name"], web.TableJobPrefix); ofTables {
		if other, _ := x.ownerOf(table); other != "" && a.access.Guard.Authorize(u, alterOf(table), nil) == nil {
			owner = other
		}
	}
	return owner, leader.AuthorFor(owner, u.Name), nil
}

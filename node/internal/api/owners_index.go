package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// This file tells the Guard who owns what. owners_writes.go gives owners to new jobs and objects, and owners_transfer.go changes them.
//
// An object is an entry of the SQL catalog, such as a table or a view. Its key is its kind and the parts of its path, separated by zero
// bytes. Rights go by its full name, which lacks the kind. An ownerIndex caches the decrypted objects until the catalog changes.

// Definition is the part of an object's text that rights depend on.
type Definition struct {
	// Inputs are the full names of the objects that it reads.
	Inputs []string
	// Materialized is set for such a table, and Refilling while queries see the rows of an earlier query.
	Materialized, Refilling bool
	// Dataflow is equal in tables that share a job; "" for none. Jobs have the table's checkpoints.
	Dataflow string
	Jobs     []string
	// Queued says that the table has yet to join the job of its Dataflow.
	Queued bool
	// StoredNames are those by which these checkpoints know the table. They differ from its name after a rename.
	StoredNames []string
}

// ownedObject is a decoded object of the catalog. It does not change.
type ownedObject struct {
	leader.Ownership
	key, kind, name string
	stored, text    string
	definition      func() Definition
	err             error // why it cannot be decrypted
}

func (o *ownedObject) inputs() []string {
	d := o.definition()
	if d.Refilling {
		return slices.Concat(d.Inputs, o.EarlierInputs)
	}
	return d.Inputs
}

// ownerIndex is one version of the catalog.
type ownerIndex struct {
	stored     []metadata.Setting
	all        []*ownedObject
	unreadable []*ownedObject
	built      time.Time
	byKey      map[string]*ownedObject
	// byName has several objects if a model is named like a table, or names contain dots. Rights go by names, so they share an owner.
	byName      map[string][]*ownedObject
	transferred map[string]string // the owners of Ownership.Jobs
	// needed has the names of all that materialized tables with owners read.
	needed func() map[string]bool
	// byJobName has the objects by the name that the job of such a materialized table has.
	byJobName func() map[string][]*ownedObject
}

// owners answers who owns jobs and objects, and changes that. It is a web.Owners.
type owners struct {
	access *Access
	meta   *leader.Metadata
	api    *API // set by New

	mu      sync.Mutex // guards last and changed
	last    *ownerIndex
	changed <-chan struct{} // closed once last may be outdated
}

// reopenTime is the pause between attempts to decrypt an object, whose key may have been restored.
const reopenTime = time.Second

// index returns the current catalog. It decodes only the objects that have changed.
func (a *owners) index() (*ownerIndex, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	changed := a.meta.Records.Changed()
	outdated := a.last == nil || len(a.last.unreadable) > 0 && time.Since(a.last.built) >= reopenTime
	if changed == a.changed && !outdated {
		return a.last, nil
	}
	if stored := a.meta.Records.Objects(); outdated || !slices.Equal(stored, a.last.stored) {
		x, err := a.newIndex(stored, cmp.Or(a.last, new(ownerIndex)).byKey)
		if err != nil {
			return nil, err
		}
		a.last, x.built = x, time.Now()
	}
	a.changed = changed
	return a.last, nil
}

func (a *owners) newIndex(stored []metadata.Setting, known map[string]*ownedObject) (*ownerIndex, error) {
	x := &ownerIndex{stored: stored, byKey: map[string]*ownedObject{}, byName: map[string][]*ownedObject{}, transferred: map[string]string{}}
	for _, s := range stored {
		o := known[s.Key]
		if o == nil || o.stored != s.Value || o.err != nil {
			ownership, text, err := a.meta.OpenObject(s.Key, s.Value)
			if err != nil && a.meta.AffectsAllObjects(err) {
				return nil, err
			}
			o = &ownedObject{Ownership: ownership, key: s.Key, name: nameOf(s.Key), stored: s.Value, text: text, err: err}
			o.kind, _, _ = strings.Cut(s.Key, "\x00")
			o.definition = sync.OnceValue(func() Definition { return sql.Define(s.Key, text) })
		}
		x.all, x.byKey[o.key], x.byName[o.name] = append(x.all, o), o, append(x.byName[o.name], o)
		if o.err != nil {
			x.unreadable = append(x.unreadable, o)
		}
		for _, job := range o.Jobs {
			x.transferred[job] = o.Owner
		}
	}
	x.byJobName = sync.OnceValue(func() map[string][]*ownedObject {
		all := map[string][]*ownedObject{}
		for _, o := range x.all {
			name := sql.TableJobName(o.name)
			all[name] = append(all[name], o)
		}
		return all
	})
	x.needed = sync.OnceValue(func() map[string]bool {
		var inputs []string
		for _, o := range x.all {
			if o.Owner != "" && o.definition().Materialized {
				inputs = append(inputs, o.inputs()...)
			}
		}
		return x.withInputs(inputs...)
	})
	return x, nil
}

// nameOf returns the full name of the object with a key.
func nameOf(key string) string { return web.ChangedObject{Key: key}.Name() }

// withInputs returns some names, and those of all that they read directly or through others.
func (x *ownerIndex) withInputs(names ...string) map[string]bool {
	return x.reach(names, func(*ownedObject) bool { return true })
}

// reach returns the given names and their transitive inputs. It visits the inputs of an object only if follows accepts that object.
func (x *ownerIndex) reach(names []string, follows func(*ownedObject) bool) map[string]bool {
	found := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		if found[queue[0]] {
			continue
		}
		found[queue[0]] = true
		for _, o := range x.byName[queue[0]] {
			if follows(o) {
				queue = append(queue, o.inputs()...)
			}
		}
	}
	return found
}

// throughViews adds the current inputs of the views among some names. The right to read a view gives none on those.
func (x *ownerIndex) throughViews(names []string) []string {
	return slices.Sorted(maps.Keys(x.reach(names, func(o *ownedObject) bool { return !o.definition().Materialized })))
}

// ownerOf returns the owner of a name. A table is the last of its namesakes, and so decides.
func (x *ownerIndex) ownerOf(name string) (owner string, exists bool) {
	all := x.byName[name]
	if len(all) == 0 {
		return "", false
	}
	return all[len(all)-1].Owner, true
}

// holding returns the materialized tables that name a job, or were transferred with it.
func (x *ownerIndex) holding(job string) (tables []*ownedObject) {
	for _, o := range x.all {
		if slices.Contains(o.definition().Jobs, job) || slices.Contains(o.Jobs, job) {
			tables = append(tables, o)
		}
	}
	return tables
}

// tableOfJob returns the path of the materialized table after which a job is named, or nil. Names of jobs lack special characters, so
// several tables may match. It prefers a table whose definition lists the job.
func (a *owners) tableOfJob(id, name string) (path []string) {
	if !strings.HasPrefix(name, web.TableJobPrefix) {
		return nil
	}
	x, err := a.index()
	if err != nil { // every SQL statement reports it
		return nil
	}
	named := x.byJobName()[name]
	if !slices.ContainsFunc(named, func(o *ownedObject) bool { return slices.Contains(o.definition().Jobs, id) }) {
		named = slices.Concat(named, x.renamedIn(id))
	}
	for _, o := range named {
		if o.definition().Materialized && (path == nil || slices.Contains(o.definition().Jobs, id)) {
			path = strings.Split(o.key, "\x00")[1:]
		}
	}
	return path
}

// ownerOfJob returns the present owner of a job. That is recorded, the owner in the job's record or checkpoint, unless the job was
// transferred with a materialized table.
func (a *owners) ownerOfJob(id, recorded string) string {
	if a.access.Guard == nil {
		return recorded
	}
	x, err := a.index()
	if err != nil { // every SQL statement reports it
		return recorded
	}
	return cmp.Or(x.transferred[id], recorded)
}

// ownerOfRecord returns the present owner of a job that has a record in the metadata.
func (a *owners) ownerOfRecord(j metadata.Job) string {
	return a.ownerOfJob(string(j.ID), leader.OptionsOf(j).Owner)
}

func (a *owners) describeOwnedJob(x *ownerIndex, j metadata.Job) web.Owned {
	w := web.Owned{Kind: string(security.Job), Name: string(j.ID), Owner: a.ownerOfRecord(j)}
	// Clients write the jobs in a definition. Only the job's own name shows that it refreshes tables.
	if head, ofTables := strings.CutPrefix(registry.ShownName(j), web.TableJobPrefix); ofTables {
		w.Tables = []string{head}
		for _, o := range x.holding(w.Name) {
			if o.name != head {
				w.Tables = append(w.Tables, o.name)
			}
		}
	}
	return w
}

func (a *owners) describeName(x *ownerIndex, name string) web.Owned {
	w := web.Owned{Name: name, Open: a.access.Guard == nil || !a.access.Guard.HasTeams()}
	for _, o := range x.byName[name] {
		w.Kind, w.Owner, w.Tables = o.kind, o.Owner, append(w.Tables, x.throughViews(o.inputs())...)
		w.Open = w.Open && !o.definition().Materialized && !x.needed()[name]
		if o.err != nil {
			w.Open, w.Unreadable = false, o.err.Error()
		}
	}
	return w
}

// ListOwners implements web.Owners.
func (a *owners) ListOwners(_ context.Context, job, object string) (all []web.Owned, _ error) {
	x, err := a.index()
	if err != nil {
		return nil, err
	}
	names := maps.Keys(x.byName)
	switch {
	case job != "":
		if j, known := a.meta.Records.Job(flow.JobID(job)); known {
			all = append(all, a.describeOwnedJob(x, j))
		}
		return all, nil
	case object == "*":
	case object != "":
		names = maps.Keys(x.withInputs(object))
	default:
		for _, j := range a.meta.Records.Jobs() {
			if j.Ended == 0 {
				all = append(all, a.describeOwnedJob(x, j))
			}
		}
	}
	for _, name := range slices.Sorted(names) {
		if x.byName[name] != nil {
			all = append(all, a.describeName(x, name))
		}
	}
	return all, nil
}

// singleLookups is how many objects one Lookup asks the leader for, before it gets the whole list.
const singleLookups = 3

// newLookup returns a function with which the Guard asks the leader about jobs and objects (security.Options.NewLookup). Each such function
// has its own cache, so a transfer takes effect on all nodes at once.
func (a *owners) newLookup() security.Lookup {
	type id struct {
		kind security.Kind
		name string
	}
	known, asked := map[id]security.Object{}, 0
	return func(kind security.Kind, name string) (security.Object, error) {
		o, found := known[id{kind, name}]
		if found || kind == security.Table && asked > singleLookups {
			return o, nil
		}
		var job, object string
		if kind == security.Job {
			job = name
		} else if asked < singleLookups {
			object = name
		} else {
			object = "*"
		}
		all, err := a.access.HTTP.LeadersOwners(a.access.Ctx, a, job, object)
		if err == nil && kind == security.Table {
			asked++
		}
		for _, w := range all {
			known[id{w.Permission().Kind, w.Name}] = security.Object{
				Exists: true, Owner: w.Owner, Tables: w.Tables, Open: w.Open, Unreadable: w.Unreadable,
			}
		}
		return known[id{kind, name}], err
	}
}

package elasticsearch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// This file creates and alters the indexes of a pipeline. A mapping cannot lose or change a field, so such a step copies the documents to
// a new index, and one request then makes the target's name an alias of that.

// index is an index as the server describes it.
type index struct {
	name     string
	Aliases  map[string]object
	Mappings object
	Settings struct{ Index object }
}

// resolve returns the index that has a name or an alias, or nil.
func (s *store) resolve(ctx context.Context, name string) (*index, error) {
	var found map[string]*index
	err := s.request(ctx, http.MethodGet, pathOf(name), nil, &found)
	switch {
	case errors.Is(err, errNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	case len(found) != 1:
		return nil, journal.Refusef("%s is an alias of %d indexes", name, len(found))
	}
	name = slices.Collect(maps.Keys(found))[0]
	if found[name].Settings.Index["verified_before_close"] != nil {
		return nil, fmt.Errorf("%w: %s is closed", errBlocked, name)
	}
	found[name].name = name
	return found[name], nil
}

// properties returns the mappings of the fields, which the caller may change.
func (x *index) properties() object {
	if x.Mappings == nil {
		x.Mappings = object{}
	}
	if _, ok := x.Mappings["properties"].(object); !ok {
		x.Mappings["properties"] = object{}
	}
	return x.Mappings["properties"].(object)
}

// definition returns the request that creates a like index.
func (x *index) definition() object {
	settings := maps.Clone(x.Settings.Index)
	for _, own := range []string{"uuid", "version", "creation_date", "provided_name", "blocks", "resize", "history"} {
		delete(settings, own)
	}
	return object{"settings": settings, "mappings": x.Mappings}
}

// reshape removes or renames the mappings of the fields that a CreateCopy changes. All others stay.
func (x *index) reshape(step *journal.Step) {
	properties := x.properties()
	for old, name := range step.Renamed {
		if properties[old] != nil {
			properties[name] = properties[old]
			delete(properties, old)
		}
	}
	for _, name := range step.Dropped() {
		delete(properties, name)
	}
	for _, f := range step.Fields {
		old := step.Was.IndexOf(step.OldName(f.Name))
		mapped, _ := properties[f.Name].(object)
		if step.Was == nil || old >= 0 && outgrows(mapped, step.Was.Fields[old].Type, f.Type) {
			delete(properties, f.Name)
		}
	}
}

// outgrows reports whether a field needs another mapping when its type changes. A user's mapping for strings takes any value.
func outgrows(mapped object, from, to types.Type) bool {
	switch kind := mapped["type"]; {
	case types.Same(from, to), kind == mappingOf(to)["type"]:
		return false
	case kind == mappingOf(from)["type"]:
		return true
	default:
		return kind != "keyword" && kind != "text" && kind != "wildcard"
	}
}

func (s *store) createIndex(ctx context.Context, name string, definition object) error {
	if found, err := s.resolve(ctx, name); err != nil || found != nil {
		return err
	}
	refused := s.request(ctx, http.MethodPut, pathOf(name), definition, nil)
	if found, err := s.resolve(ctx, name); err != nil || found != nil { // another request may have been faster
		return err
	}
	return refused
}

// mappingOf keeps the server from guessing a field's type by its first value. A value that a search cannot use, such as NaN, is
// still stored.
func mappingOf(t types.Type) object {
	switch {
	case t.Kind == types.Array:
		return mappingOf(*t.Elem)
	case t.Kind == types.Boolean:
		return object{"type": "boolean"}
	case t.IsWhole():
		return object{"type": "long"}
	case t.IsNumber():
		return object{"type": "double", "ignore_malformed": true}
	case t.IsBytes():
		return object{"type": "binary"}
	case t.Kind == types.Date, t.IsTimestamp():
		const formats = "uuuu-MM-dd HH:mm:ss.SSSSSS||uuuu-MM-dd HH:mm:ss.SSSSSSSSS||strict_date_optional_time"
		return object{"type": "date", "format": formats, "ignore_malformed": true}
	}
	return object{"type": "text", "fields": object{"keyword": object{"type": "keyword", "ignore_above": 256}}}
}

// mapFields adds the mappings that an index lacks. Those of a template stay.
func (s *store) mapFields(ctx context.Context, name string, fields []types.Field) error {
	x, err := s.resolve(ctx, name)
	if err != nil {
		return err
	} else if x == nil {
		return journal.Refusef("it does not exist")
	}
	missing := object{}
	for _, f := range fields {
		if f.Name != idField && x.properties()[f.Name] == nil {
			missing[f.Name] = mappingOf(f.Type)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return s.request(ctx, http.MethodPut, pathOf(x.name)+"/_mapping", object{"properties": missing}, nil)
}

func (s *store) Apply(ctx context.Context, step *journal.Step) error {
	name, from := step.Table.Table, step.Table.Table
	if step.Action == journal.Rename || step.Action == journal.CreateCopy {
		from = step.From.Table
	}
	x, err := s.resolve(ctx, from)
	switch {
	case err != nil:
		return err
	case step.Action == journal.Swap:
		return s.swap(ctx, step, x)
	case step.Action == journal.Create, step.Action == journal.CreateCopy:
		definition := object{}
		if x != nil && step.Reshaped {
			x.reshape(step)
		}
		if x != nil {
			definition = x.definition()
		}
		if err := s.createIndex(ctx, name, definition); err != nil {
			return err
		}
		return s.mapFields(ctx, name, step.Fields)
	case x == nil: // a write would create it, without the earlier documents
		return journal.Refusef("%s does not exist", from)
	case step.Action == journal.Write:
		return s.write(ctx, step)
	case step.Action == journal.Drop:
		return s.request(ctx, http.MethodPost, "/_aliases", object{"actions": []object{removal(from, x)}}, nil)
	case step.Action == journal.Truncate:
		return s.rebuild(ctx, step, from, x, nil)
	case step.Action == journal.Rename:
		return s.rebuild(ctx, step, from, x, func(map[string]json.RawMessage) {})
	}
	return s.alter(ctx, step, x)
}

func (s *store) alter(ctx context.Context, step *journal.Step, x *index) error {
	e, properties := step.Edit, x.properties()
	name, t := e.Field.Name, e.Field.Type
	initial, err := step.Initial()
	if err != nil {
		return err
	}
	change := func(map[string]json.RawMessage) {}
	switch mapped, _ := properties[name].(object); {
	case name == idField && e.Change != replica.AddColumn, e.OldName == idField:
		return journal.Refusef("the column %s has changed, which is the ID of the documents", idField)
	case e.Change == replica.DropColumn:
		delete(properties, name)
		change = func(d map[string]json.RawMessage) { delete(d, name) }
	case e.Change == replica.RenameColumn:
		if properties[e.OldName] != nil {
			properties[name] = properties[e.OldName]
			delete(properties, e.OldName)
		}
		change = func(d map[string]json.RawMessage) {
			if v, ok := d[e.OldName]; ok {
				d[name] = v
				delete(d, e.OldName)
			}
		}
	case e.Change == replica.AlterColumnType && slices.Contains(step.KeyNames(), name) &&
		(t.IsFloating() || t.IsTemporal() && t.Precision > 6):
		return journal.Refusef("the key column %s has the type %s, which gives the documents other IDs", name, t)
	case journal.ChangesText(e):
		change = func(d map[string]json.RawMessage) {
			v, err := journal.ParseJSON(*e.OldType, d[name])
			if err == nil && v != nil && v != replica.Inexact(*e.OldType) { // what others have written stays
				d[name] = journal.AppendJSON(nil, t, v)
			}
		}
	case e.Change == replica.AlterColumnType && outgrows(mapped, *e.OldType, t) && t.Kind != types.Array:
		properties[name] = mappingOf(t)
	case initial != nil:
		value := journal.AppendJSON(nil, t, initial)
		if err := s.checkFill(ctx, step, x, value); err != nil {
			return err
		}
		if mapped == nil {
			properties[name] = mappingOf(t)
		}
		change = func(d map[string]json.RawMessage) { d[name] = value }
	default:
		return s.mapFields(ctx, x.name, []types.Field{e.Field.Field})
	}
	return s.rebuild(ctx, step, step.Table.Table, x, change)
}

// rebuild replaces x, which has the name from, by a like index with the step's name. It copies the documents unless change is nil.
func (s *store) rebuild(ctx context.Context, step *journal.Step, from string, x *index, change func(map[string]json.RawMessage)) error {
	next := s.Beside(step.Table, step.Version).Table
	if x.name == next { // the step is repeated
		return nil
	}
	if change != nil && x.Mappings["_source"] != nil {
		return journal.Refusef("its mapping restricts _source, so its documents cannot be copied to a new index")
	}
	err := s.createIndex(ctx, next, x.definition())
	if err == nil && change != nil {
		err = s.scroll(ctx, x.name, object{}, func(hits []hit) (err error) {
			batch := make([]operation, len(hits))
			for i, h := range hits {
				change(h.Source)
				batch[i], err = h.indexedIn(next)
				if err != nil {
					return err
				}
			}
			return s.send(ctx, batch)
		})
	}
	if err != nil {
		return err
	}
	return s.point(ctx, step.Table.Table, next, from, x)
}

// indexedIn returns the operation that writes the document to an index. It has passed the default ingest pipeline already.
func (h hit) indexedIn(index string) (o operation, _ error) {
	document, err := json.Marshal(h.Source)
	if err == nil {
		o.main, err = newItem(Action{Index: index, ID: h.ID}, document)
	}
	o.main.lines = bytes.Replace(o.main.lines, []byte(`{"index":{`), []byte(`{"index":{"pipeline":"_none",`), 1)
	return o, err
}

// removal is the action that frees a name. An index that someone else has put behind an alias stays.
func removal(name string, x *index) object {
	if x.name != name && !ownIndex.MatchString(x.name) {
		return object{"remove": object{"index": x.name, "alias": name}}
	}
	return object{"remove_index": object{"index": x.name}}
}

// point makes name an alias of the index next, together with some more actions. next takes the place of old, which has the name from and
// may be nil, and gets its other aliases.
func (s *store) point(ctx context.Context, name, next, from string, old *index, actions ...object) error {
	if err := s.request(ctx, http.MethodPost, pathOf(next)+"/_refresh", nil, nil); err != nil {
		return err
	}
	if old != nil {
		actions = append(actions, removal(from, old))
		for _, alias := range slices.Sorted(maps.Keys(old.Aliases)) {
			if alias != from && removal(from, old)["remove_index"] != nil {
				add := object{"index": next, "alias": alias}
				maps.Copy(add, old.Aliases[alias])
				actions = append(actions, object{"add": add})
			}
		}
	}
	actions = append(actions, object{"add": object{"index": next, "alias": name}})
	return s.request(ctx, http.MethodPost, "/_aliases", object{"actions": actions}, nil)
}

func (s *store) swap(ctx context.Context, step *journal.Step, old *index) error {
	name := step.Table.Table
	copied, err := s.resolve(ctx, step.From.Table)
	if err != nil || copied == nil || old != nil && old.name == copied.name { // the step is repeated
		return err
	}
	switch err := s.keepForeign(ctx, step, old, copied); {
	case err != nil:
		return err
	case copied.name != step.From.Table: // the copy was rebuilt
		return s.point(ctx, name, copied.name, name, old, object{"remove": object{"index": copied.name, "alias": step.From.Table}})
	default:
		return s.point(ctx, name, copied.name, name, old)
	}
}

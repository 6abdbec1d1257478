package elasticsearch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// This file keeps the values of foreign fields: those that others have added to the documents of a target.
//
// A pipeline copies a table again by filling a second index, the copy, which a journal.Swap step then puts in the old index's place. The
// source has no values for foreign fields, so keepForeign first carries them over, matching documents by ID. A field is claimed if the
// source now has a column of that name. A Swap that would lose or overwrite values is refused, unless a user has requested it.

func isNull(v json.RawMessage) bool { return v == nil || string(v) == "null" }

// mayHave reports whether the documents may have a field whose name passes a test.
func (x *index) mayHave(test func(name string) bool) bool {
	hasUnmapped := slices.Contains([]string{"false", "runtime"}, fmt.Sprint(x.Mappings["dynamic"]))
	return hasUnmapped || slices.ContainsFunc(slices.Collect(maps.Keys(x.properties())), test)
}

// checkFill refuses to give an added column a value in all documents, if some have that field already, with another value.
func (s *store) checkFill(ctx context.Context, step *journal.Step, x *index, value []byte) error {
	f := step.Edit.Field
	repeated := x.name == s.Beside(step.Table, step.Version).Table
	if step.Copy || repeated || !x.mayHave(func(name string) bool { return name == f.Name }) {
		return nil
	}
	return s.scroll(ctx, x.name, object{}, func(hits []hit) error {
		for _, h := range hits {
			v, err := journal.ParseJSON(f.Type, h.Source[f.Name])
			if err != nil || v != nil && !bytes.Equal(journal.AppendJSON(nil, f.Type, v), value) {
				return journal.Refusef("%w", replica.OverwritesValues(f.Name))
			}
		}
		return nil
	})
}

// keepForeign gives the copy of a Swap the foreign fields of the old index, which may be nil. It refuses an unrequested Swap that would
// lose some values.
func (s *store) keepForeign(ctx context.Context, step *journal.Step, old, copied *index) error {
	concerns := func(name string) bool { return step.Foreign(name) || step.Claims(name) }
	if old == nil || step.Was == nil || !old.mayHave(concerns) { // without Was, any field may have been the pipeline's
		return nil
	}
	added := maps.Clone(old.properties()) // since the copy began
	maps.DeleteFunc(added, func(name string, _ any) bool { return !step.Foreign(name) || copied.properties()[name] != nil })
	if len(added) > 0 {
		if err := s.request(ctx, http.MethodPut, pathOf(copied.name)+"/_mapping", object{"properties": added}, nil); err != nil {
			return err
		}
	}
	if hasRows, err := s.HasRows(ctx, step.From); err != nil || !hasRows {
		return err
	}
	for _, f := range step.Fields {
		if !step.Claims(f.Name) || !old.mayHave(func(name string) bool { return name == f.Name }) {
			continue
		}
		if err := s.checkClaimed(ctx, step, old, copied, f); err != nil {
			return err
		}
	}
	return s.scroll(ctx, old.name, object{}, func(hits []hit) error {
		var foreign []hit
		for _, h := range hits {
			maps.DeleteFunc(h.Source, func(name string, v json.RawMessage) bool { return !step.Foreign(name) || isNull(v) })
			if len(h.Source) > 0 {
				foreign = append(foreign, h)
			}
		}
		return s.carry(ctx, step, copied, foreign)
	})
}

// spelling returns the value of a field as the sink would write it, or else as it is. It is empty for NULL.
func spelling(f types.Field, document map[string]json.RawMessage) string {
	raw := document[f.Name]
	if isNull(raw) {
		return ""
	}
	v, err := journal.ParseJSON(f.Type, raw)
	if err != nil || v == nil || v == replica.Inexact(f.Type) { // a value that cannot be parsed is compared as it is
		return string(raw)
	}
	return string(journal.AppendJSON(nil, f.Type, v))
}

// checkClaimed refuses a Swap that would overwrite the values of a foreign field with a new column of the source. It accepts a field that
// was filled in advance: either each document has the same value as in the copy, or all share one value that occurs in the copy.
func (s *store) checkClaimed(ctx context.Context, step *journal.Step, old, copied *index, f types.Field) error {
	sameColumns, sameValues := step.KeepsKey()
	var first *string
	uniform, overwrites := true, false
	err := s.scroll(ctx, old.name, object{}, func(hits []hit) (err error) {
		var documents map[string]map[string]json.RawMessage
		if sameColumns && !overwrites && len(hits) > 0 {
			documents, err = s.documents(ctx, copied.name, hits)
		}
		for _, h := range hits {
			value := spelling(f, h.Source)
			document, found := documents[h.ID]
			deleted := sameValues && !found
			first = cmp.Or(first, &value)
			uniform, overwrites = uniform && value == *first, overwrites || value != "" && !deleted && value != spelling(f, document)
		}
		return err
	})
	if err == nil && overwrites && uniform {
		err = s.scroll(ctx, copied.name, object{}, func(hits []hit) error {
			overwrites = overwrites && !slices.ContainsFunc(hits, func(h hit) bool { return spelling(f, h.Source) == *first })
			return nil
		})
	}
	if err != nil || !overwrites {
		return err
	}
	return journal.Refusef("%w", replica.OverwritesValues(f.Name))
}

// carry adds the fields of some hits to the copy's documents with their IDs. A field that an ingest pipeline has set there stays.
func (s *store) carry(ctx context.Context, step *journal.Step, copied *index, foreign []hit) (err error) {
	sameColumns, sameValues := step.KeepsKey()
	matches := sameColumns && copied.Mappings["_source"] == nil // a restricted document cannot be written again
	var documents map[string]map[string]json.RawMessage
	if matches && len(foreign) > 0 {
		documents, err = s.documents(ctx, copied.name, foreign)
		if err != nil {
			return err
		}
	}
	var batch []operation
	for _, h := range foreign {
		switch document, found := documents[h.ID]; {
		case found:
			maps.Copy(h.Source, document)
			if len(h.Source) == len(document) {
				continue
			}
			o, err := h.indexedIn(copied.name)
			if err != nil {
				return err
			}
			batch = append(batch, o)
		case step.Requested, matches && sameValues:
		default:
			return journal.Refusef("%w", replica.LosesValues(slices.Min(slices.Collect(maps.Keys(h.Source)))))
		}
	}
	if batch == nil {
		return nil
	}
	return s.send(ctx, batch)
}

// documents fetches the documents that have the IDs of hits, and returns their fields by ID. The index must have been refreshed.
func (s *store) documents(ctx context.Context, index string, hits []hit) (map[string]map[string]json.RawMessage, error) {
	var ids []string
	for _, h := range hits {
		ids = append(ids, h.ID)
	}
	var answer struct{ Hits struct{ Hits []hit } }
	search := object{"size": len(ids), "query": object{"ids": object{"values": ids}}}
	err := s.request(ctx, http.MethodPost, pathOf(index)+"/_search?allow_partial_search_results=false", search, &answer)
	found := map[string]map[string]json.RawMessage{}
	for _, h := range answer.Hits.Hits {
		found[h.ID] = h.Source
	}
	return found, err
}

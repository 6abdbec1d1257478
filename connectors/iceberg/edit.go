package iceberg

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
)

// metadataEditor has the changes of a backend whose client writes the metadata files. A REST server does that itself.
type metadataEditor struct {
	// replace makes data the metadata that follows t's, or returns errConflict.
	replace func(ctx context.Context, t *table, data []byte, compress bool) error
}

// readTable reads the metadata file at t.location into t.
func readTable(t *table) (_ *table, err error) {
	if t.raw, err = t.files.read(t.location); err != nil {
		return nil, err
	}
	if z, notGzip := gzip.NewReader(bytes.NewReader(t.raw)); notGzip == nil { // otherwise it is plain JSON
		t.raw, err = io.ReadAll(io.LimitReader(z, maxResponse))
	}
	if err == nil {
		t.metadata, err = parseMetadata(t.raw)
	}
	if err != nil {
		return nil, permanentf("%s: %w", t.location, err)
	}
	return t, nil
}

// firstMetadata returns the metadata of a new table.
func (d *draft) firstMetadata(location string) []byte {
	m := record{
		"format-version": d.version, "table-uuid": newUUID(), "location": location, "last-updated-ms": nowMillis(), "last-column-id": d.lastID,
		"schemas": []schema{d.schema}, "current-schema-id": 0, "partition-specs": []partitionSpec{d.spec}, "default-spec-id": 0,
		"last-partition-id": firstPartitionID - 1 + len(d.spec.Fields), "sort-orders": []record{{"order-id": 0, "fields": []any{}}},
		"default-sort-order-id": 0, "properties": d.properties, "current-snapshot-id": -1, "refs": record{}, "snapshots": []any{},
		"snapshot-log": []any{}, "metadata-log": []any{},
	}
	if d.version == 1 {
		m["schema"], m["partition-spec"] = d.schema, d.spec.Fields
	} else {
		m["last-sequence-number"] = 0
	}
	if d.version >= vectorsVersion {
		m["next-row-id"] = 0
		delete(m, "current-snapshot-id") // it no longer takes -1
	}
	return mustJSON(m)
}

// metadataFile returns the end of a metadata file's name, and its content.
func metadataFile(data []byte, compress bool) (suffix string, content []byte) {
	if !compress {
		return ".metadata.json", data
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write(data) // a buffer does not fail
	_ = z.Close()        // a buffer does not fail
	return ".gz.metadata.json", packed.Bytes()
}

type metadataLog struct {
	Entries []metadataLogEntry `json:"metadata-log"`
}

type metadataLogEntry struct {
	Time int64  `json:"timestamp-ms"`
	File string `json:"metadata-file"`
}

// update publishes the next version of t, with changes to its members.
// Members that this package does not know are kept.
func (e metadataEditor) update(ctx context.Context, t *table, at int64, change func(m map[string]json.RawMessage)) error {
	var m map[string]json.RawMessage
	var log metadataLog
	if err := errors.Join(json.Unmarshal(t.raw, &m), json.Unmarshal(t.raw, &log)); err != nil {
		return permanentf("%s: %w", t.location, err)
	}
	s := settings{table: t.Properties}
	entries := append(log.Entries, metadataLogEntry{t.LastUpdated, t.location})
	old := max(0, len(entries)-int(s.number("write.metadata.previous-versions-max", 100, 1)))
	m["metadata-log"], m["last-updated-ms"] = mustJSON(entries[old:]), mustJSON(at)
	change(m)
	compress := strings.EqualFold(s.text("write.metadata.compression-codec", ""), "gzip")
	if err := e.replace(ctx, t, mustJSON(m), compress); err != nil {
		return err
	}
	if s.flag("write.metadata.delete-after-commit.enabled", false) {
		for _, entry := range entries[:old] {
			t.files.discard(entry.File)
		}
	}
	return nil
}

// appended adds an element to a JSON array, which may be absent.
func appended(array json.RawMessage, element any) json.RawMessage {
	var all []json.RawMessage
	_ = json.Unmarshal(array, &all) // parseMetadata has read it
	return mustJSON(append(all, mustJSON(element)))
}

func (e metadataEditor) commit(ctx context.Context, t *table, branch string, s *snapshot, change propertyChange) error {
	return e.update(ctx, t, s.Time, func(m map[string]json.RawMessage) {
		m["properties"] = change.applied(t.Properties)
		if change.schema != nil {
			change.schema.apply(m)
		}
		refs := maps.Clone(t.Refs)
		refs[branch] = t.moved(branch, s)
		m["snapshots"], m["refs"] = appended(m["snapshots"], s), mustJSON(refs)
		if t.Version > 1 {
			m["last-sequence-number"] = mustJSON(s.Sequence)
		}
		if s.FirstRow != nil {
			m["next-row-id"] = mustJSON(*s.FirstRow + *s.AddedRows)
		}
		if branch == mainBranch {
			m["current-snapshot-id"], m["snapshot-log"] = mustJSON(s.ID), appended(m["snapshot-log"], logEntry{s.Time, s.ID})
		}
	})
}

func (c propertyChange) applied(properties map[string]string) json.RawMessage {
	properties = merged(properties, c.set)
	maps.DeleteFunc(properties, func(key, _ string) bool { return slices.Contains(c.remove, key) })
	return mustJSON(properties)
}

func (e metadataEditor) setProperties(ctx context.Context, t *table, set map[string]string, remove []string) error {
	return e.update(ctx, t, max(nowMillis(), t.LastUpdated), func(m map[string]json.RawMessage) {
		m["properties"] = propertyChange{set: set, remove: remove}.applied(t.Properties)
	})
}

func (u *schemaUpdate) apply(m map[string]json.RawMessage) {
	m["last-column-id"] = mustJSON(u.lastID)
	if !u.known {
		m["schemas"] = appended(m["schemas"], u.schema)
	}
	if !u.unused {
		m["current-schema-id"] = mustJSON(u.schema.ID)
	}
	if m["schema"] != nil && !u.unused { // for early readers of version 1
		m["schema"] = mustJSON(u.schema)
	}
}

func (e metadataEditor) setSchema(ctx context.Context, t *table, update *schemaUpdate) error {
	return e.update(ctx, t, max(nowMillis(), t.LastUpdated), update.apply)
}

func (e metadataEditor) addSpec(ctx context.Context, t *table, spec partitionSpec) error {
	return e.update(ctx, t, max(nowMillis(), t.LastUpdated), func(m map[string]json.RawMessage) {
		m["partition-specs"] = appended(m["partition-specs"], spec)
	})
}

func (e metadataEditor) removeSnapshots(ctx context.Context, t *table, ids []int64, refs []string) error {
	gone := map[int64]bool{}
	for _, id := range ids {
		gone[id] = true
	}
	return e.update(ctx, t, max(nowMillis(), t.LastUpdated), func(m map[string]json.RawMessage) {
		kept := maps.Clone(t.Refs)
		maps.DeleteFunc(kept, func(name string, _ ref) bool { return slices.Contains(refs, name) })
		m["refs"] = mustJSON(kept)
		for _, member := range []string{"snapshots", "statistics", "partition-statistics"} {
			var all []json.RawMessage
			if json.Unmarshal(m[member], &all) != nil || len(all) == 0 {
				continue
			}
			m[member] = mustJSON(slices.DeleteFunc(all, func(element json.RawMessage) bool {
				var of logEntry // each has a snapshot-id
				return json.Unmarshal(element, &of) == nil && gone[of.Snapshot]
			}))
		}
		log := []logEntry{}
		for _, e := range t.Log {
			if log = append(log, e); gone[e.Snapshot] { // with a gap, a time would select the wrong snapshot
				log = log[:0]
			}
		}
		m["snapshot-log"] = mustJSON(log)
	})
}

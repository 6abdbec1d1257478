package iceberg

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
)

func newSnapshotID() int64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never fails
	return int64(binary.BigEndian.Uint64(b[:])>>1) | 1
}

// newSnapshot returns a child of parent, which may be nil. It lacks its summary, and its manifest list is not written yet.
func (t *table) newSnapshot(id int64, parent *snapshot) *snapshot {
	s := &snapshot{
		ID: id, Time: max(nowMillis(), t.LastUpdated), Schema: t.CurrentSchema,
		ManifestList: t.metadataPath(fmt.Sprintf("snap-%d-%s.avro", id, newUUID())),
	}
	if t.Version > 1 {
		s.Sequence = t.LastSequence + 1
	}
	if parent != nil {
		s.Parent = &parent.ID
	}
	return s
}

// snapshot writes the manifests and the manifest list of a child of parent. written are the files that serve only this attempt.
func (c *commit) snapshot(ctx context.Context, t *table, parent *snapshot) (s *snapshot, written []string, err error) {
	settings, err := writeSettingsOf(t.Properties, c.Properties)
	if err != nil {
		return nil, nil, err
	}
	s = t.newSnapshot(c.snapshotID, parent)
	var old []manifest
	if parent != nil {
		if old, err = t.manifests(parent.ManifestList); err != nil {
			return nil, nil, err
		}
		old = slices.DeleteFunc(old, func(m manifest) bool { return !m.hasLiveFiles() })
	}
	deleteSpec, err := c.specOfDeletes(ctx, t, old)
	if err != nil {
		return nil, nil, err
	}
	if err := cmp.Or(c.writeAdded(t, deleteSpec), t.completeCounts(old)); err != nil {
		return nil, nil, err
	}
	gone, err := c.resolve(ctx, c.fileWriter(t, settings), parent)
	for _, f := range c.resolved {
		written = append(written, f.Path)
	}
	switch {
	case err != nil:
	case c.committable.Replace:
		gone = allFiles
	case c.committable.Overwrite:
		gone, err = c.overwritten(t, old)
	}
	if err != nil {
		return nil, written, err
	}
	gone.again = map[string]bool{}
	for _, f := range c.committable.Files {
		gone.again[f.Path] = true
	}
	out := manifestSet{table: t, snapshot: s.ID}
	old, removed, err := out.remove(old, gone)
	for _, f := range c.resolved {
		err = cmp.Or(err, out.add(*f.Spec, &entry{status: added, snapshot: s.ID, dataFile: f}))
	}
	if err != nil {
		return nil, written, err
	}
	changed, err := out.save()
	for _, m := range changed {
		written = append(written, m.path)
	}
	if err == nil && settings.merge {
		var whole []string
		old, whole, err = t.mergeManifests(old, s.ID, settings)
		written = append(written, whole...)
	}
	if err != nil {
		return nil, written, err
	}
	s.Summary = c.summary(parent, slices.Concat(c.ownFiles(t), c.resolved), removed)
	return s, append(written, s.ManifestList), t.saveList(s, slices.Concat(changed, c.added, old))
}

// ownFiles returns the files of the committable that become part of the table as they are.
func (c *commit) ownFiles(t *table) []dataFile {
	return slices.DeleteFunc(slices.Clone(c.committable.Files), t.becomesVector)
}

// becomesVector reports whether the table takes a file only in the form of deletion vectors.
func (m *metadata) becomesVector(f dataFile) bool {
	return f.Content == positionDeletes && m.Version >= vectorsVersion
}

// specOfDeletes returns the partition spec for the committable's equality deletes. Those of a partitioned spec apply only to their own
// partition. If the old row of a key may be elsewhere, they get a spec without fields, which is added to a table that has none.
func (c *commit) specOfDeletes(ctx context.Context, t *table, old []manifest) (int, error) {
	id := c.committable.Spec
	own := t.spec(id)
	upserts := slices.ContainsFunc(c.committable.Files, func(f dataFile) bool { return f.Content == equalityDeletes })
	elsewhere := c.committable.Global || slices.ContainsFunc(old, func(m manifest) bool { return m.content == dataContent && m.spec != id })
	if own == nil || !own.partitioned() || !upserts || !elsewhere {
		return id, nil
	}
	for _, spec := range t.Specs {
		if id = max(id, spec.ID); len(spec.Fields) == 0 {
			return spec.ID, nil
		}
	}
	err := c.catalog.addSpec(ctx, t, partitionSpec{ID: id + 1, Fields: []partitionField{}})
	return 0, cmp.Or(err, errSpecAdded)
}

// errSpecAdded makes a commit load the table again.
var errSpecAdded = errors.New("the table lacks the partition spec without fields that was added to it")

func (c *commit) writeAdded(t *table, deleteSpec int) error {
	if c.added != nil && c.deleteSpec == deleteSpec && c.version == t.Version && c.schemaID == t.manifestSchema().ID {
		return nil
	}
	out := manifestSet{table: t, snapshot: c.snapshotID}
	for _, f := range c.ownFiles(t) {
		spec := *cmp.Or(f.Spec, &c.committable.Spec)
		if f.Content == equalityDeletes && deleteSpec != spec {
			spec, f.Partition = deleteSpec, nil
		}
		if err := out.add(spec, &entry{status: added, snapshot: c.snapshotID, dataFile: f}); err != nil {
			return err
		}
	}
	all, err := out.save()
	if err == nil {
		c.added, c.deleteSpec, c.version, c.schemaID = all, deleteSpec, t.Version, t.manifestSchema().ID
	}
	return err
}

// completeCounts counts the entries of manifests whose old list did not. Version 2 requires the numbers.
func (t *table) completeCounts(all []manifest) error {
	for i := range all {
		m := &all[i]
		if t.Version == 1 || slices.Min(m.files[:]) >= 0 && slices.Min(m.rows[:]) >= 0 {
			continue
		}
		var files, rows [3]int64
		if err := t.entries(m, func(e *entry, _ []transform) error {
			files[e.status&1]++
			rows[e.status&1] += e.Rows
			return nil
		}); err != nil {
			return err
		}
		m.files, m.rows = files, rows
	}
	return nil
}

// mergeManifests combines small manifests once there are many, so that the cost of a commit does not grow with their number.
// Only those of a similar size are combined, so an entry is rewritten a few times in all.
func (t *table) mergeManifests(all []manifest, snapshot int64, s writeSettings) (_ []manifest, written []string, err error) {
	type class struct{ spec, content, magnitude int }
	classOf := func(m manifest) class {
		c := class{spec: m.spec, content: m.content}
		for n := m.files[added] + m.files[existing]; n >= int64(max(2, s.mergeCount)); n /= int64(max(2, s.mergeCount)) {
			c.magnitude++
		}
		return c
	}
	small := map[class][]manifest{}
	for _, m := range all {
		if m.length < s.manifestSize/2 {
			small[classOf(m)] = append(small[classOf(m)], m)
		}
	}
	var out []manifest
	gone := map[string]bool{}
	for _, m := range all {
		group := small[classOf(m)]
		if gone[m.path] {
			continue
		}
		if len(group) < max(2, s.mergeCount) || group[0].path != m.path || !t.knowsSpec(m.spec) {
			out = append(out, m)
			continue
		}
		w, err := t.newManifest(m.spec, m.content, snapshot)
		if err != nil {
			return nil, written, err
		}
		n := 0
		for size := int64(0); n < len(group) && size < s.manifestSize; n++ {
			size += group[n].length
		}
		for _, part := range slices.Backward(group[:n]) { // oldest first
			if err := t.entries(&part, func(e *entry, _ []transform) error {
				e.status = existing
				w.add(e)
				return nil
			}); err != nil {
				return nil, written, err
			}
			gone[part.path] = true
		}
		whole, err := w.save()
		if out, written = append(out, whole), append(written, whole.path); err != nil {
			return nil, written, err
		}
	}
	return out, written, nil
}

// knowsSpec reports whether this package can write the partition values of a spec.
func (t *table) knowsSpec(id int) bool {
	spec, err := t.transforms(id)
	return err == nil && !slices.ContainsFunc(spec, func(f transform) bool { return !f.known })
}

// fileCounts returns the numbers in a summary for some files, by their keys without a prefix.
func fileCounts(files []dataFile) map[string]int64 {
	counts := map[string]int64{}
	for _, f := range files {
		if f.blob != nil {
			counts["files-size"] += f.blob.size
			counts["delete-files"]++
			counts["dvs"]++
			counts["position-deletes"] += f.Rows
			continue
		}
		counts["files-size"] += f.Size
		if f.Content == dataContent {
			counts["data-files"]++
			counts["records"] += f.Rows
			continue
		}
		kind := []string{positionDeletes: "position", equalityDeletes: "equality"}[f.Content]
		counts["delete-files"]++
		counts[kind+"-delete-files"]++
		counts[kind+"-deletes"] += f.Rows
	}
	return counts
}

// summaryOf has the keys that Iceberg's own library writes, except for the operation.
func (c *committer) summaryOf(parent *snapshot, added, removed []dataFile) map[string]string {
	partitions := map[string]bool{}
	for _, f := range slices.Concat(added, removed) {
		partitions[string(mustJSON(f.Partition))] = true
	}
	s := map[string]string{"weir.job-id": string(c.ctx.Job), "engine-name": "weir", "changed-partition-count": strconv.Itoa(len(partitions))}
	more, fewer := fileCounts(added), fileCounts(removed)
	for key, n := range more {
		s["added-"+key] = fmt.Sprint(n)
	}
	for key, n := range fewer {
		if key == "data-files" || key == "records" {
			s["deleted-"+key] = fmt.Sprint(n)
		} else {
			s["removed-"+key] = fmt.Sprint(n)
		}
	}
	for _, key := range []string{"records", "files-size", "data-files", "delete-files", "position-deletes", "equality-deletes"} {
		before := "0"
		if parent != nil {
			before = parent.Summary["total-"+key]
		}
		if n, err := strconv.ParseInt(before, 10, 64); err == nil { // a total that the parent lacks stays unknown
			s["total-"+key] = fmt.Sprint(n + more[key] - fewer[key])
		}
	}
	return merged(c.Summary, s)
}

func (c *commit) summary(parent *snapshot, files, removed []dataFile) map[string]string {
	s := c.summaryOf(parent, files, removed)
	if c.committable.Indexed != nil && !c.rewritten {
		s[seriesKey] = c.committable.Series
	}
	s[commitIDKey], s["weir.checkpoint-id"] = c.committable.ID, fmt.Sprint(c.committable.Checkpoint)
	if c.committable.Overwrite {
		s["replace-partitions"] = "true"
	}
	switch counts := fileCounts(files); {
	case counts["data-files"] == 0 && len(files)+len(removed) > 0:
		s["operation"] = "delete"
	case counts["delete-files"] > 0 || removed != nil:
		s["operation"] = "overwrite"
	default:
		s["operation"] = "append"
	}
	return s
}

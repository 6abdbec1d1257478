package iceberg

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
)

func newSnapshotID() int64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never fails
	return int64(binary.BigEndian.Uint64(b[:])>>1) | 1
}

// snapshot writes the manifests and the manifest list of a child of parent. written are the files that serve only this attempt.
func (c *commit) snapshot(t *table, parent *snapshot) (s *snapshot, written []string, err error) {
	settings, err := writeSettingsOf(t.Properties, c.Properties)
	if err != nil {
		return nil, nil, err
	}
	s = &snapshot{
		ID: c.snapshotID, Time: max(nowMillis(), t.LastUpdated), Schema: t.CurrentSchema, Summary: c.summary(parent),
		ManifestList: t.metadataPath(fmt.Sprintf("snap-%d-%s.avro", c.snapshotID, newUUID())),
	}
	if t.Version > 1 {
		s.Sequence = t.LastSequence + 1
	}
	var old []manifest
	if parent != nil {
		s.Parent = &parent.ID
		if old, err = t.manifests(parent.ManifestList); err != nil {
			return nil, nil, err
		}
		old = slices.DeleteFunc(old, func(m manifest) bool { return !m.hasLiveFiles() })
	}
	if err := c.checkSpecs(t, old); err != nil {
		return nil, nil, err
	}
	if err := c.writeAdded(t); err != nil {
		return nil, nil, err
	}
	if err := t.completeCounts(old); err != nil {
		return nil, nil, err
	}
	if settings.merge {
		if old, written, err = t.mergeManifests(old, s.ID, settings); err != nil {
			return nil, written, err
		}
	}
	return s, append(written, s.ManifestList), t.saveList(s, slices.Concat(c.added, old))
}

// checkSpecs refuses an upsert that would miss old rows: an equality delete applies only to the files of its own spec.
func (c *commit) checkSpecs(t *table, old []manifest) error {
	own := t.spec(c.committable.Spec)
	upserts := slices.ContainsFunc(c.committable.Files, func(f dataFile) bool { return f.Content == equalityDeletes })
	if own == nil || !own.partitioned() || !upserts {
		return nil
	}
	for _, m := range old {
		if m.content == dataContent && m.spec != own.ID {
			return permanentf("an upsert into partition spec %d would not replace the rows in files of spec %d; rewrite those files first",
				own.ID, m.spec)
		}
	}
	return nil
}

func (c *commit) writeAdded(t *table) error {
	if c.added != nil {
		return nil
	}
	var all []manifest
	for content := range 2 {
		w, err := t.newManifest(c.committable.Spec, content, c.snapshotID)
		if err != nil {
			return err
		}
		for _, f := range c.committable.Files {
			if min(f.Content, 1) == content {
				w.add(&entry{status: added, snapshot: c.snapshotID, dataFile: f})
			}
		}
		if w.hasLiveFiles() {
			m, err := w.save()
			if err != nil {
				return err
			}
			all = append(all, m)
		}
	}
	c.added = all
	return nil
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

// summary has the keys that Iceberg's own library writes.
func (c *commit) summary(parent *snapshot) map[string]string {
	counts, partitions := map[string]int64{}, map[string]bool{}
	for _, f := range c.committable.Files {
		partitions[string(mustJSON(f.Partition))] = true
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
	s := map[string]string{
		"operation": "append", commitIDKey: c.committable.ID, "weir.job-id": string(c.ctx.Job), "engine-name": "weir",
		"weir.checkpoint-id": fmt.Sprint(c.committable.Checkpoint), "changed-partition-count": strconv.Itoa(len(partitions)),
	}
	if counts["data-files"] == 0 {
		s["operation"] = "delete"
	} else if counts["delete-files"] > 0 {
		s["operation"] = "overwrite"
	}
	for key, n := range counts {
		s["added-"+key] = fmt.Sprint(n)
	}
	for _, key := range []string{"records", "files-size", "data-files", "delete-files", "position-deletes", "equality-deletes"} {
		before := "0"
		if parent != nil {
			before = parent.Summary["total-"+key]
		}
		if n, err := strconv.ParseInt(before, 10, 64); err == nil {
			s["total-"+key] = fmt.Sprint(n + counts[key])
		}
	}
	return merged(c.Summary, s)
}

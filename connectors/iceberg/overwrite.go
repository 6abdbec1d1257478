package iceberg

import (
	"fmt"
	"slices"
)

// This file removes files from a table: all of them, those of some partitions, or single ones.

// removal selects the files that a snapshot removes.
type removal struct {
	// touches reports whether a manifest may have one, and has whether an entry of such a manifest is one.
	touches func(m *manifest) bool
	has     func(e *entry, spec []transform) bool
	// again has the paths that the snapshot also adds, as after a restore from the middle of a copy that has since been committed.
	again map[string]bool
}

var allFiles = removal{touches: func(*manifest) bool { return true }, has: func(*entry, []transform) bool { return true }}

// removalOf selects some of a snapshot's files by their ids.
func removalOf(files []liveFile, has func(id string) bool) removal {
	touched := map[string]bool{}
	for _, f := range files {
		touched[f.manifest] = touched[f.manifest] || has(f.id())
	}
	return removal{
		touches: func(m *manifest) bool { return touched[m.path] },
		has:     func(e *entry, _ []transform) bool { return has(e.id()) },
	}
}

// overwritten selects the files of the partitions that the committable has rows for. old are the manifests of the table.
func (c *commit) overwritten(t *table, old []manifest) (removal, error) {
	id := c.committable.Spec
	if slices.ContainsFunc(old, func(m manifest) bool { return m.content == dataContent && m.spec != id }) ||
		slices.ContainsFunc(c.committable.Files, func(f dataFile) bool { return *f.Spec != id }) {
		return removal{}, permanentf("cannot overwrite partitions, because some files have another partition spec than %d, and may have "+
			"rows of any partition; rewrite them with another engine first", id)
	}
	spec, err := t.transforms(id)
	partitions := map[string]bool{}
	for _, f := range c.committable.Files {
		partitions[partitionKey(id, f.values(spec))] = true
	}
	return removal{
		touches: func(m *manifest) bool { return m.spec == id },
		has:     func(e *entry, spec []transform) bool { return partitions[partitionKey(id, e.values(spec))] },
	}, err
}

// remove copies the manifests that r touches into s, and returns the others. The removed files stay as deleted entries, by which other
// engines find the files to expire.
func (s *manifestSet) remove(old []manifest, r removal) (kept []manifest, removed []dataFile, err error) {
	for _, m := range slices.Backward(old) {
		switch {
		case !m.hasLiveFiles():
			continue
		case r.touches == nil || !r.touches(&m):
			kept = append(kept, m)
			continue
		case !s.table.knowsSpec(m.spec):
			return nil, nil, permanentf("partition spec %d has a transform that is not supported", m.spec)
		}
		if err := s.table.entries(&m, func(e *entry, spec []transform) error {
			e.status = existing
			if r.has(e, spec) {
				e.status, e.snapshot, removed = deleted, s.snapshot, append(removed, e.dataFile)
			}
			if e.status == deleted && r.again[e.Path] { // other engines would delete the file when this snapshot expires
				return nil
			}
			return s.add(m.spec, e)
		}); err != nil {
			return nil, nil, fmt.Errorf("listing the files to replace: %w", err)
		}
	}
	slices.Reverse(kept)
	return kept, removed, nil
}

// holdUntilEnd takes the sealed committables of a sink that overwrites. At the end of the input it puts back one that has them all (I11).
func (w *writer) holdUntilEnd(last bool) error {
	if w.overwrite.Done && len(w.sealed) > 0 {
		return permanentf("the job has overwritten the table, and now has more rows for it; start it without its checkpoint")
	}
	w.overwrite.Steps, w.sealed = append(w.overwrite.Steps, w.sealed...), nil
	if w.overwrite.Done || !w.ended || !last {
		return nil
	}
	c := w.newCommittable()
	c.Number, c.Steps, c.Since, c.Sequence = 0, w.overwrite.Steps, w.tables.table.LastUpdated, w.tables.table.LastSequence
	c.Overwrite = w.table.spec(c.Spec).partitioned()
	c.Replace = !c.Overwrite
	if c.Replace || len(c.Steps) > 0 {
		w.sealed = append(w.sealed, c)
	}
	w.overwrite = overwriteState{Done: true}
	return nil
}

// overwriteState is what a sink that overwrites has written so far.
type overwriteState struct {
	Steps []committable `json:"steps,omitempty"`
	// Done keeps a job that is restored after its end from overwriting the table again, with no rows.
	Done bool `json:"done,omitempty"`
}

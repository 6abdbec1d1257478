package iceberg

import "fmt"

// removeAll makes s delete every file in old, the manifests of its parent. It returns the manifests that say so, by
// which other engines find the files to expire.
func (c *commit) removeAll(t *table, s, parent *snapshot, old []manifest) (all []manifest, written []string, err error) {
	out := manifestSet{table: t, snapshot: s.ID}
	var removed []dataFile
	for _, m := range old {
		if !t.knowsSpec(m.spec) {
			return nil, nil, permanentf("partition spec %d has a transform that is not supported", m.spec)
		}
		if err := t.entries(&m, func(e *entry, _ []transform) error {
			e.status, e.snapshot, removed = deleted, s.ID, append(removed, e.dataFile)
			return out.add(m.spec, e)
		}); err != nil {
			return nil, nil, fmt.Errorf("listing the files to replace: %w", err)
		}
	}
	s.Summary = c.summary(parent, removed)
	all, err = out.save()
	for _, m := range all {
		written = append(written, m.path)
	}
	return all, written, err
}

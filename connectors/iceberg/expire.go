package iceberg

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// expireShare makes snapshots expire only once they are at least this fraction of those that stay. Finding the files to delete reads the
// manifests of all that stay, so the cost for each commit is then constant.
const expireShare = 10

// expired returns the snapshots, and the branches and tags, that the retention policy no longer keeps. The branch main stays, and
// so does own, which the sink writes to.
func (m *metadata) expired(now int64, s maintenanceSettings, own string) (ids []int64, refs []string) {
	keep, onBranch := map[int64]bool{}, map[int64]bool{}
	for _, name := range slices.Sorted(maps.Keys(m.Refs)) {
		r := m.Refs[name]
		if head := m.byID[r.Snapshot]; name != mainBranch && name != own && head != nil && now-head.Time > *cmp.Or(r.MaxAge, &s.maxRefAge) {
			refs = append(refs, name)
			continue
		}
		if keep[r.Snapshot] = true; r.Type != "branch" {
			continue
		}
		count, age, keeping := *cmp.Or(r.MinSnapshots, &s.minSnapshots), *cmp.Or(r.MaxSnapshotAge, &s.maxAge), true
		for i, ancestor := range m.ancestors(m.byID[r.Snapshot]) {
			keeping = keeping && (int64(i) < count || max(0, now-ancestor.Time) < age)
			keep[ancestor.ID], onBranch[ancestor.ID] = keep[ancestor.ID] || keeping, true
		}
	}
	for _, snapshot := range m.Snapshots {
		if !keep[snapshot.ID] && (onBranch[snapshot.ID] || max(0, now-snapshot.Time) >= s.maxAge) {
			ids = append(ids, snapshot.ID)
		}
	}
	return ids, refs
}

// expire removes old snapshots from the table, and then deletes their files (I6).
func (c *committer) expire(ctx context.Context, t *table, s maintenanceSettings, last bool) error {
	if !s.expire.enabled {
		return nil
	}
	ids, refs := t.expired(nowMillis(), s, c.Branch)
	if len(refs) == 0 && (len(ids) == 0 || !last && len(ids)*expireShare < len(t.Snapshots)-len(ids)) {
		return nil
	}
	if err := c.catalog.removeSnapshots(ctx, t, ids, refs); err != nil {
		return err
	}
	after, err := c.loadOwn(ctx, t.UUID)
	if err != nil {
		return err
	}
	gone := slices.DeleteFunc(slices.Clone(t.Snapshots), func(s snapshot) bool {
		return after.byID[s.ID] != nil || !slices.Contains(ids, s.ID)
	})
	unused, err := after.onlyIn(ctx, gone)
	if err != nil {
		return err
	}
	unused = append(unused, t.statisticsOnlyOf(gone, after.metadata)...)
	// A file that was imported from elsewhere may be in use there.
	own := []string{after.Location, after.metadataPath(""), after.Properties["write.data.path"], c.Properties["write.data.path"]}
	for _, location := range unused {
		if slices.ContainsFunc(own, func(dir string) bool { return dir != "" && contains(dir, location) }) {
			after.files.discard(location)
		}
	}
	c.ctx.Log.Info("expired snapshots", "table", c.Table.String(), "snapshots", len(gone), "refs", refs, "files", len(unused))
	return nil
}

// statisticsOnlyOf returns the statistics files of some removed snapshots, unless the later metadata still lists them.
func (m *metadata) statisticsOnlyOf(removed []snapshot, later *metadata) (paths []string) {
	kept := slices.Concat(later.Statistics, later.PartitionStatistics)
	for _, f := range slices.Concat(m.Statistics, m.PartitionStatistics) {
		if slices.ContainsFunc(removed, func(s snapshot) bool { return s.ID == f.Snapshot }) &&
			!slices.ContainsFunc(kept, func(k statisticsFile) bool { return canonical(k.Path) == canonical(f.Path) }) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// onlyIn returns the files that some removed snapshots refer to, and no snapshot of t does.
func (t *table) onlyIn(ctx context.Context, removed []snapshot) ([]string, error) {
	files := map[string]string{} // their locations, by canonical name
	old, err := t.manifestsOf(ctx, removed, true)
	if err != nil {
		return nil, err
	}
	kept, err := t.manifestsOf(ctx, t.Snapshots, false)
	if err != nil {
		return nil, err
	}
	for _, s := range removed {
		files[canonical(s.ManifestList)] = s.ManifestList
	}
	for _, s := range t.Snapshots {
		delete(files, canonical(s.ManifestList))
	}
	content := false
	for name, m := range old {
		if _, shared := kept[name]; shared {
			continue
		}
		files[name] = m.path
		if err := cmp.Or(ctx.Err(), t.entries(&m, func(e *entry, _ []transform) error {
			files[canonical(e.Path)], content = e.Path, true
			return nil
		})); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	for _, m := range kept {
		if !content {
			break
		}
		if err := cmp.Or(ctx.Err(), t.entries(&m, func(e *entry, _ []transform) error {
			delete(files, canonical(e.Path))
			return nil
		})); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Values(files)), nil
}

// manifestsOf returns the manifests of some snapshots, by canonical name. With mayLack it skips the manifest lists that do not exist.
func (t *table) manifestsOf(ctx context.Context, snapshots []snapshot, mayLack bool) (map[string]manifest, error) {
	all := map[string]manifest{}
	for _, s := range snapshots {
		manifests, err := t.manifests(s.ManifestList)
		if err = cmp.Or(ctx.Err(), err); err != nil && (!mayLack || !errors.Is(err, fs.ErrNotExist)) {
			return nil, err
		}
		for _, m := range manifests {
			all[canonical(m.path)] = m
		}
	}
	return all, nil
}

// contains reports whether a location is below a directory.
func contains(dir, location string) bool {
	rest, below := strings.CutPrefix(canonical(location), strings.TrimSuffix(canonical(dir), "/")+"/")
	return below && !slices.Contains(strings.Split(rest, "/"), "..")
}

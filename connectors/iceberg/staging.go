package iceberg

import (
	"context"
	"slices"
)

// This file turns the steps of a committable into the files of one snapshot (I11).

// stagingCatalog has one table, whose metadata is only in memory. Nothing but a committer may use it.
type stagingCatalog struct {
	backend // nil
	table   *table
}

// newStagingCatalog starts with an empty table that has the definition and the directories of t. Its format version is 2, because
// row ids and deletion vectors belong to the snapshot that is published.
func newStagingCatalog(t *table) *stagingCatalog {
	m := *t.metadata
	m.Version, m.LastSequence, m.Snapshots, m.Refs, m.byID = positionsVersion, 0, nil, map[string]ref{}, map[int64]*snapshot{}
	return &stagingCatalog{table: &table{metadata: &m, files: t.files}}
}

func (c *stagingCatalog) load(context.Context, string, string) (*table, error) { return c.table, nil }

func (c *stagingCatalog) setSchema(_ context.Context, _ *table, u *schemaUpdate) error {
	m := *c.table.metadata
	if u != nil {
		m.Schemas, m.CurrentSchema, m.LastColumn = append(slices.Clone(m.Schemas), u.schema), u.schema.ID, u.lastID
	}
	c.table = &table{metadata: &m, files: c.table.files}
	return nil
}

func (c *stagingCatalog) commit(ctx context.Context, t *table, branch string, s *snapshot, change propertyChange) error {
	err := c.setSchema(ctx, t, change.schema)
	m := c.table.metadata
	m.Snapshots, m.LastSequence, m.Refs = append(m.Snapshots, *s), s.Sequence, map[string]ref{branch: m.moved(branch, s)}
	m.byID[s.ID] = s
	return err
}

// stage commits the steps to a private table, and replaces them in the committable by the files that this has in the end.
func (c *commit) stage(ctx context.Context, t *table) error {
	catalog, to := newStagingCatalog(t), *c.destination
	to.Branch = ""
	private := &committer{destination: &to, ctx: c.ctx, catalog: catalog}
	for _, step := range c.committable.Steps {
		if step.Indexed != nil {
			indexed := *step.Indexed
			indexed.Marks, indexed.Ambiguous, step.Indexed = []indexMark{nothingIndexed}, false, &indexed
		}
		step.ID = newUUID()
		work := &commit{committer: private, committable: &step, branch: mainBranch, first: true, snapshotID: newSnapshotID()}
		if err := work.attempt(ctx); err != nil {
			return err
		}
		c.spent = append(c.spent, work.spent...)
	}
	staged, result := catalog.table, *c.committable
	manifests, err := staged.manifestsOf(ctx, staged.Snapshots, false)
	if err != nil {
		return err
	}
	unused := map[string]bool{}
	for _, m := range manifests {
		if err := staged.entries(&m, func(e *entry, _ []transform) error { unused[e.Path] = true; return nil }); err != nil {
			return err
		}
	}
	if result.Files, err = staged.headFiles(); err != nil {
		return err
	}
	for _, m := range manifests {
		staged.files.discard(m.path)
	}
	for _, s := range staged.Snapshots {
		staged.files.discard(s.ManifestList)
	}
	for _, f := range result.Files {
		delete(unused, f.Path)
	}
	for path := range unused {
		c.spent = append(c.spent, path)
	}
	c.rewritten, c.changes = len(staged.Snapshots) > len(result.Steps), schemaChangesOf(result.Steps)
	result.Steps, c.committable = nil, &result
	return nil
}

// headFiles returns the files of main, with all their statistics.
func (t *table) headFiles() (files []dataFile, err error) {
	head := t.head(mainBranch)
	if head == nil {
		return nil, nil
	}
	manifests, err := t.manifests(head.ManifestList)
	for i := len(manifests) - 1; i >= 0 && err == nil; i-- {
		err = t.entries(&manifests[i], func(e *entry, _ []transform) error {
			e.Spec = &manifests[i].spec
			files = append(files, e.dataFile)
			return nil
		})
	}
	return files, err
}

func schemaChangesOf(steps []committable) (all []*schemaChange) {
	for _, step := range steps {
		if step.Indexed != nil && step.Indexed.Change != nil {
			all = append(all, step.Indexed.Change)
		}
	}
	return all
}

// writtenFiles returns the files of the committable and of its steps.
func (c *committable) writtenFiles() []dataFile {
	files := slices.Clip(c.Files)
	for i := range c.Steps {
		files = append(files, c.Steps[i].Files...)
	}
	return files
}

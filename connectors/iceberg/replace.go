package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// This file commits a rewrite on top of whatever other writers have committed meanwhile (I5).

// replaceTries bounds the attempts to commit one rewrite. Each is cheap, compared with writing its files again.
const replaceTries = 10

// errOverlap means that another writer has changed what a rewrite was made from.
var errOverlap = fmt.Errorf("%w in the files that were compacted", errConflict)

func (r *rewrite) commit(ctx context.Context) (err error) {
	var refused []string // the manifests of attempts that met a conflict
	for try := range replaceTries {
		var written []string
		var sent bool
		if written, sent, err = r.attempt(ctx); err == nil {
			r.table.files.discard(refused...) // this attempt has found the old files, so none of those has succeeded
			r.ctx.Log.Info("compacted files", "table", r.Table.String(), "removed", len(r.removed), "added", len(r.added))
			return nil
		}
		if !sent {
			r.table.files.discard(written...)
			if try == 0 { // a request that seems refused may have succeeded, so after one the files stay (I6)
				r.discard()
			}
			return err
		}
		if refused = append(refused, written...); !errors.Is(err, errConflict) {
			break
		}
	}
	return err
}

// attempt returns the manifests that it has written, and whether it has asked the catalog to commit them.
func (r *rewrite) attempt(ctx context.Context) (written []string, sent bool, err error) {
	turn := turnOf(r.table.UUID)
	turn.Lock()
	defer turn.Unlock()
	t, err := r.loadOwn(ctx, r.table.UUID)
	if err != nil {
		return nil, false, err
	}
	branch := cmp.Or(r.Branch, mainBranch)
	parent := t.head(branch)
	if t.Version != r.table.Version || !slices.Contains(t.ancestors(parent), t.byID[r.base.ID]) {
		return nil, false, errOverlap
	}
	if r.base.FirstRow == nil && parent.FirstRow != nil { // the old rows have got ids, which their copies lack
		return nil, false, errOverlap
	}
	files, manifests, err := t.liveFiles(parent)
	if err == nil {
		err = r.validate(ctx, t, files)
	}
	if err != nil {
		return nil, false, err
	}
	s := t.newSnapshot(newSnapshotID(), parent)
	s.Summary = r.summary(parent)
	if r.update != nil {
		if t.CurrentSchema != r.table.CurrentSchema {
			return nil, false, errOverlap
		}
		r.update = t.updateTo(r.update.schema, r.update.lastID) // reserveIDs may have taken the schema's id meanwhile
		s.Schema = r.update.schema.ID
	}
	manifests, written, err = r.writeManifests(t.committing(r.update), s, files, manifests)
	if err == nil {
		written, err = append(written, s.ManifestList), t.saveList(s, manifests)
	}
	if err != nil {
		return written, false, err
	}
	return written, true, r.catalog.commit(ctx, t, branch, s, propertyChange{schema: r.update})
}

// validate fails unless the rewrite leaves the rows of the files now as they are.
func (r *rewrite) validate(ctx context.Context, t *table, now []liveFile) error {
	old, newestEquality := map[string]bool{}, int64(-1)
	for _, f := range r.files {
		old[f.id()] = true
		if f.Content == equalityDeletes {
			newestEquality = max(newestEquality, f.sequence)
		}
	}
	live, fresh := map[string]bool{}, deleteIndex{}
	for _, f := range now {
		live[f.id()] = true
		switch {
		case old[f.id()]:
		case f.Content == dataContent && f.sequence < newestEquality: // another rewrite has made it, and relies on those deletes
			return errOverlap
		case f.Content == equalityDeletes && f.sequence <= r.base.Sequence: // it would not apply to the new files
			return errOverlap
		case f.Content == equalityDeletes && r.base.Sequence == 0: // base is from version 1, so the new files inherit a later number
			return errOverlap
		case f.Content == positionDeletes:
			if err := fresh.add(f.partition, f.entry); err != nil {
				return err
			}
		}
	}
	for _, f := range r.files {
		_, removed := r.removed[f.id()]
		if (removed || r.masked[f.Path]) && !live[f.id()] {
			return errOverlap
		}
		vectored := r.masked[f.Path] && t.Version >= vectorsVersion // I10
		if !removed && !vectored || f.Content != dataContent {
			continue
		}
		rows, err := t.deletedPositions(ctx, f.Path, f.Rows, fresh.positions(f.partition, f.Path, f.sequence))
		if err != nil || rows.count() > 0 {
			return cmp.Or(err, errOverlap)
		}
	}
	return nil
}

// writeManifests returns the manifests of s. old are those of its parent, and files their entries.
func (r *rewrite) writeManifests(t *table, s *snapshot, files []liveFile, old []manifest) (all []manifest, written []string, err error) {
	out := manifestSet{table: t, snapshot: s.ID}
	for _, f := range r.added {
		f.snapshot = s.ID
		if err := out.add(f.spec, f.entry); err != nil {
			return nil, nil, err
		}
	}
	kept, _, err := out.remove(old, removalOf(files, func(id string) bool { return r.removed[id].entry != nil }))
	if err != nil {
		return nil, nil, err
	}
	all, err = out.save()
	for _, m := range all {
		written = append(written, m.path)
	}
	err = cmp.Or(err, t.completeCounts(kept))
	return append(all, kept...), written, err
}

func (r *rewrite) summary(parent *snapshot) map[string]string {
	var added, removed []dataFile
	for _, f := range r.added {
		added = append(added, f.dataFile)
	}
	for f := range maps.Values(r.removed) {
		removed = append(removed, f.dataFile)
	}
	s := r.summaryOf(parent, added, removed)
	// Iceberg's library looks for new position deletes only in overwrites and deletes. It must see these, or its own rewrite of a masked
	// file would succeed and rely on the equality deletes that are gone.
	s["operation"] = "replace"
	if len(r.masked) > 0 || r.update != nil {
		s["operation"] = "overwrite"
	}
	return s
}

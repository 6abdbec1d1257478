package postgres

import (
	"cmp"
	"context"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file detects gaps: changes of a captured table that the server has not sent.
//
// The server decodes each change with the publication as it was at the time of the change, and skips the changes that
// it did not publish. So a publication that is right today may have left a gap, as when a table was removed from it for
// an hour and then added again.
//
// To notice that, the position keeps the identities of the catalog rows that publish each table (capture.Publishing).
// Any statement that removes a table, filters it or stops publishing an operation replaces one of these rows. Undoing
// the statement does not bring the old row back.

// gapReason is why Capture reads a table again after such a gap.
const gapReason = "the log may lack some of its changes: its publication was altered, or the table was stopped"

// hasGap reports whether the log may lack changes of t since old, the table's entry in the position, was recorded.
func (f *follower) hasGap(old *capture.Table, t *pgTable) bool {
	if old.Stopped || f.wasRepublished(t) {
		return true
	}
	if was := old.Publishing; was.OID != 0 && was.Version != t.Publishing.Version && !f.SnapshotOnly {
		f.Context.Log.Warn("the publication has another owner or another publish_generated_columns: if its option publish was also changed "+
			"and changed back, changes are missing, and the table must be copied again", "table", t.String(), "publication", f.Publication)
	}
	return false
}

// wasRepublished reports whether the publication may have left out changes of a table since the position recorded it.
// That is so in these cases:
//
//   - noteSkipped has marked the table.
//   - The publication was dropped and created again.
//   - The publication's row was altered, and no new owner or publish_generated_columns explains that.
//   - The table, or a partition that it still has, is published by none of the entries that published it before.
func (f *follower) wasRepublished(t *pgTable) bool {
	if !f.knows(t) || f.SnapshotOnly || t.problem != nil {
		return false
	}
	was, is := f.At.Captured[t.id()].Publishing, t.Publishing
	if was.Skipped || was.OID != 0 && (was.OID != is.OID || was.Version != is.Version && was.Settings == is.Settings) {
		return true
	}
	for oid, entries := range was.Entries {
		_, attached := slices.BinarySearch(t.Partitions, oid)
		if oid != t.OID && !attached {
			continue
		}
		if !slices.ContainsFunc(entries, func(entry string) bool { return slices.Contains(is.Entries[oid], entry) }) {
			return true
		}
	}
	return false
}

// whyRepublished says why Capture must read a table again because of its publication: the table has a gap, or a column
// list no longer leaves out one of its older columns. It is empty if there is no reason.
func (f *follower) whyRepublished(old *capture.Table, t *pgTable) string {
	if f.hasGap(old, t) {
		return gapReason
	}
	for _, c := range t.Definition.Columns {
		emitted := slices.ContainsFunc(old.Definition.Columns, func(o capture.ColumnSchema) bool { return o.ID == c.ID })
		if !emitted && uint64(c.ID) <= old.Numbers {
			return "the column " + c.Name + " is now published"
		}
	}
	return ""
}

// noteSkipped records that the log lacks changes of all tables. The next comparison with the catalog finds their gaps.
func noteSkipped(p *capture.Position) {
	captured := make(map[string]*capture.Table, len(p.Captured))
	for id, old := range p.Captured {
		t := *old
		t.Publishing.Skipped, captured[id] = true, &t
	}
	p.Captured, p.Catalog = captured, ""
}

// missingPublication has the names of the server's C functions that report an error if the publication did not exist
// yet at the LSN being decoded. They tell that error from others with the same code.
var missingPublication = []string{"get_publication_oid", "GetPublicationByName"}

// publicationMissed handles the warning with which PostgreSQL 18 skips changes from a time when the publication did not exist.
func (f *follower) publicationMissed(ctx context.Context) error {
	if f.Selections[0].Options == nil {
		return f.skipUnpublished(ctx)
	}
	noteSkipped(&f.At)
	end, err := f.logEnd(ctx)
	f.adoptAt = end.Offset
	return err
}

// skipUnpublished moves the position past changes from a time when the publication did not exist, and ends the session. Before version
// 18, the server refuses to decode those changes. Skipping them leaves a gap, unless they precede the first snapshots of all tables.
func (f *follower) skipUnpublished(ctx context.Context) error {
	if f.replaying() { // an earlier session has recorded this gap
		return f.advanceReplay(ctx, f.At.LSN)
	}
	f.inside, f.At.Within = false, nil
	if f.readsAlone() && len(f.At.Snapshots) > 0 && f.At.Snapshots[0].First {
		f.warnOfSkipping()
		f.At.LSN = max(f.At.LSN, f.At.Snapshots[0].NotBefore)
		return cmp.Or(f.Save(ctx), capture.ErrNewSession)
	}
	end, err := f.logEnd(ctx)
	if err != nil {
		return err
	}
	noteSkipped(&f.At)
	f.At.Fill()
	f.At.LSN, f.adopts = max(f.At.LSN, end.Offset), true
	return cmp.Or(f.Save(ctx), capture.ErrNewSession)
}

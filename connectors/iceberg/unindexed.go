package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/column"
)

// This file finds the rows that a writer's index of keys may lack (I7). The writer adds them to its index, and the committer looks
// for replaced keys among them.

// seriesKey is the key in a snapshot's summary that names the series of its indexed writers.
const seriesKey = "weir.series"

// indexMark says up to where an index has the rows of a table.
type indexMark struct {
	Snapshot int64 `json:"snapshot,omitempty"` // the head of main; 0 for none
	Sequence int64 `json:"sequence"`           // of that snapshot; -1 for none
	Last     int64 `json:"last,omitempty"`     // the table's last sequence number
}

// nothingIndexed is the mark of an empty index.
var nothingIndexed = indexMark{Sequence: -1}

func (t *table) mark() indexMark {
	if head := t.head(mainBranch); head != nil {
		return indexMark{head.ID, head.Sequence, t.LastSequence}
	}
	return indexMark{Sequence: -1, Last: t.LastSequence}
}

// withMarks returns the union of two lists. An index that was put together from several has all their marks.
func withMarks(marks []indexMark, more ...indexMark) []indexMark {
	for _, m := range more {
		if !slices.Contains(marks, m) {
			marks = append(marks, m)
		}
	}
	return marks
}

// gap describes what has happened to a table since some marks.
type gap struct {
	series   string
	sequence int64 // the lowest of the marks
	foreign  bool  // somebody else than the series may have committed
	all      bool  // any file may have rows that the index lacks, as after a rollback
}

func (t *table) gapSince(marks []indexMark, series string) gap {
	g := gap{series: series, sequence: t.LastSequence}
	history := t.ancestors(t.head(mainBranch))
	for _, m := range marks {
		at := slices.IndexFunc(history, func(s *snapshot) bool { return s.ID == m.Snapshot || s.Summary[seriesKey] != series })
		g.foreign = g.foreign || at < 0 || history[at].ID != m.Snapshot
		g.all = g.all || t.rolledBack(m, history)
		g.sequence = min(g.sequence, m.Sequence)
	}
	g.foreign = g.foreign || g.all
	return g
}

// rolledBack reports whether main has lost the snapshot of a mark, or a later commit of indexed writers, other than by expiry.
func (t *table) rolledBack(m indexMark, history []*snapshot) bool {
	if len(history) == 0 || len(history) == len(t.Snapshots) {
		return false
	}
	onMain := map[int64]bool{}
	for _, s := range history {
		onMain[s.ID] = true
	}
	return slices.ContainsFunc(t.Snapshots, func(s snapshot) bool {
		indexed := s.ID == m.Snapshot || s.Sequence > m.Last && s.Summary[seriesKey] != ""
		return indexed && !onMain[s.ID] && s.Sequence > history[len(history)-1].Sequence
	})
}

// fileTag is part of the names of a series' files. Unlike the summaries of snapshots, names do not expire.
func fileTag(series string) string { return series + "-" }

// has reports whether the index may lack rows of a live file.
func (g gap) has(f liveFile) bool {
	return f.Content == dataContent && (g.all || f.fileSequence > g.sequence && !strings.Contains(path.Base(f.Path), fileTag(g.series)))
}

// keyScan reads the keys of the live rows in a snapshot.
type keyScan struct {
	table   *table
	head    *snapshot // nil for that of main
	key     []field
	deletes deleteCache
}

// each calls visit for each batch of a data file, with its position in the file. The batch begins with the key's columns.
func (s *keyScan) each(ctx context.Context, f liveFile, visit func(b *column.Batch, first int64) error) error {
	spec, err := s.table.transforms(f.spec)
	if err != nil {
		return err
	}
	if err := readable(&f.dataFile); err != nil {
		return permanentf("%w; rewrite it with another engine. A SQL job can instead write equality deletes, with "+
			"'table.optimizer.streaming-plan-version' = '2'", err)
	}
	split := &splitState{Path: f.Path, Rows: f.Rows, Parts: 1, Spec: f.spec, Partition: f.Partition, Sequence: f.sequence}
	if f.manifest != "" { // else it is not committed yet
		split.Deletes = cmp.Or(s.head, s.table.head(mainBranch)).ManifestList
	}
	filter, err := s.deletes.filter(ctx, s.table, split, spec)
	if err == nil {
		defer filter.close()
		err = (&fileScan{table: s.table, split: split, spec: spec, filter: filter}).each(s.key, func(b *column.Batch, first int64) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return visit(b, first)
		})
	}
	if err != nil { // not permanent: if another engine has compacted and expired the file, the next attempt reads its successor
		temporary := fmt.Errorf("reading the keys of the table's rows: %v", err)
		if file, ok := errors.AsType[*fileError](err); ok {
			return &fileError{file.path, file.state, temporary}
		}
		return temporary
	}
	return nil
}

func accessorsOf(fields []field) []accessor {
	all := make([]accessor, len(fields))
	for i, f := range fields {
		all[i] = accessorOf(fields, f.ID)
	}
	return all
}

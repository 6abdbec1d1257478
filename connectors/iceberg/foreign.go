package iceberg

import (
	"context"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
)

// A foreign column is one that another engine has added to a pipeline's table. A new copy replaces all data files, and the source has no
// values for such columns. This file checks that the copy would lose none.

// foreignFields returns the IDs of the foreign columns. If the restored state does not list them, a column counts as foreign unless a
// source is known to have written it.
func (t *target) foreignFields() (ids []int) {
	if t.ListsForeign {
		return t.Foreign
	}
	formerlyFed := slices.Concat(t.Retired, t.Vacated, t.Orphaned)
	for _, f := range t.Fields {
		if !t.InUse(f.ID) && !slices.Contains(formerlyFed, f.ID) {
			ids = append(ids, f.ID)
		}
	}
	return ids
}

// checkForeign refuses a new copy if a column that another engine has added has values, which the files of the copy would lack.
func (t *target) checkForeign(ctx context.Context, loaded *table) error {
	scan, foreign := keyScan{table: loaded}, t.foreignFields()
	defer scan.deletes.close()
	for _, f := range loaded.schema(loaded.CurrentSchema).Fields {
		if f.ID > t.LastID || slices.Contains(foreign, f.ID) {
			f.Initial, f.Required = nil, false // a file without the column then gives NULL
			scan.key = append(scan.key, f)
		}
	}
	if scan.key == nil || !loaded.existing().HasRows {
		return nil
	}
	files, _, err := loaded.liveFiles(loaded.head(mainBranch))
	if err != nil {
		return err
	}
	for _, f := range files {
		if f.Content != dataContent {
			continue
		}
		switch name, err := scan.filledColumn(ctx, f); {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return refusef("cannot tell whether a new copy would lose values of the columns %s, which are not the pipeline's: %w",
				namesOf(scan.key), err)
		case name != "":
			return replica.Refusal{Err: replica.LosesValues(name)}
		}
	}
	return nil
}

// filledColumn returns the name of one of the scan's columns that is not NULL in some live row of a data file, or "".
func (s *keyScan) filledColumn(ctx context.Context, f liveFile) (name string, _ error) {
	err := s.each(ctx, f, func(b *column.Batch, _ int64) error {
		for i := 0; i < len(s.key) && name == ""; i++ {
			if slices.ContainsFunc(b.Selected(), func(row int32) bool { return !b.Columns[i].Null(int(row)) }) {
				name = s.key[i].Name
			}
		}
		return nil
	})
	return name, err
}

package tables

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/sql/exec/failedrows"
)

// scopeOf returns the prefix of a UID that names its part of a job; "" for none.
func scopeOf(uid string) string { return uid[:strings.IndexByte(uid, '/')+1] }

// noteFailedRows marks v as failing if, in the checkpoint, the table's query fails for some rows (I4). scope is the prefix of the UIDs of
// the table's operators. A table that is still filling is not marked, because partial input can give values that the source never had.
func (l *loader) noteFailedRows(v *version, scope string, manifest *checkpoint.Manifest) error {
	if manifest == nil || v.Filling != "" {
		return nil
	}
	for i := range manifest.Vertices { // the first one has the cause, and the others may fail for lack of its rows
		vertex, count := &manifest.Vertices[i], int64(0)
		for _, t := range vertex.Subtasks {
			count += t.FailedRows
		}
		if count == 0 || !slices.ContainsFunc(vertex.UIDs, func(uid string) bool { return scopeOf(uid) == scope }) {
			continue
		}
		example, err := l.failedRowOf(v.Location, vertex)
		if err != nil {
			return v.lost(err)
		}
		why := fmt.Sprintf("its query fails for %d rows", count)
		if count == 1 {
			why = "its query fails for a row"
		}
		v.fail(why, deadline{why: why + ": " + cmp.Or(example, "run the query by itself to see the error"), errorOf: v.table})
		break
	}
	return nil
}

// fail marks a table as failing. why must not quote a row. cause may, because it is hidden from users who may not read the row.
func (v *version) fail(why string, cause deadline) {
	v.Failing, v.Filling, v.deadlines = true, why, slices.Insert(v.deadlines, 0, cause)
}

// failedRowOf returns the error of one of the failed rows of a vertex, or rarely "".
func (l *loader) failedRowOf(location string, vertex *checkpoint.VertexState) (string, error) {
	var all failedrows.Set
	for _, t := range vertex.Subtasks {
		f, err := checkpoint.OpenState(l.store, checkpoint.Locate(location, t.File))
		if err != nil {
			return "", err
		}
		for _, uid := range vertex.UIDs {
			err = cmp.Or(err, all.Read(f.SnapshotFile, uid))
		}
		_ = f.Close() // it was only read
		if err != nil {
			return "", err
		}
	}
	return all.Example(), nil
}

package iceberg

import (
	"bytes"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// A backfill and a new copy commit their files together with a schema.
func TestManifestsHaveTheSchemaOfTheirSnapshot(t *testing.T) {
	j, old := newTablesJob(t, replica.Evolve), sourceTable(1, "t", "1 id int")
	wantSchema := func() {
		t.Helper()
		j.commitAll()
		loaded := j.load("t")
		manifests, err := loaded.manifests(loaded.head(mainBranch).ManifestList)
		check(t, err)
		for _, m := range manifests {
			data, err := loaded.files.read(m.path)
			if check(t, err); !bytes.Contains(data, mustJSON(loaded.schema(loaded.CurrentSchema))) {
				t.Errorf("%s lacks schema %d", m.path, loaded.CurrentSchema)
			}
		}
	}
	j.start(1, false)
	j.snapshotOf(old, 1)
	filled, retyped := sourceTable(1, "t", "1 id int", "2 m int"), sourceTable(1, "t", "1 id int", "2 m string")
	withInitial(&filled.Columns[1], int64(5))
	j.announce(filled)
	wantSchema()
	j.send(replica.Reload, filled, column.Batch{})
	j.announce(retyped)
	j.row(retyped, operators.Insert, int64(1), "a")
	j.send(replica.SnapshotEnd, retyped, column.Batch{})
	wantSchema()
}

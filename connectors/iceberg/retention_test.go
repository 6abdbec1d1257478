package iceberg

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
)

func TestOnlyNewTablesBoundTheirHistory(t *testing.T) {
	j, old, fresh := newTablesJob(t, replica.Evolve), sourceTable(1, "old", "1 id int"), sourceTable(2, "fresh", "1 id int")
	j.start(1, false)
	j.announce(old)
	j.commitAll()
	j.log.Reset()

	j.options.NewProperties = BoundedProperties()
	fresh.Properties = map[string]string{"history.expire.max-snapshot-age-ms": "0"}
	shared := sourceTable(3, "shared", "1 id int")
	shared.Properties = map[string]string{"gc.enabled": "false"}
	j.start(1, false)
	j.row(shared, operators.Insert, int64(1))
	const commits = 30
	for range commits {
		j.row(old, operators.Insert, int64(1))
		j.row(fresh, operators.Insert, int64(1))
		j.commitAll()
	}
	j.want("shared", "id", "[1]")
	j.want("fresh", "id", "[1]")
	if n, files := len(j.load("old").Snapshots), j.load("fresh").head(mainBranch).Summary["total-data-files"]; n != commits || files != "1" {
		t.Errorf("the old table has %d snapshots, and the new one %s data files", n, files)
	}
	versions, _ := filepath.Glob(filepath.Join(j.sink.catalog.Warehouse, "db/fresh/metadata/v*.metadata.json"))
	if n := len(j.load("fresh").Snapshots); n != 10 || len(versions) != 21 {
		t.Errorf("the new table has %d snapshots and %d metadata files", n, len(versions))
	}
	if log := j.log.String(); strings.Count(log, "keeps all its snapshots") != 1 || !strings.Contains(log, "table=db.old") {
		t.Error(log)
	}
}

// The files of a large table's snapshot are small in bytes. Combining them would stall the writers for minutes.
func TestFilesWithManyRowsAreNotCombined(t *testing.T) {
	s, err := writeSettingsOf(BoundedProperties(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var files []liveFile
	for i := range 10 {
		rows := []int64{99_999, 100_000}[i%2]
		files = append(files, liveFile{entry: &entry{dataFile: dataFile{Path: fmt.Sprint(i), Format: "PARQUET", Size: 1 << 20, Rows: rows}}})
	}
	want := map[string]bool{"0": true, "2": true, "4": true, "6": true, "8": true}
	if got := (&rewrite{maintenanceSettings: s.maintenance}).small(files); !maps.Equal(got, want) {
		t.Errorf("the files %v are combined", got)
	}
}

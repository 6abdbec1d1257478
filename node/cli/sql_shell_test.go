package cli

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	sql "github.com/weirstream/weir/sql/session"
)

func TestShellCompletesOnlyTablesAfterFrom(t *testing.T) {
	sh := &sqlShell{session: sql.New(sql.Config{Store: catalog.NewMemory()})}
	if err := sh.session.Run(t.Context(), "CREATE TABLE totals (ts TIMESTAMP(3)) WITH ('connector' = 'datagen')"); err != nil {
		t.Fatal(err)
	}
	for before, onlyTables := range map[string]bool{
		"SELECT * FROM ": true, "a join ": true, "SELECT TRIM(s) FROM ": true,
		"SELECT ": false, "SELECT EXTRACT(DAY FROM ": false, "a IS DISTINCT FROM ": false,
	} {
		if got := sh.candidates(before); slices.Equal(got, []string{"totals"}) != onlyTables {
			t.Errorf("%d words after %q", len(got), before)
		}
	}
}

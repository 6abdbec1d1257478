package sqlengine

import (
	"context"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/sql/catalog"
	sql "github.com/weirstream/weir/sql/session"
)

// The keys of Flink 1 count, unless the newer ones are set too.
func TestOlderKeys(t *testing.T) {
	own, unused := jobSettings(sql.Settings{
		"state.backend": "RocksDB", "state.backend.incremental": "true", "restart-strategy": "none", restartKey: "fixed-delay",
	})
	want := map[string]string{backendKey: "pebble", "execution.checkpointing.incremental": "true", restartKey: "fixed-delay"}
	if !maps.Equal(own, want) || !slices.Equal(unused, []string{"restart-strategy"}) {
		t.Errorf("own are %v, and unused %v", own, unused)
	}
	if own, _ := jobSettings(sql.Settings{"state.backend": "com.example.Factory"}); len(own) > 0 {
		t.Errorf("the class of a backend gives %v", own)
	}
}

// A local job whose sink keeps failing ends as its restart strategy says.
func TestLocalRestartStrategy(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "d=1"), nil, 0o600); err != nil { // in the place of a partition's folder
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := sql.New(sql.Config{Store: catalog.NewMemory(), Engine: &Local{}, Out: io.Discard, Settings: sql.Settings{
		"execution.checkpointing.interval": "1s", restartKey: "fixed-delay", "restart-strategy.fixed-delay.delay": "1 ms",
	}}).Run(ctx, `CREATE TABLE t (n INT, d INT) PARTITIONED BY (d) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '`+dir+`');
		INSERT INTO t VALUES (1, 1)`)
	if err == nil || !strings.Contains(err.Error(), "fixed-delay") {
		t.Errorf("got %v", err)
	}
}

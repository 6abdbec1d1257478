//go:build linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

const pipelineFile = `
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.\.*, slot.name: copy}
sink: {type: jdbc, url: "jdbc:postgresql://127.0.0.1:%[1]d/postgres", username: weir}
route: [{source-table: public.\.*, sink-table: copied.<>, replace-symbol: <>}]
pipeline: {schema.change.behavior: evolve}`

// A pipeline file is started from jarURI, suspended, and resumed as Flink CDC's deployments name it. Its table has no key, so a change
// that is applied twice would show.
func TestPipeline(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	db := servertest.PostgresWithoutDriver(t)
	psql := func(statements, want string) error {
		out, err := exec.CommandContext(t.Context(), "psql", "-XAtqc", statements, db.URL).CombinedOutput()
		if err != nil || strings.TrimSpace(string(out)) != want {
			return fmt.Errorf("%s: got %q, %v; want %q", statements, out, err, want)
		}
		return nil
	}
	run := func(statements string) { s.must(psql(statements, "")) }
	copied := func(want string) {
		s.must(until(func() error { return psql("SELECT string_agg(t::text, ' ' ORDER BY n) FROM copied.t t", want) }))
	}
	run("CREATE TABLE t (n integer); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1), (2)")
	s.must(os.WriteFile(filepath.Join(s.shared, "copy.yaml"), fmt.Appendf(nil, pipelineFile, db.Port), 0o644))
	d := s.deployment("copy", `state.savepoints.dir: $SHARED/savepoints`, `job: {jarURI: "local://$SHARED/copy.yaml", upgradeMode: savepoint}`)
	before := d.stable()
	run("INSERT INTO t VALUES (3)")
	copied("(1) (2) (3)")

	d.patch(`job: {state: suspended}`).awaitReason("Suspended", "")
	run("DELETE FROM t WHERE n = 1; ALTER TABLE t ADD note text DEFAULT 'old'; INSERT INTO t VALUES (4, 'new')")
	d.patch(`job: {state: running, jarURI: "local:///opt/flink/lib/flink-cdc-dist-3.5.0.jar",
  entryClass: org.apache.flink.cdc.cli.CliFrontend, args: [--use-mini-cluster, $SHARED/copy.yaml]}`).resumed(before)
	copied("(2,old) (3,old) (4,new)")
}

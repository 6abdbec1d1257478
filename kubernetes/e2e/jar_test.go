//go:build linux

package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// A Flink job jar is started from jarURI, and keeps its state in an upgrade.
func TestJar(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	built := filepath.Join(os.Getenv("WEIR_TEST_KUBERNETES"), "jars", "flink2")
	jar, err := os.ReadFile(filepath.Join(built, "test.jar"))
	s.must(err)
	s.must(os.WriteFile(filepath.Join(s.shared, "job.jar"), jar, 0o644))
	s.must(os.CopyFS(filepath.Join(s.shared, "sdk"), os.DirFS(filepath.Join(built, "sdk"))))

	// The temporary directory of a stand-in pod has too long a path for the socket of a JVM.
	const sdk = `{podTemplate: {spec: {containers: [{name: flink-main-container,
    env: [{name: FLINK_LIB_DIR, value: $SHARED/sdk}, {name: TMPDIR, value: /var/tmp}]}]}}}`
	d := s.deployment("jar", `env.java.opts.all: "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"`, `jobManager: `+sdk+`, taskManager: `+sdk+`,
  job: {jarURI: "local://$SHARED/job.jar", entryClass: Limits, args: [endless job], upgradeMode: savepoint}`)
	before := d.stable()
	d.patch(`job: {args: [endless job, changed]}`).resumed(before)
}

package jars_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// submitWith submits a program of frameworks.jar with a folder of bin/jars, and returns the job's ID.
func (s suite) submitWith(libraries, class string, args ...string) string {
	dir := filepath.Dir(s.jar)
	run := []string{"-d", "-p", "2", "-C", filepath.Join(dir, "..", libraries), "-c", class, filepath.Join(dir, "frameworks.jar")}
	return strings.TrimSpace(s.run(append(run, args...)...))
}

func TestFrameworkBeam(t *testing.T) {
	withSDKs(t, func(s suite) {
		nodes, c := startNodes(s, 1, 2)
		dir := s.TempDir()
		id := s.submitWith("beam", "Beamed", dir)
		var files []string // in the order of their windows
		awaitFiles := func(count int) {
			s.await(c, id, fmt.Sprint(count, " files"), func() bool { files, _ = filepath.Glob(dir + "/totals*"); return len(files) >= count })
		}
		awaitFiles(3)
		s.awaitCheckpoint(c, id)
		awaitFiles(len(files) + 1)
		killJVM(s, nodes[0])
		s.awaitCheckpoint(c, id)
		awaitFiles(0)
		windows := len(files) + 3
		awaitFiles(windows)
		s.awaitCheckpoint(c, id) // files are renamed in any order
		awaitFiles(windows)

		var got, want []byte
		for w, file := range files[:windows] {
			text, err := os.ReadFile(file)
			s.must(err)
			n := 50 * (w + 1)
			got, want = append(got, text...), fmt.Appendf(want, "%d 0 %d\n%d 1 %d\n", w, n*(n-1), w, n*n)
		}
		s.sameLines(string(got), string(want))
	}, "flink1")
}

// Each change arrives once, although the JVM is killed during the snapshot, and the node while it reads the log.
func TestFrameworkFlinkCDC(t *testing.T) {
	withSDKs(t, func(s suite) {
		db, want := servertest.PostgresWithoutDriver(s), ""
		change := func(statement string) {
			out, err := s.command("psql", "-XAtqc", statement, db.URL)
			s.must(err)
			want += out
		}
		change(`CREATE TABLE items (id INT PRIMARY KEY, n INT); ALTER TABLE items REPLICA IDENTITY FULL;
			CREATE PUBLICATION dbz_publication FOR ALL TABLES`)
		change("INSERT INTO items SELECT generate_series(1, 1000), 0 RETURNING 'r', id, n")
		nodes, c := startNodes(s, 1, 2)
		dir := s.TempDir()
		id := s.submitWith("cdc", "Captured", fmt.Sprint(db.Port), dir)
		awaitLines := func(count int) {
			s.await(c, id, fmt.Sprint(count, " changes"), func() bool { return strings.Count(s.contents(dir), "\n") >= count })
		}
		awaitLines(1)
		killJVM(s, nodes[0])
		awaitLines(1000)
		for rest := range 5 {
			change(fmt.Sprintf("UPDATE items SET n = id WHERE id %% 10 = %d RETURNING 'u', id, n", rest))
		}
		awaitLines(1001)
		nodes[0].Kill()
		change("DELETE FROM items WHERE id % 7 = 0 RETURNING 'd', id, n")
		nodes[0].Start()
		change("INSERT INTO items VALUES (0, -1) RETURNING 'c', id, n")
		s.await(c, id, "the last change", func() bool { return strings.Contains(s.contents(dir), `"op":"c"`) })

		var got []byte
		for line := range strings.Lines(s.contents(dir)) {
			var event struct {
				Op            string
				Before, After struct{ ID, N int }
			}
			s.must(json.Unmarshal([]byte(line), &event))
			if event.Op == "d" {
				event.After = event.Before
			}
			got = fmt.Appendf(got, "%s|%d|%d\n", event.Op, event.After.ID, event.After.N)
		}
		s.sameLines(string(got), want)
	}, "flink1")
}

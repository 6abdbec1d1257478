//go:build linux

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// verifiedSink runs the operated pipeline into another sink. Verify must find exactly the rows that were changed behind the job's back.
func verifiedSink(t *testing.T, sink func(s *pipelineScene) string) *pipelineScene {
	s, file := operatedPipeline(t)
	s.sql(`CREATE TABLE kinds (day date, code numeric(6, 2), flag boolean, small smallint, big bigint, ratio double precision, free numeric,
			clock time, at timestamp, id uuid, numbers real[], "a.b" text, PRIMARY KEY (day, code));
		INSERT INTO kinds VALUES ('2024-02-29', 1.50, true, -1, 9223372036854775807, 1e-300, 1.230, '23:59:59.5', 'infinity',
			gen_random_uuid(), '{0.1,NaN,NULL}', E'<ü>\n'), ('0044-03-15 BC', 0, NULL, NULL, NULL, '-Infinity', NULL, NULL,
			'0044-03-15 12:00 BC', NULL, '{}', '')`)
	file = regexp.MustCompile(`sink:\n(?:  .*\n)+`).ReplaceAllLiteralString(file, "sink: "+sink(s)+"\n")
	if err := os.WriteFile(filepath.Join(s.dir, "pipeline.yaml"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	s.shows(s.shell("weir run pipeline.yaml --check"), "public.notes (to be created)")
	s.startNode()
	s.shell("weir run pipeline.yaml --detached")
	s.verified()
	s.sql(`UPDATE pgbench_accounts SET abalance = 1 WHERE aid % 100 = 0; DELETE FROM pgbench_accounts WHERE aid > 19000;
		INSERT INTO pgbench_history (tid) VALUES (1), (1); ALTER TABLE pgbench_tellers ADD rate real DEFAULT 0.1, DROP filler;
		ALTER TABLE pgbench_branches RENAME TO branches; ALTER TABLE kinds RENAME flag TO chosen`)
	s.shell("weir rescale bank --parallelism 2")
	s.verified()
	s.unlogged(`UPDATE notes SET note = 'other' WHERE id = 2; DELETE FROM notes WHERE id = 4; UPDATE kinds SET big = big - 1 WHERE chosen`)
	s.verified("public.kinds: day = 2024-02-29, code = 1.50 1/1", "public.notes: id = 2 1/1", "public.notes: id = 4 0/1")
	s.shell("weir pipeline reload bank public.kinds; weir pipeline reload bank public.notes")

	s.shell(`sed -i 's/  slot.name/  tables.exclude: postgres.public.branches\n&/' pipeline.yaml; weir run pipeline.yaml --replace bank`)
	s.sql("DROP TABLE pgbench_tellers")
	s.until("weir verify bank && echo verified", "verified") // the job has the dropped table until it has read the catalog
	return s
}

func TestTablesAreVerifiedInElasticsearch(t *testing.T) {
	search, jars, port := servertest.New(t, "WEIR_TEST_OPENSEARCH_JARS", "test-pipeline-sinks")
	search.Args = servertest.Java("-cp", jars+"/*", jars+"/Node.java", search.Dir, fmt.Sprint(port), fmt.Sprint(port+1))
	url := "http://" + search.Address
	search.Ready = func() bool { return servertest.Answers(url + "/_cluster/health?wait_for_status=yellow") }
	down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	t.Cleanup(down.Close)
	verifiedSink(t, func(*pipelineScene) string {
		search.Start()
		return fmt.Sprintf("{type: elasticsearch, hosts: '%s,%s'}", down.URL, url)
	})
	if !servertest.Answers(url+"/public.branches/_doc/1") || servertest.Answers(url+"/public.pgbench_tellers") {
		t.Error("the table that is no longer selected is gone, or the dropped one is not")
	}
}

func TestTablesAreVerifiedInPostgres(t *testing.T) {
	s := verifiedSink(t, func(s *pipelineScene) string {
		s.sql("CREATE DATABASE copy")
		return fmt.Sprintf("{type: jdbc, url: 'jdbc:postgresql://%s/copy', username: weir}", s.db.Address)
	})
	if got := s.shell(`psql copy -Atc "SELECT count(*), to_regclass('pgbench_tellers') FROM branches"`); strings.TrimSpace(got) != "1|" {
		t.Errorf("the rows of the table that is no longer selected, and the dropped table: %s", got)
	}
}

package pipeline

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/testing/servertest"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestCheckOfTopics(t *testing.T) {
	const mapping = "sink.tableId-to-topic.mapping: "
	for _, c := range []struct{ keys, table, problem, warning string }{
		{keys: "topic: all", table: "a b"},
		{keys: mapping + "'public.a:first;public.b:second'", table: "b"},
		{keys: "topic: '${table}'", table: "b", problem: "correct 'topic'"},
		{keys: "topic: ..", table: "b", problem: "cannot name a topic"},
		{keys: "name: any", table: "a b", problem: "add a route"},
		{keys: mapping + "'public.a:no topic'", table: "b", problem: `"no topic" cannot name a topic`},
		{keys: mapping + "'publik.a:first'", table: "b", warning: "ids such as public.a"},
		{keys: mapping + `'public.\.*:first;public.b:second'`, table: "b", warning: "the entry for second"},
		{keys: "topic: all, " + mapping + "'public.a:first'", table: "b", warning: "'topic' takes precedence"},
	} {
		d := define(t, onlySource+"sink: {type: kafka, properties.bootstrap.servers: '127.0.0.1:1', "+c.keys+"}")
		var found checked
		targets := []replica.Name{{Database: "public", Table: "a"}, {Database: "public", Table: c.table}}
		d.sink.(targetChecker).checkTargets(t.Context(), &found, targets)
		if len(found.problems) != min(1, len(c.problem)) || !strings.Contains(fmt.Sprint(found.problems), c.problem) ||
			len(found.warnings) != min(1, len(c.warning)) || !strings.Contains(fmt.Sprint(found.warnings), c.warning) {
			t.Errorf("%+v: got the problems %v and the warnings %q", c, found.problems, found.warnings)
		}
	}
}

func TestCheckRefusesAnIgnoredStorage(t *testing.T) {
	const endpoint = "catalog.properties.hadoop.fs.s3a.endpoint: 'http://127.0.0.1:1'"
	for keys, refused := range map[string]bool{
		endpoint: true, endpoint + ", catalog.properties.s3.endpoint: 'http://127.0.0.1:1'": false,
		"catalog.properties.hadoop.fs.s3a.threads.max: 2": false,
	} {
		p, err := Parse("p.yaml", onlySource+"sink: {type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: /w, "+keys+"}")
		st.Must(t, err)
		if got := fmt.Sprint(p.ignoredStorage()); strings.Contains(got, "rename it to 'catalog.properties.s3.endpoint'") != refused {
			t.Errorf("%s: %s", keys, got)
		}
	}
}

// The check names the privileges that the target's user lacks, and passes once its advice is followed.
func TestCheckOfTheTargetsRights(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sinks runs this")
	}
	pg, my := servertest.Postgres(t), servertest.MariaDB(t)
	run := func(db *servertest.Database, statements string) {
		t.Helper()
		_, err := db.DB.Exec(statements)
		st.Must(t, err)
	}
	run(pg, "CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY); CREATE USER writer; CREATE SCHEMA home")
	run(pg, "CREATE SCHEMA old; CREATE TABLE old.a (id int PRIMARY KEY); GRANT USAGE ON SCHEMA old TO writer; GRANT SELECT ON old.a TO writer")
	run(my, `CREATE DATABASE home; CREATE DATABASE old; CREATE TABLE old.a (id int PRIMARY KEY); CREATE USER writer@'127.0.0.1';
		GRANT SELECT ON home.* TO writer@'127.0.0.1'; GRANT SELECT, INSERT, DELETE ON old.a TO writer@'127.0.0.1'`)
	for db, url := range map[*servertest.Database]string{
		pg: "postgresql://" + pg.Address + "/postgres?currentSchema=home", my: "mysql://" + my.Address + "/home",
	} {
		p, err := Parse("p.yaml", fmt.Sprintf(`
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, password: any, tables: 'postgres.public.\.*', slot.name: s}
sink: {type: jdbc, url: 'jdbc:%s', username: writer}
route: [{source-table: public.a, sink-table: old.a}, {source-table: public.b, sink-table: fresh.b}]`, pg.Port, url))
		st.Must(t, err)
		var out strings.Builder
		err = p.Check(t.Context(), &out)
		grants := regexp.MustCompile(`(?m)GRANT .*$`).FindAllString(fmt.Sprint(err), -1)
		if len(grants) != 3 { // for the table of entries, the table that exists, and the one to be created
			t.Fatalf("%s: %v", url, errors.Join(err, errors.New(out.String())))
		}
		run(db, strings.Join(grants, ";"))
		st.Must(t, p.Check(t.Context(), &out))
	}
}

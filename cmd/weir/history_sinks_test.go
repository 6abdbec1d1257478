//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// historySink is a server that has the targets of all histories, each in a database of its own. It has either read or messages.
type historySink struct {
	keys string // of the section "sink"
	// read returns no columns if the table does not exist.
	read     func(database, table string) (columns []string, rows []historyRow, _ error)
	messages func(database, table string) ([]historyMessage, error)
	// alter adds usersColumn to a table.
	alter       func(database, table string) error
	keepsTables bool // the target of a dropped table stays
}

var historySinkServers = map[string]func(t *testing.T) historySink{
	"iceberg": func(t *testing.T) historySink {
		return icebergHistorySink(t, os.Getenv("WEIR_TEST_PIPELINES")+"/python/bin/python3", "testdata/pipeline/lake_pyiceberg.py")
	},
	"spark": func(t *testing.T) historySink {
		return icebergHistorySink(t, os.Getenv("WEIR_TEST_SPARK")+"/python/bin/python3", "testdata/pipeline/lake_spark.py")
	},
	"jdbc-postgres": func(t *testing.T) historySink {
		db := servertest.Postgres(t)
		return jdbcHistorySink(db, fmt.Sprintf("url: 'jdbc:postgresql://%s/postgres', username: weir", db.Address))
	},
	"jdbc-mariadb": func(t *testing.T) historySink {
		db := servertest.MariaDB(t, "--innodb-flush-log-at-trx-commit=0")
		return jdbcHistorySink(db, fmt.Sprintf("url: 'jdbc:mysql://%s/mysql', username: root", db.Address))
	},
	"kafka": kafkaHistorySink, "clickhouse": clickHouseHistorySink, "elasticsearch": elasticsearchHistorySink,
}

// decodeJSON keeps the digits of numbers.
func decodeJSON(text string, into any) error {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(into)
}

func rowsOf(objects []map[string]any) (rows []historyRow) {
	for _, object := range objects {
		rows = append(rows, rowOf(object))
	}
	return rows
}

// icebergHistorySink leaves the tables to a script, which answers each line of its input with a line of JSON.
func icebergHistorySink(t *testing.T, python, script string) historySink {
	warehouse := t.TempDir()
	engine := exec.Command(python, "-W", "ignore", script, warehouse)
	questions, errIn := engine.StdinPipe()
	out, errOut := engine.StdoutPipe()
	engine.Stderr = os.Stderr
	if err := cmp.Or(errIn, errOut, engine.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { questions.Close(); engine.Wait() })
	answers := json.NewDecoder(out)
	answers.UseNumber()
	ask := func(words ...string) ([]string, []historyRow, error) {
		fmt.Fprintln(questions, strings.Join(words, " "))
		var answer struct {
			Columns []string
			Rows    []map[string]any
			Error   string
		}
		if err := answers.Decode(&answer); err != nil || answer.Error != "" {
			return nil, nil, errors.Join(err, errors.New(answer.Error))
		}
		return answer.Columns, rowsOf(answer.Rows), nil
	}
	return historySink{
		keys:        "type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: " + warehouse,
		keepsTables: true,
		read:        func(database, table string) ([]string, []historyRow, error) { return ask(database, table) },
		alter: func(database, table string) error {
			_, _, err := ask(database, table, usersColumn)
			return err
		},
	}
}

func jdbcHistorySink(server *servertest.Database, keys string) historySink {
	queries := 0
	return historySink{
		keys: "type: jdbc, " + keys,
		read: func(database, table string) ([]string, []historyRow, error) {
			_, found, err := queryRows(server.DB,
				fmt.Sprintf("SELECT 1 FROM information_schema.tables WHERE table_schema = '%s' AND table_name = '%s'", database, table))
			if found == nil {
				return nil, nil, err
			}
			queries++ // a prepared statement would keep the old columns
			return queryRows(server.DB, fmt.Sprintf("SELECT * FROM %s.%s -- %d", database, table, queries))
		},
		alter: func(database, table string) error {
			_, err := server.DB.Exec(fmt.Sprintf("ALTER TABLE %s.%s ADD %s INT NOT NULL DEFAULT 7; CREATE INDEX own_%[2]s ON %[1]s.%[2]s (%[3]s)",
				database, table, usersColumn))
			return err
		},
	}
}

func kafkaHistorySink(t *testing.T) historySink {
	broker, _ := servertest.Kafka(t, 1)
	return historySink{
		// No message can express a truncation, which would stop its table.
		keys: fmt.Sprintf("type: kafka, properties.bootstrap.servers: '%s', sink.delivery-guarantee: exactly-once, "+
			"exclude.schema.changes: [truncate.table]", broker.Address),
		messages: func(database, table string) (all []historyMessage, _ error) {
			out, err := exec.CommandContext(t.Context(), "kcat", "-b", broker.Address, "-C", "-e", "-q", "-t", database+"."+table,
				"-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=10", "-f", `%h %k\t%s\n`).Output()
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && strings.Contains(string(exit.Stderr), "Unknown topic") {
				return nil, nil
			}
			for line := range strings.Lines(string(out)) {
				var m struct {
					Op            string
					Before, After map[string]any
				}
				headers, value, _ := strings.Cut(line, " ")
				key, value, _ := strings.Cut(value, "\t")
				err = cmp.Or(err, decodeJSON(value, &m))
				all = append(all, historyMessage{m.Op, rowOf(m.Before), rowOf(m.After), strings.Contains(headers, "weir.correction=true"), key})
			}
			return all, err
		},
	}
}

// startClickHouse starts the engine of chdb behind ClickHouse's HTTP interface, and returns its URL.
func startClickHouse(t *testing.T, target string) string {
	server, python, port := servertest.New(t, "WEIR_TEST_CHDB", target)
	standIn, err := filepath.Abs(filepath.Join(root, "connectors/clickhouse/internal/testserver/standin.py"))
	if err != nil {
		t.Fatal(err)
	}
	url := "http://" + server.Address
	server.Args = []string{"env", "TZ=UTC", python + "/bin/python", standIn, fmt.Sprint(port), server.Dir}
	server.Ready = func() bool { return servertest.Answers(url + "/ping") }
	server.Start()
	return url
}

func clickHouseHistorySink(t *testing.T) historySink {
	url := startClickHouse(t, "test-pipeline-histories")
	return historySink{
		keys: fmt.Sprintf("type: clickhouse, url: '%s'", url),
		read: func(database, table string) (columns []string, _ []historyRow, _ error) {
			names, err := sendJSON("POST", url,
				fmt.Sprintf("SELECT name FROM system.columns WHERE database = '%s' AND table = '%s'", database, table))
			if names == "" || err != nil {
				return nil, nil, err
			}
			var result struct{ Data []map[string]any }
			answer, err := sendJSON("POST", url, fmt.Sprintf("SELECT * FROM %s.%s FINAL FORMAT JSON", database, table))
			err = cmp.Or(err, decodeJSON(answer, &result))
			return strings.Fields(names), rowsOf(result.Data), err
		},
		alter: func(database, table string) error {
			_, err := sendJSON("POST", url, fmt.Sprintf("ALTER TABLE %s.%s ADD COLUMN %s Int32 DEFAULT 7", database, table, usersColumn))
			return err
		},
	}
}

// startOpenSearch returns the URL of a new server.
func startOpenSearch(t *testing.T, target string) string {
	server, jars, port := servertest.New(t, "WEIR_TEST_OPENSEARCH_JARS", target)
	url := "http://" + server.Address
	server.Args = servertest.Java("-cp", jars+"/*", jars+"/Node.java", server.Dir, fmt.Sprint(port), fmt.Sprint(port+1))
	server.Ready = func() bool { return servertest.Answers(url + "/_cluster/health?wait_for_status=yellow") }
	server.Start()
	return url
}

func elasticsearchHistorySink(t *testing.T) historySink {
	url := startOpenSearch(t, "test-pipeline-histories")
	return historySink{
		keys: fmt.Sprintf("type: elasticsearch, hosts: '%s'", url),
		read: func(database, table string) (columns []string, rows []historyRow, _ error) {
			index := url + "/" + database + "." + table
			var indexes map[string]struct {
				Mappings struct{ Properties map[string]any }
			}
			answer, err := sendJSON("GET", index+"/_mapping?ignore_unavailable=true", "")
			if err = cmp.Or(err, decodeJSON(answer, &indexes)); err != nil || len(indexes) == 0 {
				return nil, nil, err
			}
			for _, i := range indexes {
				columns = slices.AppendSeq(columns, maps.Keys(i.Mappings.Properties))
			}
			if slices.Contains(columns, "document") {
				columns = append(columns, "_id")
			}
			var found struct {
				Hits struct{ Hits []savedDocument }
			}
			_, errRefresh := sendJSON("POST", index+"/_refresh", "")
			answer, err = sendJSON("GET", index+"/_search?size=10000", "")
			err = cmp.Or(errRefresh, err, decodeJSON(answer, &found))
			for _, d := range found.Hits.Hits {
				values := map[string]any{"_id": d.ID}
				err = cmp.Or(err, decodeJSON(string(d.Source), &values))
				rows = append(rows, rowOf(values))
			}
			return columns, rows, err
		},
		alter: func(database, table string) error {
			_, err := sendJSON("PUT", url+"/"+database+"."+table+"/_mapping", `{"properties": {"`+usersColumn+`": {"type": "keyword"}}}`)
			return err
		},
	}
}

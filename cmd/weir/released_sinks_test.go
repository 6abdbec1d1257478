//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// printedRows runs a command that prints rows with commas between the values.
func (s *pipelineScene) printedRows(command string) (rows []string, _ error) {
	out, status := s.try(command)
	if status != 0 {
		return nil, errors.New(out)
	}
	for line := range strings.Lines(out) {
		values := strings.Split(strings.TrimSpace(line), ",")
		for i, v := range values {
			values[i] = cmp.Or(v, "NULL")
		}
		rows = append(rows, strings.Join(values, " "))
	}
	return rows, nil
}

// rowOfObject returns some members of a JSON object as a row.
func rowOfObject(object map[string]any, columns []string) string {
	var values []string
	for _, name := range columns {
		values = append(values, fmt.Sprint(cmp.Or(object[name], "NULL")))
	}
	return strings.Join(values, " ")
}

func sendJSON(method, url, body string) (string, error) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s", method, url, answer)
	}
	return string(answer), err
}

func releasedIceberg(s *pipelineScene) releasedSink {
	const warehouse = "/proc/self/cwd/target" // Iceberg's files have absolute paths, and this one is valid in any folder
	return releasedSink{
		section: "type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: " + warehouse,
		undo: func(completed time.Time) {
			versions, err := filepath.Glob(s.dir + "/target/*/*/metadata/v*")
			s.must(err)
			for _, name := range versions { // a removed version-hint.text only costs a listing
				file, err := os.Stat(name)
				if s.must(err); !file.ModTime().Before(completed) {
					s.must(os.Remove(name))
				}
			}
		},
		read: func(schema, table string, columns ...string) ([]string, error) {
			return s.printedRows(fmt.Sprintf(`weir sql --local --output csv -e "SET 'execution.runtime-mode' = 'batch';
				CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '%s');
				SELECT %s FROM lake.%s.%s" > rows 2> notes || { cat notes; exit 1; }
				tail -n +2 rows`, warehouse, strings.Join(columns, ", "), schema, table))
		},
	}
}

func releasedJDBC(s *pipelineScene) releasedSink {
	db := servertest.Postgres(s.t)
	return releasedSink{
		section: fmt.Sprintf("type: jdbc, url: 'jdbc:postgresql://%s/postgres', username: weir", db.Address),
		save:    func() { s.shell(fmt.Sprintf(`pg_dump --inserts %q | grep -v '^\\' > target.sql`, db.URL)) },
		load:    func() { s.shell(fmt.Sprintf("psql -Xq -v ON_ERROR_STOP=1 -f target.sql %q", db.URL)) },
		read: func(schema, table string, columns ...string) ([]string, error) {
			return s.printedRows(fmt.Sprintf("psql -XAt -F, -c 'SELECT %s FROM %s.%s' %q", strings.Join(columns, ", "), schema, table, db.URL))
		},
	}
}

func releasedClickHouse(s *pipelineScene) releasedSink {
	url := startClickHouse(s.t, "test-released-pipelines")
	query := func(text string) string {
		answer, err := sendJSON("POST", url, text)
		s.must(err)
		return answer
	}
	return releasedSink{
		section: fmt.Sprintf("type: clickhouse, url: '%s'", url),
		save: func() {
			script := "CREATE DATABASE public\n"
			for table := range strings.FieldsSeq("default.weir_pipelines public.items public.notes public.shards") {
				where := " WHERE database || '.' || table = '" + table + "'"
				script += query("SELECT create_table_query FROM system.tables" + where + " FORMAT TSVRaw")
				columns := query("SELECT arrayStringConcat(groupArray(name), ', ') FROM system.columns" + where)
				script += fmt.Sprintf("INSERT INTO %s (%s) VALUES %s\n", table, strings.TrimSpace(columns),
					query("SELECT "+columns+" FROM "+table+" FINAL FORMAT Values"))
			}
			s.put("target.sql", script)
		},
		load: func() {
			for statement := range strings.Lines(s.get("target.sql")) {
				query(statement)
			}
		},
		read: func(schema, table string, columns ...string) ([]string, error) {
			rows, err := sendJSON("POST", url, fmt.Sprintf("SELECT %s FROM %s.%s FINAL", strings.Join(columns, ", "), schema, table))
			return strings.Split(strings.NewReplacer("\t", " ", `\N`, "NULL").Replace(strings.TrimSpace(rows)), "\n"), err
		},
	}
}

// savedIndex is an index of Elasticsearch.
type savedIndex struct {
	Aliases   json.RawMessage `json:"aliases"`
	Mappings  json.RawMessage `json:"mappings"`
	Documents []savedDocument `json:"documents,omitempty"`
}

type savedDocument struct {
	ID      string          `json:"_id"`
	Version int64           `json:"_version"`
	Source  json.RawMessage `json:"_source"`
}

func releasedElasticsearch(s *pipelineScene) releasedSink {
	url := startOpenSearch(s.t, "test-released-pipelines") + "/"
	documents := func(index string) ([]savedDocument, error) {
		var found struct {
			Hits struct{ Hits []savedDocument }
		}
		_, errRefresh := sendJSON("POST", url+index+"/_refresh", "")
		answer, err := sendJSON("GET", url+index+"/_search?size=100&version=true", "")
		err = errors.Join(errRefresh, err, json.Unmarshal([]byte(answer), &found))
		return found.Hits.Hits, err
	}
	return releasedSink{
		section: fmt.Sprintf("type: elasticsearch, hosts: '%s'", strings.TrimSuffix(url, "/")),
		save: func() {
			var all map[string]*savedIndex
			answer, err := sendJSON("GET", url+"public.*,weir_*", "")
			s.must(errors.Join(err, json.Unmarshal([]byte(answer), &all)))
			for name, index := range all {
				index.Documents, err = documents(name)
				s.must(err)
			}
			text, err := json.Marshal(all)
			s.must(err)
			s.put("target.json", string(text))
		},
		load: func() {
			var all map[string]savedIndex
			s.must(json.Unmarshal([]byte(s.get("target.json")), &all))
			for _, name := range slices.Sorted(maps.Keys(all)) {
				_, err := sendJSON("PUT", url+name, fmt.Sprintf(`{"aliases": %s, "mappings": %s}`, all[name].Aliases, all[name].Mappings))
				s.must(err)
				for _, d := range all[name].Documents {
					action := fmt.Sprintf(`{"index": {"_id": %q, "version": %d, "version_type": "external"}}`, d.ID, d.Version)
					_, err := sendJSON("POST", url+name+"/_bulk?refresh=true", fmt.Sprintf("%s\n%s\n", action, d.Source))
					s.must(err)
				}
			}
		},
		read: func(schema, table string, columns ...string) (rows []string, _ error) {
			all, err := documents(schema + "." + table)
			for _, d := range all {
				var object map[string]any
				s.must(json.Unmarshal(d.Source, &object))
				rows = append(rows, rowOfObject(object, columns))
			}
			return rows, err
		},
	}
}

// releasedKafka cannot have the open transaction, which a broker would have aborted long ago. So it accepts exactly its commit.
func releasedKafka(s *pipelineScene) releasedSink {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "public.items", "public.notes", "public.shards"))
	s.must(err)
	s.t.Cleanup(broker.Close)
	address := broker.ListenAddrs()[0]
	// onCommit lets accept answer the commits, which it gets as the transaction's ID, producer and epoch.
	onCommit := func(accept func(transaction string) bool) {
		broker.ControlKey(kmsg.EndTxn.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			broker.KeepControl()
			end := r.(*kmsg.EndTxnRequest)
			if end.Commit && accept(fmt.Sprintln(end.TransactionalID, end.ProducerID, end.ProducerEpoch)) {
				return end.ResponseKind(), nil, true
			}
			return nil, nil, false
		})
	}
	var pending atomic.Bool
	var commits atomic.Pointer[string]
	return releasedSink{
		section: fmt.Sprintf("type: kafka, properties.bootstrap.servers: '%s', sink.delivery-guarantee: exactly-once", address),
		save:    func() { onCommit(func(transaction string) bool { commits.Store(&transaction); return false }) },
		undo: func(time.Time) { // the release may have been killed before its commit, so it gets another try on a copy
			s.shell("cp -r checkpoints copy")
			commits.Store(nil)
			s.background(s.env, *releasedWeir+" run pipeline.yaml --local --checkpoint-dir copy --restore latest")
			s.patiently("the release commits", func() error { return unless(commits.Load() != nil) })
			s.put("target.txt", *commits.Load())
		},
		load: func() {
			want := s.get("target.txt")
			pending.Store(true)
			onCommit(func(transaction string) bool {
				if transaction == want {
					pending.Store(false)
				}
				return transaction == want
			})
		},
		read: func(schema, table string, columns ...string) (rows []string, _ error) {
			out, status := s.try(fmt.Sprintf("kcat -b %s -C -e -q -X isolation.level=read_committed -t %s.%s", address, schema, table))
			if status != 0 || pending.Load() {
				return nil, fmt.Errorf("the transaction is pending: %t; %s", pending.Load(), out)
			}
			for line := range strings.Lines(out) {
				var m struct {
					Op            string
					Before, After map[string]any
				}
				s.must(json.Unmarshal([]byte(line), &m))
				row := map[string]any{"op": m.Op}
				maps.Copy(row, m.Before)
				maps.Copy(row, m.After)
				rows = append(rows, rowOfObject(row, columns))
			}
			return rows, nil
		},
	}
}

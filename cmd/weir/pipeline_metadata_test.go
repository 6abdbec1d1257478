//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/internal/testing/servertest"
)

type metadataMessage struct {
	Op     string
	Source struct {
		Connector, Snapshot, File, GTID, LSID string
		Time                                  int64 `json:"ts_ms"`
		TxID, LSN, Pos, Row, Ord, TxnNumber   int64
	}
	Transaction struct{ ID string }
}

// loggedMetadata copies a table with one row into a topic. write adds two rows in one transaction, and then one more. After a new copy it
// returns the messages of these three changes, as kcat reads them.
func (s *pipelineScene) loggedMetadata(source, table string, write func()) []metadataMessage {
	s.t.Helper()
	broker := servertest.Address(servertest.Ports(s.t))
	s.background(s.env, "weir kafka --address "+broker)
	s.patiently("the broker listens", func() error { return unless(servertest.Listens(broker)()) })
	s.writePipeline(source, fmt.Sprintf("type: kafka, properties.bootstrap.servers: '%s', sink.include-metadata.enabled: true, "+
		"sink.delivery-guarantee: exactly-once", broker), "evolve", "")
	s.startQuickNode()
	s.shell("weir run pipeline.yaml --detached")
	var all []metadataMessage
	await := func(want string) {
		s.t.Helper()
		s.patiently("the topic has "+want, func() error {
			out, _ := s.try(fmt.Sprintf("kcat -b %s -C -e -q -X isolation.level=read_committed -t %s", broker, table))
			ops := ""
			all = nil
			for line := range strings.Lines(out) {
				var m metadataMessage
				if err := json.Unmarshal([]byte(line), &m); err != nil {
					return fmt.Errorf("%w: %s", err, line)
				}
				all, ops = append(all, m), ops+m.Op
			}
			if !regexp.MustCompile("^" + want + "$").MatchString(ops) {
				return fmt.Errorf("it has\n%s", out)
			}
			return nil
		})
	}
	await("r")
	s.until("weir pipeline status bank", "following")
	began := time.Now().Truncate(time.Second).UnixMilli()
	write()
	ended := time.Now().UnixMilli()
	await("rccc")
	// The first message is repeated, so that the copy has something to correct.
	s.shell(fmt.Sprintf("kcat -b %s -t %s -p 0 -K '|' -C -q -c 1 | kcat -b %[1]s -t %[2]s -p 0 -K '|' -P", broker, table))
	s.shell("weir pipeline reload bank " + table)
	await("rcccr(duuuu|uduuu|uuduu|uuudu)") // the three other rows are repeated, in any order
	for _, m := range all {
		logged := m.Op == "c"
		if m.Source.Snapshot != fmt.Sprint(!logged) || logged && (m.Source.Time < began || m.Source.Time > ended) {
			s.t.Errorf("the changes were made from %d to %d, and a message is %+v", began, ended, m)
		}
	}
	if id := all[1].Transaction.ID; id == "" || all[2].Transaction.ID != id || all[3].Transaction.ID == id {
		s.t.Errorf("the transactions are not told apart: %+v", all[1:4])
	}
	return all[1:4]
}

func TestSourceVerifiedMetadataOfPostgres(t *testing.T) {
	s := newPostgresUser(t)
	s.sql("CREATE TABLE items (id integer PRIMARY KEY); INSERT INTO items VALUES (0)")
	var before, after, xid int64
	m := s.loggedMetadata(s.postgresSource(), "public.items", func() {
		s.db.DB.QueryRow("SELECT pg_current_wal_insert_lsn() - '0/0'").Scan(&before)
		s.sql("INSERT INTO items VALUES (1), (2)")
		s.db.DB.QueryRow("INSERT INTO items VALUES (3) RETURNING txid_current(), pg_current_wal_insert_lsn() - '0/0'").Scan(&xid, &after)
	})
	a, b, c := m[0].Source, m[1].Source, m[2].Source
	if a.Connector != "postgresql" || a.LSN < before || b.LSN <= a.LSN || c.LSN <= b.LSN || c.LSN >= after || c.TxID != xid {
		t.Errorf("the log went from %d to %d, the last transaction is %d, and the messages are %+v", before, after, xid, m)
	}
}

func TestSourceVerifiedMetadataOfMySQL(t *testing.T) {
	needsSourceSuite(t)
	db := servertest.MariaDB(t, "--log-bin=log", "--server-id=1", "--binlog-format=ROW")
	s := &pipelineScene{user: newDeployer(t), db: db}
	s.sql("CREATE DATABASE shop; CREATE TABLE shop.items (id INT PRIMARY KEY); INSERT INTO shop.items VALUES (0)")
	source := fmt.Sprintf("type: mysql, hostname: 127.0.0.1, port: %d, username: root, tables: shop.items", db.Port)
	m := s.loggedMetadata(source, "shop.items", func() {
		s.sql("BEGIN; INSERT INTO shop.items VALUES (1); INSERT INTO shop.items VALUES (2); COMMIT")
		s.sql("INSERT INTO shop.items VALUES (3)")
	})
	for i, row := range []int64{0, 1, 0} {
		at := m[i].Source
		var skipped, first string
		err := db.DB.QueryRow(fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT 1", at.File, at.Pos)).
			Scan(&skipped, &skipped, &skipped, &skipped, &skipped, &first)
		if err != nil || at.Row != row || !strings.Contains(first, "GTID") || !strings.Contains(first, at.GTID) {
			t.Errorf("message %d is %+v, and the log has %q there: %v", i, m[i], first, err)
		}
	}
}

func TestSourceVerifiedMetadataOfMongoDB(t *testing.T) {
	needsSourceSuite(t)
	server, s := newMongoHistory(t), &pipelineScene{user: newDeployer(t)}
	insert := func(ctx context.Context, ids ...int) (_ any, err error) {
		for i := 0; i < len(ids) && err == nil; i++ {
			_, err = server.db.Collection("items").InsertOne(ctx, bson.M{"_id": ids[i]})
		}
		return nil, err
	}
	must := func(_ any, err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	must(insert(t.Context(), 0))
	m := s.loggedMetadata(fmt.Sprintf("type: mongodb, hosts: '%s', tables: shop.items", server.Address), "shop.items", func() {
		session, err := server.db.Client().StartSession()
		must(nil, err)
		defer session.EndSession(t.Context())
		must(session.WithTransaction(t.Context(), func(ctx context.Context) (any, error) { return insert(ctx, 1, 2) }))
		must(insert(t.Context(), 3))
	})
	if a, c := m[0].Source, m[2].Source; a.LSID == "" || a.TxnNumber == 0 || c.LSID != "" || c.Time<<20+c.Ord <= a.Time<<20+a.Ord {
		t.Errorf("the messages are %+v", m)
	}
}

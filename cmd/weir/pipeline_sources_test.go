//go:build linux

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// sourceScene starts a node with a pipeline into Iceberg. source has the keys of that section.
func sourceScene(t *testing.T, source string) *pipelineScene {
	s := &pipelineScene{user: newDeployer(t)}
	file := fmt.Sprintf("source: {%s}\npipeline: {name: bank, schema.change.behavior: evolve}\n"+
		"sink: {type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: %s/lake}\n", source, s.dir)
	if err := os.WriteFile(filepath.Join(s.dir, "pipeline.yaml"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	s.startNode()
	s.shell("weir run pipeline.yaml --detached")
	return s
}

func needsSourceSuite(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sources runs this")
	}
}

// The job skips its snapshot, so verify names exactly the older documents, while others are written. A reload repairs them.
func TestSourceVerifiedMongoDB(t *testing.T) {
	needsSourceSuite(t)
	m := newMongoHistory(t)
	insert := func(ids ...any) {
		for _, id := range ids {
			doc := bson.D{{Key: "at", Value: bson.DateTime(5)}, {Key: "_id", Value: id}, {Key: "v", Value: bson.A{1.0, nil, []byte{0}}}}
			if _, err := m.db.Collection("items").InsertOne(t.Context(), doc); err != nil {
				t.Fatal(err)
			}
		}
	}
	insert(int64(1), "1", bson.M{"k": 2.5}, bson.ObjectID{11: 7})
	s := sourceScene(t, fmt.Sprintf("type: mongodb, hosts: '%s', tables: shop.items, scan.startup.mode: latest-offset", m.Address))
	old := []string{
		"shop.items: _id = '1' 1/0", `shop.items: _id = '"1"' 1/0`, "shop.items: _id = '000000000000000000000007' 1/0",
		`shop.items: _id = '{"k":{"$numberDouble":"2.5"}}' 1/0`,
	}
	s.verified(old...)
	insert(2.0, "two", true)
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for rng := rand.New(rand.NewPCG(1, 2)); ctx.Err() == nil; wait.Elapse(50 * time.Millisecond) { // the pause only saves CPU time
			_, err := m.db.Collection("items").UpdateByID(t.Context(), "two", bson.M{"$set": bson.M{"n": rng.Int64()}})
			if err != nil {
				t.Error(err)
			}
		}
	})
	s.verified(old...)
	s.shell("weir pipeline reload bank shop.items")
	s.verified()
}

// The sink finds the rows of a snapshot by the values that the log has for them.
func TestSourceVerifiedWithoutKey(t *testing.T) {
	needsSourceSuite(t)
	db := servertest.MariaDB(t, "--log-bin=log", "--server-id=1", "--binlog-format=ROW")
	exec := func(text string) {
		if _, err := db.DB.Exec(text); err != nil {
			t.Fatal(err)
		}
	}
	exec(`CREATE DATABASE shop; CREATE TABLE shop.log (n INT ZEROFILL, f FLOAT, g FLOAT(7, 2), d DOUBLE, c CHAR(3), j JSON, b BINARY(2),
		at TIMESTAMP(3) NULL, p DECIMAL(6, 2), twice INT AS (n * 2) VIRTUAL);
		INSERT INTO shop.log (n, f, g, d, c, j, b, at, p) VALUES (1, 1.2345678, 1.1, 1e300, 'a ', '{"a":[1.50,1e2]}', 'x', NOW(3), 1.5);
		INSERT INTO shop.log (n, f, g, d, c, j, b, at, p) SELECT n, f, g, d, c, j, b, at, p FROM shop.log, (SELECT 1 UNION SELECT 2) s;
		INSERT INTO shop.log () VALUES (), ()`)
	s := sourceScene(t, fmt.Sprintf("type: mysql, hostname: 127.0.0.1, port: %d, username: root, tables: shop.log, "+
		"scan.incremental.snapshot.chunk.key-column: 'shop.log:n'", db.Port))
	s.verified()
	exec("DELETE FROM shop.log WHERE n = 1 LIMIT 1; UPDATE shop.log SET n = 2 WHERE n = 1 LIMIT 1")
	exec("DELETE FROM shop.log WHERE n IS NULL LIMIT 1")
	s.verified()
}

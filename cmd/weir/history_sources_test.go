//go:build linux

package main

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

func pickOne(rng *rand.Rand, choices ...string) string { return choices[rng.IntN(len(choices))] }

// randomTable returns the name of a table that may exist.
func randomTable(rng *rand.Rand, more ...string) string {
	name := pickOne(rng, slices.Concat(renamedTables, droppedTables, more)...)
	if slices.Contains(renamedTables, name) {
		return name + pickOne(rng, "_a", "_b")
	}
	return name + "_a"
}

// sqlHistory is PostgreSQL, MariaDB or MySQL. In the names of columns, i stands for an integer, and t for a string.
type sqlHistory struct {
	*servertest.Database
	postgres bool
	queries  int
}

func newSQLHistory(t *testing.T, postgres bool) *sqlHistory {
	s := &sqlHistory{postgres: postgres}
	script := "CREATE SCHEMA shop; CREATE TABLE shop.mark_a (id INT PRIMARY KEY, n INT); INSERT INTO shop.mark_a VALUES (1, 0);"
	for _, name := range slices.Concat(renamedTables, droppedTables) {
		script += "CREATE TABLE shop." + name + "_a " + historyColumns + "; INSERT INTO shop." + name + "_a (id) " +
			"WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 900) SELECT i FROM s;"
	}
	if postgres {
		s.Database = servertest.Postgres(t)
		script += `CREATE TABLE shop.keyless_a (id INT, n INT, note TEXT); ALTER TABLE shop.keyless_a REPLICA IDENTITY FULL;
			CREATE TABLE shop.parts_a ` + historyColumns + ` PARTITION BY RANGE (id);
			CREATE TABLE shop.rest PARTITION OF shop.parts_a DEFAULT`
	} else {
		flags := []string{"--log-bin=log", "--binlog-format=ROW", "--server-id=1", "--sync-binlog=1"}
		if *historySource == "mysql" {
			flags = append(flags, "--gtid-mode=ON", "--enforce-gtid-consistency")
		}
		s.Database = servertest.MariaDB(t, flags...)
		script += "CREATE TABLE shop.keyless_a (id INT, n INT, note TEXT)"
	}
	if _, err := s.DB.Exec(script); err != nil {
		t.Fatal(err)
	}
	return s
}

const historyColumns = "(id INT PRIMARY KEY, n INT, note TEXT, price DECIMAL(9, 2), day DATE)"

func (s *sqlHistory) keys() string {
	if s.postgres {
		return fmt.Sprintf(`type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.shop.\.*, slot.name: lake`, s.Port)
	}
	return fmt.Sprintf(`type: mysql, hostname: 127.0.0.1, port: %d, username: root, tables: shop.\.*`, s.Port)
}

func (s *sqlHistory) server() *servertest.Server { return s.Server }

var (
	sqlWrites = []string{
		"DELETE FROM $T WHERE id % 41 = $1 % 41", "UPDATE $T SET n = id + $1, price = $1 / 8.0 WHERE id % 13 = $1 % 13",
		"UPDATE $T SET $i = $1 WHERE id % 17 = $1 % 17", "UPDATE $T SET $t = 'v$1', day = '2024-02-29' WHERE id % 19 = $1 % 19",
		"UPDATE $T SET id = -id WHERE id % 97 = $1 % 97", "UPDATE $T SET n = NULL, note = '' WHERE id % 53 = $1 % 53",
		"SAVEPOINT a; DELETE FROM $T WHERE id % 31 = 0; ROLLBACK TO SAVEPOINT a",
	}
	sqlChanges = []string{
		"ALTER TABLE $T ADD $i INT", "ALTER TABLE $T ADD $i INT NOT NULL DEFAULT $1", "ALTER TABLE $T ADD $t VARCHAR(9) DEFAULT 'd$1'",
		"ALTER TABLE $T DROP $i", "ALTER TABLE $T DROP $t", "ALTER TABLE $T RENAME COLUMN $i TO $j", "ALTER TABLE $T ALTER $i SET DEFAULT $1",
		"ALTER TABLE $T DROP $i, ADD $i INT DEFAULT $1", "CREATE TABLE $D " + historyColumns, "CREATE TABLE $D " + historyColumns,
		"DROP TABLE $D", "TRUNCATE $T",
	}
	postgresWrites = []string{
		"INSERT INTO $T (id, n) SELECT g, $1 FROM generate_series($1, $1 + 30) g WHERE g NOT IN (SELECT id FROM $T WHERE id % 9 > 0) " +
			"ON CONFLICT DO NOTHING",
		"UPDATE $T SET note = (SELECT string_agg(md5(g || '$1'), '') FROM generate_series(1, 100) g) WHERE id % 200 = $1 % 200",
	}
	postgresChanges = []string{
		"ALTER TABLE $T ALTER $i TYPE BIGINT USING $i + 1", "ALTER TABLE $T ALTER $t TYPE TEXT",
		"ALTER TABLE $T ADD $i INT DEFAULT random() * 99",
		"ALTER TABLE shop.$r_a RENAME TO $r_b", "ALTER TABLE shop.$r_b RENAME TO $r_a", "VACUUM FULL $T", "DROP TABLE shop.part",
		"ALTER TABLE shop.d_a DROP CONSTRAINT d_a_pkey, ADD PRIMARY KEY (id, $i)",
		"DELETE FROM shop.parts_a WHERE id BETWEEN 1 AND 300; CREATE TABLE shop.part PARTITION OF shop.parts_a FOR VALUES FROM (1) TO (300)",
	}
	mysqlWrites = []string{
		"INSERT IGNORE INTO $T (id, n) WITH RECURSIVE s (i) AS (SELECT $1 UNION ALL SELECT i + 1 FROM s WHERE i < $1 + 30) SELECT i, $1 FROM s",
		"REPLACE INTO $T (id, note) VALUES ($1, REPEAT('é', $1))",
	}
	mysqlChanges = []string{
		"ALTER TABLE $T MODIFY $i BIGINT FIRST", "ALTER TABLE $T MODIFY $t VARCHAR(300)", "ALTER TABLE $T ADD $i INT DEFAULT (id + 1) AFTER id",
		"RENAME TABLE shop.$r_a TO shop.$r_b", "ALTER TABLE shop.$r_b RENAME TO shop.$r_a", "OPTIMIZE TABLE $T", "FLUSH BINARY LOGS",
		"ALTER TABLE shop.d_a DROP PRIMARY KEY, ADD PRIMARY KEY (id, $i)",
		"DROP TABLE IF EXISTS shop._e_a_gho; CREATE TABLE shop._e_a_gho LIKE shop.e_a; ALTER TABLE shop._e_a_gho MODIFY n BIGINT; " +
			"INSERT INTO shop._e_a_gho SELECT * FROM shop.e_a; RENAME TABLE shop.e_a TO shop._e_a_del, shop._e_a_gho TO shop.e_a; " +
			"DROP TABLE shop._e_a_del",
	}
)

func (s *sqlHistory) change(rng *rand.Rand) (string, error) {
	writes, changes, more := mysqlWrites, mysqlChanges, []string{"keyless"}
	if s.postgres {
		writes, changes, more = postgresWrites, postgresChanges, []string{"keyless", "parts"}
	}
	statement := func(forms ...string) string {
		return strings.NewReplacer("$T", "shop."+randomTable(rng, more...), "$D", "shop."+pickOne(rng, droppedTables...)+"_a",
			"$r", pickOne(rng, renamedTables...), "$i", pickOne(rng, "i1", "i2", "i3"), "$j", pickOne(rng, "i1", "i2", "i3"),
			"$t", pickOne(rng, "t1", "t2"), "$1", strconv.Itoa(rng.IntN(900))).Replace(pickOne(rng, forms...))
	}
	if rng.IntN(4) == 0 {
		text := statement(slices.Concat(sqlChanges, changes)...)
		_, err := s.DB.Exec(text)
		return text, err
	}
	var texts []string
	for range 1 + rng.IntN(2) {
		texts = append(texts, statement(slices.Concat(sqlWrites, writes, writes[:1], writes[:1])...))
	}
	if s.postgres && rng.IntN(10) == 0 {
		texts = slices.Insert(texts, 1, statement(sqlChanges...))
	}
	text := strings.Join(texts, "; ")
	tx, err := s.DB.Begin()
	if err != nil {
		return text, err
	}
	if _, err := tx.Exec(text); err != nil {
		return text, errors.Join(err, tx.Rollback())
	}
	return text, tx.Commit()
}

func (s *sqlHistory) mark(n int) error {
	_, err := s.DB.Exec(fmt.Sprint("UPDATE shop.mark_a SET n = ", n))
	return err
}

// rows returns the rows of a query, and then its columns, as dump.py has them.
func (s *sqlHistory) rows(query string) (lines []string, _ error) {
	s.queries++
	rows, err := s.DB.Query(fmt.Sprint(query, " -- ", s.queries)) // a prepared statement would keep the old columns
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	names, err := rows.Columns()
	for err == nil && rows.Next() {
		values, places := make([]sql.NullString, len(names)), make([]any, len(names))
		for i := range values {
			places[i] = &values[i]
		}
		err = rows.Scan(places...)
		for i, v := range values {
			if !v.Valid {
				v.String = "None"
			}
			places[i] = names[i] + "=" + strings.TrimSuffix(v.String, "T00:00:00Z")
		}
		slices.SortFunc(places, func(a, b any) int {
			return strings.Compare(strings.Split(a.(string), "=")[0], strings.Split(b.(string), "=")[0])
		})
		lines = append(lines, strings.TrimSuffix(fmt.Sprintln(places...), "\n"))
	}
	return append(lines, "columns "+strings.Join(slices.Sorted(slices.Values(names)), " ")), cmp.Or(err, rows.Err())
}

func (s *sqlHistory) dump() (tables, lines []string, _ error) {
	names, err := s.rows("SELECT table_name AS t FROM information_schema.tables WHERE table_schema = 'shop' " +
		"AND RIGHT(table_name, 2) IN ('_a', '_b')")
	for i := 0; err == nil && i < len(names)-1; i++ {
		name := strings.TrimPrefix(names[i], "t=")
		var rows []string
		rows, err = s.rows("SELECT * FROM shop." + name)
		for _, row := range rows {
			lines = append(lines, targetOf(name)+": "+row)
		}
		tables = append(tables, targetOf(name))
	}
	return tables, lines, err
}

// mongoHistory is a replica set with one member.
type mongoHistory struct {
	*servertest.Server
	db *mongo.Database
}

func newMongoHistory(t *testing.T, flags ...string) *mongoHistory {
	s, prefix, port := servertest.New(t, "WEIR_TEST_MONGODB", "test-pipeline-histories")
	s.Args = []string{
		prefix + "/bin/mongod", "--bind_ip", "127.0.0.1", "--port", fmt.Sprint(port), "--nounixsocket", "--quiet", "--dbpath", s.Dir,
		"--replSet", "set", "--wiredTigerCacheSizeGB", "0.25", "--setParameter", "diagnosticDataCollectionEnabled=false",
	}
	s.Args, s.Ready = append(s.Args, flags...), servertest.Listens(s.Address)
	s.Start()
	client, err := mongo.Connect(options.Client().ApplyURI("mongodb://" + s.Address + "/?directConnection=true"))
	if err == nil {
		t.Cleanup(func() { client.Disconnect(context.Background()) })
		set := bson.M{"_id": "set", "members": bson.A{bson.M{"_id": 0, "host": s.Address}}}
		err = client.Database("admin").RunCommand(t.Context(), bson.M{"replSetInitiate": set}).Err()
	}
	if err != nil {
		t.Fatal(err)
	}
	m := &mongoHistory{s, client.Database("shop")}
	wait.For(t, "the server is the primary", func() error { return m.mark(0) })
	s.Ready = func() bool {
		return m.db.Collection("mark_a").FindOne(t.Context(), bson.M{}).Err() == nil && m.mark(0) == nil
	}
	for _, name := range slices.Concat(renamedTables, droppedTables) {
		if err := m.insert(t.Context(), name+"_a", 0, 900); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

func (m *mongoHistory) keys() string {
	return fmt.Sprintf(`type: mongodb, hosts: '%s', tables: shop.\.*_a|\.*_b`, m.Address)
}

func (m *mongoHistory) server() *servertest.Server { return m.Server }

// insert sets n documents, of which some have a string as their _id.
func (m *mongoHistory) insert(ctx context.Context, name string, from, n int) error {
	var writes []mongo.WriteModel
	for i := from; i < from+n; i++ {
		var id any = i
		if i%5 == 0 {
			id = fmt.Sprint("k", i)
		}
		writes = append(writes, mongo.NewReplaceOneModel().SetFilter(bson.M{"_id": id}).SetReplacement(bson.M{"n": i}).SetUpsert(true))
	}
	_, err := m.db.Collection(name).BulkWrite(ctx, writes)
	return err
}

func (m *mongoHistory) write(ctx context.Context, rng *rand.Rand) (string, error) {
	name, n, kind := randomTable(rng), rng.IntN(900), pickOne(rng, "insert", "insert", "delete", "$set", "$unset", "$push")
	text, some := fmt.Sprint(kind, " ", name, " ", n), bson.M{"n": bson.M{"$mod": bson.A{41, n % 41}}}
	if names, err := m.db.ListCollectionNames(context.Background(), bson.M{"name": name}); len(names) == 0 &&
		slices.Contains(renamedTables, targetOf(name)) {
		return text, cmp.Or(err, errors.New("it has its other name"))
	}
	var err error
	field := map[string]string{"$set": "a.b", "$unset": "a.b", "$push": "list"}[kind]
	switch kind {
	case "insert":
		err = m.insert(ctx, name, n, 20)
	case "delete":
		_, err = m.db.Collection(name).DeleteMany(ctx, some)
	default:
		_, err = m.db.Collection(name).UpdateMany(ctx, some, bson.M{kind: bson.M{field: n}})
	}
	return text, err
}

func (m *mongoHistory) change(rng *rand.Rand) (text string, err error) {
	ctx, renamed, dropped := context.Background(), pickOne(rng, renamedTables...), pickOne(rng, droppedTables...)+"_a"
	rename := func(from, to string) (string, error) {
		command := bson.D{{Key: "renameCollection", Value: "shop." + from}, {Key: "to", Value: "shop." + to}, {Key: "dropTarget", Value: true}}
		return "rename " + from + " to " + to, m.db.Client().Database("admin").RunCommand(ctx, command).Err()
	}
	switch n := rng.IntN(60); {
	case n == 0:
		return rename(renamed+"_a", renamed+"_b")
	case n == 1:
		return rename(renamed+"_b", renamed+"_a")
	case n == 2:
		return "drop " + dropped, m.db.Collection(dropped).Drop(ctx)
	case n == 3:
		if err := m.insert(ctx, "staging", rng.IntN(900), 50); err != nil {
			return "fill staging", err
		}
		return rename("staging", dropped)
	case n == 4:
		_, err = m.db.Collection(dropped).Aggregate(ctx, bson.A{bson.M{"$match": bson.M{"n": bson.M{"$lt": 700}}}, bson.M{"$out": dropped}})
		return "$out " + dropped, err
	case n > 20:
		return m.write(ctx, rng)
	}
	err = m.db.Client().UseSession(ctx, func(ctx context.Context) error {
		session := mongo.SessionFromContext(ctx)
		err := session.StartTransaction()
		for range 2 {
			one, failure := m.write(ctx, rng)
			text, err = text+one+"; ", cmp.Or(err, failure)
		}
		if err != nil {
			return err
		}
		return session.CommitTransaction(ctx)
	})
	return "transaction " + text, err
}

func (m *mongoHistory) mark(n int) error {
	_, err := m.db.Collection("mark_a").ReplaceOne(context.Background(), bson.M{"_id": 1}, bson.M{"n": n}, options.Replace().SetUpsert(true))
	return err
}

func (m *mongoHistory) dump() (tables, lines []string, _ error) {
	ctx := context.Background()
	names, err := m.db.ListCollectionNames(ctx, bson.M{"name": bson.M{"$regex": "_[ab]$"}})
	for i := 0; err == nil && i < len(names); i++ {
		target := targetOf(names[i])
		tables, lines = append(tables, target), append(lines, target+": columns _id document")
		var cursor *mongo.Cursor
		var documents []bson.D
		if cursor, err = m.db.Collection(names[i]).Find(ctx, bson.M{}); err == nil {
			err = cursor.All(ctx, &documents)
		}
		for _, d := range documents {
			text, failure := bson.MarshalExtJSON(d, false, false)
			lines, err = append(lines, fmt.Sprintf("%s: _id=%v document=%s", target, d[0].Value, text)), cmp.Or(err, failure)
		}
	}
	return tables, lines, err
}

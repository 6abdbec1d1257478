package table_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	_ "github.com/weirstream/weir/connectors/blackhole/table"
	_ "github.com/weirstream/weir/connectors/jdbc/table"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// engine runs each job in this process. It plans an INSERT again from its script, as a node does.
type engine struct{ session.Engine }

func (engine) Start(_ context.Context, j session.Job) (_ session.Execution, err error) {
	if j.Script != "" {
		if j.Graph, err = session.Replay(j.Name, j.Script, nil); err != nil {
			return nil, err
		}
	}
	x, err := local.Start(j.Graph, local.Config{Parallelism: 1})
	return execution{x}, err
}

type execution struct{ *local.Execution }

func (execution) ID() string { return "j" }

func (x execution) Wait(context.Context) error {
	defer x.Close()
	_, err := x.Execution.Wait()
	return err
}

// user has a session with the catalog c of a server.
type user struct {
	*testing.T
	server *servertest.Database
	url    string // of the server, without a database
	login  string // as table options
}

const password = "hush-hush"

// check runs statements in a new session. Their output, or their error, must contain each of the wanted parts.
func (u user) check(script string, want ...string) {
	u.Helper()
	var out bytes.Buffer
	s := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: engine{}, Out: io.Discard,
		Output: func(s session.Settings, _ bool) (results.Output, error) { return results.New("csv", &out, s.Display()) },
	})
	script = strings.NewReplacer("URL", u.url, "LOGIN", u.login, "~", "`").Replace(script)
	err := s.Run(u.Context(), script)
	if err != nil {
		fmt.Fprint(&out, "error: ", err)
	}
	for _, part := range want {
		if !strings.Contains(out.String(), part) {
			u.Errorf("%s\nwant %q in\n%s", script, part, &out)
		}
	}
	if len(want) == 0 && err != nil || strings.Contains(out.String(), password) {
		u.Errorf("%s\n%s", script, &out)
	}
}

func (u user) exec(text string) {
	u.Helper()
	if _, err := u.server.DB.Exec(strings.ReplaceAll(text, "~", "`")); err != nil {
		u.Fatalf("%s: %v", text, err)
	}
}

// expect asks the server itself for one value.
func (u user) expect(query, want string) {
	u.Helper()
	var got string
	if err := u.server.DB.QueryRow(strings.ReplaceAll(query, "~", "`")).Scan(&got); err != nil || got != want {
		u.Errorf("%s: %q, %v; want %q", query, got, err, want)
	}
}

// upserts is a changelog from which key 'a0…' is deleted again.
const upserts = `SELECT k, COUNT(*) FROM (VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'), ('b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'),
	('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11')) AS v (k) GROUP BY k HAVING COUNT(*) < 2`

const explainCounted = "SET 'execution.runtime-mode' = 'batch'; EXPLAIN SELECT n FROM counted WHERE kind = 3"

// The cases from "uuid" on are troubles that users have reported of Flink's and Kafka Connect's JDBC connectors.
func TestPostgres(t *testing.T) {
	d := servertest.Postgres(t)
	u := user{t, d, "jdbc:postgresql://" + d.Address, "'username' = 'weir', 'password' = '" + password + "'"}
	const use = "CREATE CATALOG c WITH ('type' = 'jdbc', 'base-url' = 'URL?sslmode=disable', " +
		"'default-database' = 'postgres', LOGIN); USE CATALOG c;"
	u.exec(`CREATE DATABASE "other one"`)
	u.exec(`CREATE SCHEMA shop; CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE DOMAIN price AS NUMERIC(8, 2);
		CREATE TABLE shop.items (name VARCHAR(9) NOT NULL, id INT, cost price, PRIMARY KEY (id, name));
		COMMENT ON COLUMN shop.items.id IS 'it''s';
		INSERT INTO shop.items VALUES ('hat', 1, 9.5), ('shoe', 2, NULL); CREATE TABLE items (other BIGINT PRIMARY KEY);
		CREATE VIEW cheap AS SELECT name FROM shop.items WHERE cost < 10`)

	u.check(use+"SHOW DATABASES; SHOW TABLES; SHOW TABLES FROM ~other one~",
		"other one\npostgres\n", "public.cheap\npublic.items\nshop.items\ntable name\n")
	u.check(use+"DESCRIBE ~shop.items~", "name,VARCHAR(9),FALSE,\"PRI(id, name)\"", `cost,"DECIMAL(8, 2)",TRUE`, "it's")
	u.check(use+"DESCRIBE items", "other,BIGINT,FALSE,PRI(other)")
	u.check(use+"SELECT * FROM c.postgres.~shop.items~; SELECT * FROM cheap", "hat,1,9.50\nshoe,2,\n", "name\nhat\n")
	u.check(use+"SHOW CREATE CATALOG c; DESCRIBE CATALOG EXTENDED c; SHOW CREATE TABLE items", "'table-name' = 'public.items'", "******")
	u.check(use+"SELECT * FROM item", "there is no table item")
	u.check(use+"SELECT * FROM nowhere.items", "there is no database c.nowhere")
	u.check(use+"DROP TABLE items", "read-only")
	u.check(use+`CREATE TEMPORARY VIEW o AS SELECT n, PROCTIME() AS p FROM (VALUES (2), (7)) AS v (n);
		SELECT n, name FROM o LEFT JOIN ~shop.items~ FOR SYSTEM_TIME AS OF o.p AS i ON n = i.id`, "2,shoe\n7,\n")
	u.check(use + `CREATE TABLE default_catalog.default_database.borrowed WITH ('connector' = 'blackhole')
		LIKE ~shop.items~ (EXCLUDING OPTIONS);
		INSERT INTO default_catalog.default_database.borrowed SELECT * FROM ~shop.items~; INSERT INTO items SELECT id FROM ~shop.items~`)
	u.expect("SELECT SUM(other) FROM items", "3")
	u.check("CREATE CATALOG c WITH ('type' = 'jdbc', 'base-url' = 'URL', 'default-database' = 'postgres', "+
		"'username' = 'nobody', 'password' = '"+password+"'); USE CATALOG c", `role "nobody" does not exist`)

	// The optimizer takes the server's statistics. A view has none.
	u.exec("CREATE TABLE counted AS SELECT n, n % 5 AS kind FROM generate_series(1, 500) AS n; ANALYZE counted")
	u.check(use+explainCounted+"; EXPLAIN SELECT * FROM cheap", "estimatedRows=[500]", "estimatedRows=[100]", "estimatedRows=[1000000]")

	// uuid, jsonb and enum columns are strings, also as keys of upserts and deletes.
	u.exec("CREATE TABLE keyed (k UUID PRIMARY KEY, n BIGINT); INSERT INTO keyed VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 9)")
	u.check(use + "INSERT INTO keyed " + upserts)
	u.expect("SELECT string_agg(left(k::text, 1), '') FROM keyed", "b")

	// Every type survives a copy through the catalog, whatever the zone of the process.
	zone := time.Local
	time.Local = time.FixedZone("west", -8*3600)
	defer func() { time.Local = zone }()
	u.exec(`CREATE TABLE every (j JSONB, e mood, ip INET, i INTERVAL, bits BIT(3), n NUMERIC, wide NUMERIC(60, 2), f FLOAT8,
		r REAL, d DATE, t TIME,
			ts TIMESTAMP, tz TIMESTAMPTZ, b BYTEA, c CHAR(3), a INT[], grid TEXT[][], m MONEY, yes BOOLEAN); CREATE TABLE copy (LIKE every);
		ALTER TABLE copy ALTER grid TYPE TEXT[][];
		INSERT INTO every VALUES ('{"a": 1}', 'glad', '127.0.0.1', '1 day 2 hours', '101', 183.9382, 1e50, 'NaN', 0.1,
		'2024-01-01', '04:05:06.789012',
			'2024-01-01 00:00:00.123456', '2024-01-01 00:00:00+09', '\x00ff', 'a', '{1,NULL}', '{{a,"b c"},{NULL,d}}', 1.5, true);
		INSERT INTO every (f, d, ts) VALUES ('-Infinity', '0199-10-10 BC', '0199-10-10 01:02:03 BC')`)
	u.check(use + "INSERT INTO ~copy~ SELECT * FROM ~every~")
	u.expect("SELECT COALESCE(string_agg(x::text, ' '), '') "+
		"FROM (SELECT to_jsonb(copy) x FROM copy EXCEPT SELECT to_jsonb(every) FROM every) q", "")
	u.expect("SELECT COUNT(*) FROM copy", "2")
	u.check("CREATE TABLE z (tz TIMESTAMP(0)) WITH ('connector' = 'jdbc', 'url' = 'URL/postgres', 'table-name' = 'every', LOGIN);"+
		"SELECT * FROM z", "2023-12-31 15:00:00")

	// Names with capitals, dots and reserved words; a table of key columns only.
	u.exec(`CREATE TABLE shop."My.Order" ("Select" INT, "a.b" INT, PRIMARY KEY ("Select", "a.b"))`)
	u.check(use+"INSERT INTO ~shop.My.Order~ VALUES (1, 2), (1, 2); SELECT * FROM ~shop.My.Order~", "Select,a.b\n1,2\n")

	// A subquery in place of a table, and several hosts of which one is the primary.
	u.check(`CREATE TABLE q (itemName STRING) WITH ('connector' = 'jdbc', 'url' = 'URL,`+d.Address+`/postgres?targetServerType=primary', LOGIN,
		'table-name' = '(SELECT i.name AS itemName FROM shop.items i WHERE id = 2) AS q'); SELECT * FROM q`, "itemName\nshoe\n")

	// A key without a unique index, and a zero byte, fail with the cure.
	u.exec("CREATE TABLE loose (k TEXT, n BIGINT)")
	u.check(`CREATE TABLE l (k STRING PRIMARY KEY NOT ENFORCED, n BIGINT) WITH ('connector' = 'jdbc', 'url' = 'URL/postgres',
		'table-name' = 'loose',
		LOGIN); INSERT INTO l `+upserts, "create a unique index")
	u.check(use+"INSERT INTO loose VALUES ('a' || CHR(0), 1)", "REPLACE(")
}

func TestMySQL(t *testing.T) {
	d := servertest.MariaDB(t)
	u := user{t, d, "jdbc:mysql://" + d.Address, "'username' = 'ann', 'password' = '" + password + "'"}
	catalogWith := func(parameters string) string {
		return "CREATE CATALOG c WITH ('type' = 'jdbc', 'base-url' = 'URL/" + parameters + "', 'default-database' = 'shop', LOGIN);" +
			"USE CATALOG c;"
	}
	use := catalogWith("")
	u.exec(`CREATE DATABASE shop; CREATE DATABASE ~other-one~; CREATE USER ann@localhost IDENTIFIED BY '` + password + `';
		GRANT ALL ON *.* TO ann@localhost;
		CREATE TABLE shop.items (id INT PRIMARY KEY, name VARCHAR(9) NOT NULL, sold TINYINT(1)); INSERT INTO shop.items VALUES (1, 'hat', 5);
		CREATE TABLE ~other-one~.items (id INT, code BIGINT UNSIGNED PRIMARY KEY);
		CREATE TABLE shop.~or.der~ (~key~ CHAR(36) PRIMARY KEY, n BIGINT)`)

	u.check(use+"SHOW DATABASES; SHOW TABLES; SELECT * FROM items", "name\nother-one\nshop\n", "name\nitems\nor.der\n", "1,hat,TRUE")
	u.check(catalogWith("?tinyInt1isBit=false")+"SELECT * FROM items", "1,hat,5")
	u.check(use+"SHOW CREATE CATALOG c; SHOW CREATE TABLE items", "******")
	u.check(use+`CREATE TEMPORARY VIEW o AS SELECT s, PROCTIME() AS p FROM (VALUES ('HAT'), ('cap')) AS v (s);
		SELECT s, id FROM o LEFT JOIN items FOR SYSTEM_TIME AS OF o.p AS i ON s = i.name`, "HAT,1\ncap,\n")
	u.check(use + "INSERT INTO ~or.der~ " + upserts)
	u.expect("SELECT GROUP_CONCAT(LEFT(~key~, 1)) FROM shop.~or.der~", "b")

	// Tables of one name in two databases have their own keys.
	u.check(use+"USE ~other-one~; DESCRIBE items", "id,INT,TRUE,,", `code,"DECIMAL(20, 0)",FALSE,PRI(code)`)

	// Every type survives a copy through the catalog.
	u.exec(`CREATE TABLE shop.every (a TINYINT UNSIGNED, b INT UNSIGNED ZEROFILL, c BIGINT UNSIGNED, d DECIMAL(65, 5), f FLOAT,
		y YEAR, one BIT(1),
			bits BIT(12), e ENUM('a(1)', 'b'), s SET('x', 'y'), j JSON, bin VARBINARY(4), t TIME(3), dt DATETIME(6), ts TIMESTAMP(3) NULL, day DATE,
			txt TEXT CHARACTER SET utf8mb4); CREATE TABLE shop.copy LIKE shop.every;
		INSERT INTO shop.every VALUES (255, 4294967295, 18446744073709551615, 1e50, 0.1, 2024, 1, 2049, 'a(1)', 'x,y',
		'{"a": 1}', x'00ff', '04:05:06.789',
			'2024-01-01 00:00:00.123456', '2024-01-01 00:00:00.123', '1000-01-01', '😀')`)
	u.check(use + "INSERT INTO ~copy~ SELECT * FROM ~every~")
	u.expect("SELECT COUNT(*) FROM (SELECT * FROM shop.copy INTERSECT SELECT * FROM shop.every) q", "1")

	// The optimizer takes the server's statistics.
	u.exec("CREATE TABLE shop.counted (n INT, kind INT, KEY (kind)) ENGINE = MyISAM SELECT seq AS n, seq % 5 AS kind FROM shop.seq_1_to_500")
	u.exec("ANALYZE TABLE shop.counted")
	u.check(use+explainCounted, "estimatedRows=[500]", "estimatedRows=[100]")

	// Parameters of the URL that change results are applied.
	const variables = `CREATE TABLE v (m STRING, z STRING) WITH ('connector' = 'jdbc', LOGIN,
		'table-name' = '(SELECT @@session.sql_mode AS m, @@session.time_zone AS z) AS q', 'url' = 'URL/shop?%s'); SELECT * FROM v`
	u.check(fmt.Sprintf(variables, "sessionVariables=sql_mode=''NO_ZERO_DATE,NO_AUTO_CREATE_USER'';time_zone=''%2B02:00''"),
		`"NO_ZERO_DATE,NO_AUTO_CREATE_USER",+02:00`)
	u.check(fmt.Sprintf(variables, "serverTimezone=GMT%2B08:00&forceConnectionTimeZoneToSession=true"), ",+08:00")
	u.check(fmt.Sprintf(variables, "zeroDateTimeBehavior=round"), "is not supported")
}

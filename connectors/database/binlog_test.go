package database_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
)

// The table changes while it is copied and followed, also its columns. The job fails again and again, and the server once.
func TestBinlog(t *testing.T) {
	s := mariadb(t, "--log-bin=log", "--binlog-format=ROW", "--sync-binlog=1", "--server-id=1")
	s.exec("CREATE DATABASE shop")
	testBinlogValues(t, s)
	s.exec("CREATE TABLE shop.items (kind ENUM('z', 'a') DEFAULT 'z', id INT, n INT, note TEXT, PRIMARY KEY (kind, id))")
	var rows []string
	for i := 1; i <= 5000; i++ {
		rows = append(rows, fmt.Sprintf("(%d, %d, 0, REPEAT('x', %d))", 1+i%2, i, i%3))
	}
	s.exec("INSERT INTO shop.items VALUES " + strings.Join(rows, ", "))
	config := database.ChangesConfig{Server: s.config, Table: "shop.items", Columns: []string{"id", "n", "note"}, Key: []string{"id"}}
	newReplica(t, config).until(nil, `identifies its rows by ["kind" "id"]`)
	config.Key = []string{"kind", "id"}
	r, rng := newReplica(t, config), rand.New(rand.NewPCG(1, 2))
	r.until(func(n int) bool { return n > 0 }, "")
	r.checkpoint()
	first := r.split
	for round := range 24 {
		s.exec(fmt.Sprint("UPDATE shop.items SET n = n + 1 WHERE ABS(id) % 7 = ", rng.IntN(7)))
		s.exec(fmt.Sprint("DELETE FROM shop.items WHERE id % 500 = ", rng.IntN(500)))
		s.exec(fmt.Sprint("UPDATE shop.items SET id = -id WHERE id % 100 = ", 10*rng.IntN(10)))
		if r.until(func(n int) bool { return n >= 450 }, ""); round%3 != 0 {
			r.checkpoint()
		}
		if round%2 == 0 {
			r.restore()
		}
		switch round {
		case 5:
			s.exec("ALTER TABLE shop.items ADD more INT AFTER id")
		case 19, 20:
			s.exec(fmt.Sprintf("ALTER TABLE shop.items ADD last%d INT", round))
		case 21:
			s.Kill()
			s.Start()
		}
	}
	s.exec("TRUNCATE shop.every")
	s.exec("INSERT INTO shop.items (id, n, note) VALUES (0, 0, '')")
	r.until(func(int) bool { return r.rows["0"] != "" && r.last.Time != 0 && *r.last.Values[0] == "0" }, "")
	want := s.list("SELECT id, CONCAT(n, '/', LENGTH(note)) FROM shop.items")
	if slices.Sort(want); !slices.Equal(slices.Sorted(maps.Values(r.rows)), want) {
		t.Fatalf("the %d rows of the replica are not the %d of the table", len(r.rows), len(want))
	}
	s.exec("/* by hand */ TRUNCATE TABLE `shop`.`items`")
	r.until(nil, "truncated")
	r.checkpoint()
	s.exec("ALTER TABLE shop.items MODIFY n INT FIRST; INSERT INTO shop.items (id, n, note) VALUES (1, 7, 'moved')")
	r.until(func(int) bool { return r.rows["1"] == "1 7/5" }, "")
	r.split = first
	r.open.Close()
	s.purgeLogs()
	r.restore()
	r.until(nil, "are gone")
}

// A value has the same text in the copy and in the log.
func testBinlogValues(t *testing.T, s *server) {
	cases := []struct{ column, literal, text string }{
		{"TINYINT UNSIGNED", "200", "200"}, {"MEDIUMINT UNSIGNED", "16000000", "16000000"}, {"MEDIUMINT", "-5", "-5"},
		{"BIGINT UNSIGNED", "18446744073709551615", "18446744073709551615"}, {"DECIMAL(30, 3)", "-0.5", "-0.500"},
		{"FLOAT", "1.2345678", "1.2345678"}, {"DOUBLE", "1e300", "1e+300"}, {"BIT(9)", "257", "257"}, {"YEAR", "2024", "2024"},
		{"DATE", "'2024-03-05'", "2024-03-05"}, {"TIME(3)", "'10:15:01.5'", "10:15:01.500"},
		{"DATETIME(6)", "'1960-03-05 10:15:00.25'", "1960-03-05 10:15:00.250000"}, {"TIMESTAMP NULL", "FROM_UNIXTIME(86400)", "1970-01-02 00:00:00+00"},
		{"CHAR(9) CHARSET latin1", "'Müller €'", "Müller €"}, {"TEXT CHARSET gbk", "'中文'", "中文"}, {"VARCHAR(300) CHARSET utf8mb4", "'😀 '", "😀 "},
		{"BINARY(3)", "X'FF'", `\xff0000`}, {"BLOB", "''", `\x`}, {"ENUM('a', 'it''s')", "2", "it's"}, {"SET('a', 'b', 'c')", "5", "a,c"},
		{"JSON", `'{"a": [1, 2.5, "x,\\":y"]}'`, `{"a": [1, 2.5, "x,\":y"]}`},
	}
	config := database.ChangesConfig{Server: s.config, Table: "shop.every", Key: []string{"id"}}
	create, insert := "CREATE TABLE shop.every (id INT AUTO_INCREMENT PRIMARY KEY", "INSERT INTO shop.every VALUES (NULL"
	for i, c := range cases {
		config.Columns = append(config.Columns, fmt.Sprint("c", i))
		create, insert = fmt.Sprintf("%s, c%d %s", create, i, c.column), insert+", "+c.literal
	}
	s.exec(create + ")")
	s.exec(insert + ")")
	r := newReplica(t, config)
	for _, from := range []string{"copy", "log"} {
		r.until(func(n int) bool { return n > 0 }, "")
		for i, c := range cases {
			if got := *r.last.Values[i]; got != c.text || (r.last.Time == 0) != (from == "copy") {
				t.Errorf("%s from the %s: %q at %v, want %q", c.column, from, got, r.last.Time, c.text)
			}
		}
		s.exec(insert + ")")
	}
}

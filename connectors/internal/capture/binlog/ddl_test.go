package binlog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
)

func alterText(clauses string) (string, bool) {
	before := mysqltype.Layout{{Name: "a", Type: "int"}, {Name: "b", Type: "text", Charset: "latin1"}}
	c := (&tokens{rest: tokenize(clauses)}).alterTable(capture.QualifiedName{Schema: "d", Name: "t"})
	c.effective(before)
	after, ok := c.apply(before, "gbk", true)
	var columns []string
	for place, c := range after {
		ok = ok && c.Place == place
		words := strings.Fields(fmt.Sprintln(c.Name, c.Type, c.Charset, strings.Join(c.Labels, "|")))
		columns = append(columns, strings.Join(words, " "))
	}
	return strings.Join(columns, ", "), ok
}

// TestBinlogCases checks the parser against a server. These are spellings that it does not use.
func TestAlterTableClauses(t *testing.T) {
	for clauses, want := range map[string]string{
		"ADD IF NOT EXISTS a TEXT, DROP COLUMN IF EXISTS z":              "a int, b text latin1",
		"CHANGE a b INT, CHANGE b a TEXT":                                "b int, a text gbk",
		"ADD c SERIAL AFTER a, ADD `d``,` SET('x\\'', \"y\") AFTER c":    "a int, c bigint, d`, set gbk x'|y, b text latin1",
		"ADD `index` INT AS (a + 1) /*!80023 INVISIBLE */ FIRST -- last": "index int, a int, b text latin1",
		"ADD c INT REFERENCES first (x), ALTER a DROP DEFAULT":           "a int, b text latin1, c int",
		"DROP PRIMARY KEY, ADD CONSTRAINT c CHECK (a IN (1, 2)), FORCE":  "a int, b text latin1",
		"NOWAIT ADD period TEXT CHARSET binary, RENAME KEY a TO b":       "a int, b text latin1, period blob",
		"ADD c JSON /*!50100 PARTITION BY HASH (a) */":                   "a int, b text latin1, c longtext utf8mb4",
		"MODIFY b INT FIRST PARTITION BY HASH (a)":                       "b int, a int",
		"ADD c INT FIRST REMOVE PARTITIONING":                            "c int, a int, b text latin1",
		"DROP z":                                                         "",
		"ADD a INT":                                                      "",
		"ADD c INT AFTER z":                                              "",
	} {
		if got, ok := alterText(clauses); got != want || ok != (want != "") {
			t.Errorf("%s: got %q, %v; want %q", clauses, got, ok, want)
		}
	}
}

func TestClausesThatAddAUniqueKey(t *testing.T) {
	for clauses, want := range map[string]bool{
		"ADD UNIQUE (a)": true, "ADD CONSTRAINT c UNIQUE KEY (a)": true, "DROP PRIMARY KEY, ADD PRIMARY KEY (b)": true,
		"MODIFY a INT UNIQUE": true, "CHANGE a z INT KEY": true, "ADD (c INT, UNIQUE (c))": true,
		"DROP PRIMARY KEY": false, "DROP PRIMARY KEY, ADD KEY (a)": false, "ADD (c INT, KEY (c))": false,
		"ADD `unique` INT COMMENT 'PRIMARY'": false, "ADD FOREIGN KEY (a) REFERENCES u (a)": false,
	} {
		if c := (&tokens{rest: tokenize(clauses)}).alterTable(capture.QualifiedName{Schema: "d", Name: "t"}); c.unique != want {
			t.Errorf("%s: got %v", clauses, c.unique)
		}
	}
}

func FuzzAlterTable(f *testing.F) {
	f.Add("ADD (c ENUM('x\\'', 'y') CHARSET latin1, KEY (c)), CHANGE `a` z /*!1 INT */ AFTER b, RENAME TO d.u # x")
	f.Fuzz(func(t *testing.T, clauses string) {
		if got, ok := alterText(clauses); !ok && got != "" {
			t.Errorf("columns are out of place: %s", got)
		}
	})
}

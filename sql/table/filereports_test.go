package table

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// These are inputs that the fast readers of other systems have got wrong.

func textTable(t *testing.T, columns, options, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "rows")
	if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return fileTable(columns, name, options)
}

// csvql 97: an integer of 20 digits wraps around.
func TestLongIntegersDoNotWrap(t *testing.T) {
	const wrapsToOne = "18446744073709551617"
	for options, text := range map[string]string{
		"'format' = 'csv'":                        "1\n" + wrapsToOne + "\n",
		"'format' = 'csv', 'csv.header' = 'true'": "n\n1\n" + wrapsToOne + "\n",
		"'format' = 'json'":                       `{"n":1}` + "\n" + `{"n":` + wrapsToOne + "}\n",
	} {
		if _, err := tryRows(t, textTable(t, "(n BIGINT)", options, text)); err == nil || !strings.Contains(err.Error(), wrapsToOne) {
			t.Errorf("%s: %v", options, err)
		}
		want(t, rowsOf(t, textTable(t, "(n DECIMAL(20, 0))", options, text)), "1", wrapsToOne)
	}
}

// CsvHelper 1691 and node-csv 265: a buffer ends within quotes. json-2-csv 214: a line starts with the closing quote.
func TestQuotesAtTheEndOfTheBuffer(t *testing.T) {
	const buffer, record = 64 << 10, "2,\"a\"\"b\r\n\",3\r\n"
	for shift := range len(record) {
		first := "1," + strings.Repeat("x", buffer-shift-len("1,,1\n")) + ",1\n"
		rows := rowsOf(t, textTable(t, "(a INT, s STRING, b INT)", "'format' = 'csv'", first+record+"4,,5"))
		if slices.Sort(rows); len(rows) != 3 || rows[1] != "2|a\"b\r\n|3" || rows[2] != "4||5" {
			t.Errorf("%d bytes before the end: %.30q", shift, rows)
		}
	}
}

// csv-parser 92: the fields of a very wide line are cut in the wrong places.
func TestWideLines(t *testing.T) {
	var columns, cells []string
	for i := range 1000 {
		columns, cells = append(columns, fmt.Sprintf("c%d BIGINT", i)), append(cells, fmt.Sprint(i*i*i*(i%3-1)))
	}
	line, row := strings.Join(cells, ",")+"\n", strings.Join(cells, "|")
	want(t, rowsOf(t, textTable(t, "("+strings.Join(columns, ",")+")", "'format' = 'csv'", line+line)), row, row)
}

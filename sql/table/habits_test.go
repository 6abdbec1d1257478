package table

import (
	"strings"
	"testing"
)

func habits(file, columns, onError string) string {
	_, format, _ := strings.Cut(file, ".")
	return fileTable("("+columns+")", "../../connectors/files/testdata/habits-"+file, "'format' = '"+format+"', 'scan.on-error' = '"+onError+"'")
}

// A value that does not fit its column costs its row, and no other. It never becomes another value.
func TestValuesThatDoNotFit(t *testing.T) {
	for _, file := range []string{"pyarrow.parquet", "polars.avro"} {
		for column, rows := range map[string][]string{
			"n TINYINT": {"1", "2"}, "list ARRAY<TINYINT>": {"[1]", "[4]"}, "text DECIMAL(3, 1)": {"1.5", "2.0"},
			"price DECIMAL(3, 1)": {"1.0", "2.0"}, "n DECIMAL(2, 0)": {"1", "2"},
			"far TIMESTAMP(9)": {"2024-01-01 00:00:00.000000000", "2025-01-01 00:00:00.000000000"},
		} {
			t.Run(file+" "+column, func(t *testing.T) {
				want(t, rowsOf(t, habits(file, column, "skip")), rows...)
				if _, err := tryRows(t, habits(file, column, "fail")); err == nil {
					t.Error("the row is left out silently")
				}
			})
		}
	}
	want(t, rowsOf(t, habits("polars.avro", "price INT", "skip")), "1", "2")
	want(t, rowsOf(t, habits("polars.avro", "absent INT NOT NULL", "skip")))
}

func TestHabitsOfOtherTools(t *testing.T) {
	want(t, rowsOf(t, habits("pyarrow.parquet", "half FLOAT, huge DECIMAL(20, 0), `none` ARRAY<TIMESTAMP(3)>, price FLOAT", "fail")),
		"-0.25|18446744073709551615|NULL|1234.5", "0.0|2|NULL|2.0", "1.5|1|NULL|1.0")
	for _, file := range []string{"bzip2.avro", "xz.avro"} {
		want(t, rowsOf(t, habits(file, "`unit price` INT", "fail")), "1", "2")
	}
}

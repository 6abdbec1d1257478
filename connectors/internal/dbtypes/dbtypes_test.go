package dbtypes

import (
	"os"
	"strings"
	"testing"
)

// The file has the results of release 0.5 (I1).
func TestReleasedMappings(t *testing.T) {
	text, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	mappers := []Mapper{
		{Booleans: true}, {Pipeline: true, Booleans: true}, {Pipeline: true, Decimals: "double"},
		{Pipeline: true, Decimals: "string", AsText: []string{"time", "date"}},
	}
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		got := strings.Split(line, " | ")[:2]
		typeOf, rounds := Mapper.Postgres, Mapper.RoundsPostgres
		if got[0] == "mysql" {
			typeOf, rounds = Mapper.MySQL, Mapper.RoundsMySQL
		}
		for _, m := range mappers {
			result := typeOf(m, got[1]).String()
			if rounds(m, got[1]) {
				result += ", rounded"
			}
			got = append(got, result)
		}
		if strings.Join(got, " | ") != line {
			t.Errorf("got  %s\nwant %s", strings.Join(got, " | "), line)
		}
	}
}

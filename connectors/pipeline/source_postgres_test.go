package pipeline

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors/database"
)

func TestPostgresReadsOnlyUsedColumns(t *testing.T) {
	table := &database.TableSchema{
		TableName: database.TableName{Schema: "public", Name: "t"}, Key: []int{0},
		Columns: []database.ColumnSchema{
			{ID: 1, Name: "id", Type: "integer"}, {ID: 2, Name: "name", Type: "text"}, {ID: 3, Name: "card", Type: "text"},
			{ID: 4, Name: "age", Type: "integer"},
		},
	}
	for rule, want := range map[string][]bool{
		"source-table: public.u, projection: id":                                       nil,
		"source-table: public.t, filter: age > 17":                                     {true, true, true, true},
		"source-table: public.t, projection: 'id, UPPER(name) AS n', filter: age > 17": {true, true, false, true},
		"source-table: public.t, projection: 'id, typo'":                               {false, false, false, false},
	} {
		if got := define(t, valid+"transform:\n  - {"+rule+"}\n").capture.Reads(table); !slices.Equal(got, want) {
			t.Errorf("%s: the columns that are read are %v, want %v", rule, got, want)
		}
	}
}

func TestPostgresPublicationModes(t *testing.T) {
	for mode, want := range map[string]database.PublishMode{
		"disabled": database.PublishNever, "filtered": database.PublishAlways, "all_tables": database.PublishOwn,
	} {
		d := define(t, with("source", "debezium.publication.autocreate.mode: "+mode))
		if ignored := d.findings.lines("p.yaml", true); d.capture.Publish != want || (len(ignored) > 0) != (mode == "all_tables") {
			t.Errorf("%s gives the mode %d, and the warnings %q", mode, d.capture.Publish, ignored)
		}
	}
}

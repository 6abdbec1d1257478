package iceberg

import (
	"context"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// overtaken is a catalog in which something happens just before the first commit that changes a schema.
type overtaken struct {
	backend
	by func()
}

func (o *overtaken) commit(ctx context.Context, t *table, branch string, s *snapshot, change propertyChange) error {
	if by := o.by; by != nil && change.schema != nil {
		o.by = nil
		by()
	}
	return o.backend.commit(ctx, t, branch, s, change)
}

// The ids of the next column are reserved while the old rows get the default of the previous one.
func TestReservationDuringBackfill(t *testing.T) {
	j := newTablesJob(t, replica.Evolve)
	j.start(1, false)
	j.row(sourceTable(1, "t", "1 id int"), operators.Insert, int64(1))
	j.commitAll()
	filled := sourceTable(1, "t", "1 id int", "2 a string")
	b := column.Builder{Types: []types.Type{filled.Columns[1].Type}}
	b.Row(operators.Insert, "x")
	var err error
	filled.Columns[1].Initial, err = column.Codec{}.Append(nil, new(b.Take()))
	check(t, err)
	j.announce(filled)
	j.barrier(false)
	catalog := &overtaken{j.sink.catalog.connect(), func() { j.announce(sourceTable(1, "t", "1 id int", "2 a string", "3 b string")) }}
	j.committer.(*tablesCommitter).pool.backends = []backend{catalog}
	j.commitOldest()
	if catalog.by != nil {
		t.Fatal("no commit has changed the schema")
	}
	j.commitAll()
	j.want("t", "id, a, b", "[1 x <nil>]")
}

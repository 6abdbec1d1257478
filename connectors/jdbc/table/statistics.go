package table

import (
	"context"
	"strings"

	"github.com/weirstream/weir/sql/connector"
)

// Statistics implements connector.StatisticsReporter, from the catalog of the database.
func (d *jdbcTable) Statistics(ctx context.Context) (connector.Statistics, error) {
	from, err := d.config.Statistics(ctx)
	if err != nil {
		return connector.Statistics{}, err
	}
	s := connector.Statistics{Rows: from.Rows, Columns: map[string]connector.ColumnStatistics{}}
	for _, f := range d.fields {
		if name := strings.ToLower(f.Name); from.Distinct[name] > 0 {
			s.Columns[f.Name] = connector.ColumnStatistics{Distinct: from.Distinct[name], Nulls: from.Nulls[name]}
		}
	}
	return s, nil
}

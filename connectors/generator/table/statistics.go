package table

import (
	"context"
	"errors"

	"github.com/weirstream/weir/sql/connector"
)

// Statistics implements connector.StatisticsReporter.
func (g *generated) Statistics(context.Context) (connector.Statistics, error) {
	if g.count == 0 {
		return connector.Statistics{}, errors.New("the table has no end")
	}
	return connector.Statistics{Rows: g.count}, nil
}

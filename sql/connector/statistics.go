package connector

import "github.com/weirstream/weir/sql/plan"

// What a connector tells the optimizer of batch jobs. Package plan documents the fields.
type (
	// StatisticsReporter is an optional interface of a Connector.
	StatisticsReporter = plan.StatisticsReporter
	// Statistics describe the rows of a table.
	Statistics = plan.Statistics
	// ColumnStatistics describe the values of a column.
	ColumnStatistics = plan.ColumnStatistics
)

package plan

import (
	"context"
	"maps"
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
)

// Statistics describe the rows of a table. They may be stale or inexact: they affect the speed of a query, never its result.
type Statistics struct {
	Rows int64 `json:"rows"`
	// Columns has those physical columns about which something is known, by name.
	Columns map[string]ColumnStatistics `json:"columns,omitempty"`
}

// ColumnStatistics describe the values of a column.
type ColumnStatistics struct {
	// Distinct is the number of different values; 0 if it is not known.
	Distinct int64 `json:"distinct,omitempty"`
	// Nulls is the number of rows without a value.
	Nulls int64 `json:"nulls,omitempty"`
	// Range is the smallest and the largest value of a number, or of a DATE in days since 1970; nil if they are not known.
	Range *[2]float64 `json:"range,omitempty"`
}

// StatisticsReporter is a Connector that can estimate its table without reading all of it. The optimizer asks once for
// each batch job that joins or aggregates the table.
type StatisticsReporter interface {
	// Statistics returns an error if there are none. The planner then assumes a large table.
	Statistics(ctx context.Context) (Statistics, error)
}

// statisticsTimeout bounds how long planning waits for the statistics of one table.
const statisticsTimeout = 10 * time.Second

// Statistics returns those by which the job was optimized, as Settings.Statistics. With them another process derives the same
// plan, even if the tables have changed since.
func (j *Job) Statistics() map[string]Statistics {
	all := map[string]Statistics{}
	for key, s := range j.statistics {
		if s != nil {
			all[key] = *s
		}
	}
	return all
}

// statisticsOf returns those of a table, or nil.
func (j *Job) statisticsOf(t *tableOp) *Statistics {
	path := t.relation.Path
	key := strings.Join(path, ".")
	if len(t.ref.Hints) > 0 { // their options may name other data, and may be secrets
		key += "#" + short(digest(t.ref.Hints, func(*ast.Ref) string { return "" }))
	}
	s, asked := j.statistics[key]
	if asked {
		return s
	}
	given, ok := j.settings.Statistics[key]
	if !ok && len(t.ref.Hints) == 0 {
		given, ok = j.settings.Statistics[path[len(path)-1]]
	}
	if reporter, reports := t.relation.Connector.(StatisticsReporter); !ok && reports && !j.settings.NoSourceStatistics {
		ctx, cancel := context.WithTimeout(context.Background(), statisticsTimeout)
		defer cancel()
		var err error
		given, err = reporter.Statistics(ctx)
		ok = err == nil
	}
	if ok {
		given.Columns = maps.Clone(given.Columns)
		maps.DeleteFunc(given.Columns, func(name string, c ColumnStatistics) bool { return !j.planner.needs.has(name) || !c.plausible() })
		s = &given
	}
	j.statistics[key] = s
	return s
}

func (c ColumnStatistics) plausible() bool {
	return c.Distinct >= 0 && c.Nulls >= 0 && (c.Range == nil || c.Range[0] <= c.Range[1] && !math.IsInf(c.Range[1]-c.Range[0], 0) &&
		!math.IsInf(c.Range[0], 0))
}

package rules

import (
	"context"
	"maps"
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// statisticsTimeout bounds how long planning waits for the statistics of one table.
const statisticsTimeout = 10 * time.Second

// Statistics returns those by which the job was optimized.
func (w *Rewriter) Statistics() map[string]contract.Statistics {
	all := map[string]contract.Statistics{}
	for key, s := range w.statistics {
		if s != nil {
			all[key] = *s
		}
	}
	return all
}

// statisticsOf returns those of a table, or nil.
func (w *Rewriter) statisticsOf(t *logical.ScanOp) *contract.Statistics {
	path, settings := t.Relation.Path, &w.binder.Planner().Settings
	key := strings.Join(path, ".")
	if t.Hints != "" { // their options may name other data, and may be secrets
		key += "#" + t.Hints
	}
	s, asked := w.statistics[key]
	if asked {
		return s
	}
	given, ok := settings.Statistics[key]
	if !ok && t.Hints == "" {
		given, ok = settings.Statistics[path[len(path)-1]]
	}
	reporter, reports := t.Relation.Connector.(contract.StatisticsReporter)
	if !ok && reports && settings.Batch && !settings.NoSourceStatistics {
		ctx, cancel := context.WithTimeout(context.Background(), statisticsTimeout)
		defer cancel()
		var err error
		given, err = reporter.Statistics(ctx)
		ok = err == nil
	}
	if ok {
		given.Columns = maps.Clone(given.Columns)
		maps.DeleteFunc(given.Columns, func(name string, c contract.ColumnStatistics) bool { return !w.binder.Names(name) || !plausible(c) })
		s = &given
	}
	w.statistics[key] = s
	return s
}

func plausible(c contract.ColumnStatistics) bool {
	return c.Distinct >= 0 && c.Nulls >= 0 && (c.Range == nil || c.Range[0] <= c.Range[1] && !math.IsInf(c.Range[1]-c.Range[0], 0) &&
		!math.IsInf(c.Range[0], 0))
}

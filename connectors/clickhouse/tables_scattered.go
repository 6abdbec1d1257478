package clickhouse

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/clickhouse/internal/rowbinary"
	"github.com/weirstream/weir/connectors/internal/journal"
)

// This file writes to a table whose partitions or TTL depend on columns outside of its key. A row replaces another only within its
// partition, and only until it expires. A delete may lack the old values, so each old row gets a marker that is copied from the row.
//
// A marker is a copy of an old row with a higher version, which is flagged as deleted. It has the same partition and expiry as that row.

// scatters reports whether the rows of one key may be in different partitions, or expire at different times.
func (t *table) scatters() bool {
	return strings.Contains(t.engine, " TTL ") || slices.ContainsFunc(t.columns, func(c column) bool { return c.Parts == 1 && c.Sorts == 0 })
}

// writeScattered inserts the last row of each key, and then marks the older rows of all the step's keys as deleted. The markers have the
// step's version and the rows the next one, so a repeated step changes nothing.
func (s *store) writeScattered(ctx context.Context, t *table, in *insert, step *journal.Step) (err error) {
	data, values, seen := slices.Clone(in.header), make([]any, len(step.Fields)), map[string]bool{}
	var keys []byte
	for _, row := range slices.Backward(step.Rows) {
		for i, v := range row.Values {
			values[i] = rowbinary.OfSQL(&step.Fields[i].Type, v)
		}
		var key []byte
		for _, at := range step.Key {
			if key, err = in.types[at].Append(key, values[at]); err != nil {
				return journal.Refusef("column %s: %w", step.Fields[at].Name, err)
			}
		}
		if seen[string(key)] {
			continue
		}
		seen[string(key)], keys = true, append(keys, key...)
		if row.Deletes {
			continue
		}
		if data, err = in.appendRow(data, values, false, step.Version+1); err != nil {
			return refusedValue(err)
		}
	}
	if len(data) > len(in.header) {
		if err := s.insert(ctx, in.block(fmt.Sprintf("weir/%x", step.Version), data)); err != nil {
			return err
		}
	}
	return s.mark(ctx, t.markStatement(step.KeyNames(), keys, step.Version))
}

// markStatement returns an INSERT of a marker with a version for each older row of some keys, which are given as RowBinary.
func (t *table) markStatement(key []string, keys []byte, version uint64) string {
	var structure []string
	for _, name := range key {
		structure = append(structure, identifier(name)+" "+t.columns[t.index(name)].Type)
	}
	return fmt.Sprintf("INSERT INTO %s SELECT * REPLACE (%d AS %s, 1 AS %s) FROM (SELECT * FROM %[1]s WHERE %[3]s < %[2]d AND %[4]s = 0 "+
		"AND (%[5]s) IN (SELECT * FROM format(RowBinary, %s, unhex('%x'))) ORDER BY %[3]s)", quoted(t.name), version,
		identifier(t.version), identifier(t.deleted), identifiers(key), literal(strings.Join(structure, ", ")), keys)
}

// mark runs a markStatement.
func (c *client) mark(ctx context.Context, text string) error {
	return c.exec(ctx, request{text: text, long: true, settings: url.Values{
		"max_query_size": {fmt.Sprint(2 * len(text))}, "insert_deduplicate": {"0"}, anyPartitions: {"0"},
	}})
}

package clickhouse

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/clickhouse/internal/rowbinary"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// release is the year and the number of a version of ClickHouse, as in 2302 for 23.2.
type release int

// The first releases with deduplication tokens, with deletes in ReplacingMergeTree, with max_table_size_to_drop as a setting of a
// statement, and with JSON columns that take strings.
const withTokens, withDeletes, withDropSize, withJSON release = 2202, 2302, 2312, 2410

func (r release) String() string { return fmt.Sprintf("%d.%d", r/100, r%100) }

// serverInfo is what a writer must know about a server.
type serverInfo struct {
	release release
	zone    *time.Location
}

func (c *client) info(ctx context.Context) (info serverInfo, err error) {
	text, err := c.value(ctx, request{text: "SELECT concat(timezone(), ' ', version()) AS _weir_value"})
	if err != nil {
		return info, err
	}
	var zone string
	var year, number release
	if _, err = fmt.Sscanf(text, "%s %d.%d", &zone, &year, &number); err == nil {
		info.release = 100*year + number
		info.zone, err = time.LoadLocation(zone)
	}
	if err != nil {
		return info, connectors.Permanent(fmt.Errorf("%s has the time zone and version %q: %w", c.address, text, err))
	}
	return info, nil
}

// table is a table as the server describes it.
type table struct {
	name    replica.Name
	engine  string // with its arguments and settings
	orderBy string
	columns []column
	// version and deleted are the columns that a ReplacingMergeTree names; they may be empty.
	version, deleted string
}

type column struct {
	Name, Type string
	Sorts      int // 1 if it is in the sorting key
	Parts      int // 1 if it is in the partition key
}

func quoted(name replica.Name) string {
	return identifier(name.Database) + "." + identifier(name.Table)
}

// describe returns nil if there is no such table.
func (c *client) describe(ctx context.Context, name replica.Name) (t *table, err error) {
	t = &table{name: name}
	where := " WHERE database = " + literal(name.Database) + " AND "
	text := "SELECT name, type, is_in_sorting_key AS sorts, is_in_partition_key AS parts FROM system.columns" + where + "table = " +
		literal(name.Table)
	if t.columns, err = query[column](ctx, c, request{text: text}); err != nil || len(t.columns) == 0 {
		return nil, err
	}
	text = "SELECT engine_full, sorting_key FROM system.tables" + where + "name = " + literal(name.Table)
	found, err := query[struct {
		Engine  string `json:"engine_full"`
		OrderBy string `json:"sorting_key"`
	}](ctx, c, request{text: text})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	t.engine, t.orderBy = found[0].Engine, found[0].OrderBy
	if engine, arguments := rowbinary.Split(t.engine); strings.HasSuffix(engine, "ReplacingMergeTree") {
		arguments = slices.DeleteFunc(arguments, func(a string) bool { return a[0] == '\'' }) // the path and the name of a replica
		arguments = append(arguments, "", "")
		t.version, t.deleted = rowbinary.Unquote(arguments[0]), rowbinary.Unquote(arguments[1])
	}
	return t, nil
}

var engineName = regexp.MustCompile(`^\w*`)

func (t *table) kind() string { return engineName.FindString(t.engine) }

func (t *table) index(name string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.Name == name })
}

// sortingKey returns the sorted names of the columns that the sorting key uses.
func (t *table) sortingKey() (names []string) {
	for _, c := range t.columns {
		if c.Sorts == 1 {
			names = append(names, c.Name)
		}
	}
	slices.Sort(names)
	return names
}

// checkKey checks that rows with equal keys, and only those, replace each other.
func (t *table) checkKey(key []string) error {
	if !strings.HasSuffix(t.kind(), "ReplacingMergeTree") {
		return fmt.Errorf("its engine is %s, which keeps all rows of a key; use ReplacingMergeTree, or write without a key", t.kind())
	}
	_, terms := rowbinary.Split("(" + t.orderBy + ")")
	if len(terms) == 1 && strings.HasPrefix(terms[0], "(") { // the server keeps the parentheses of a single column
		_, terms = rowbinary.Split(terms[0])
	}
	onlyInExpression := func(name string) bool { // such as toDate(at), which is equal for different keys
		return !slices.ContainsFunc(terms, func(term string) bool { return rowbinary.Unquote(strings.TrimSuffix(term, " DESC")) == name })
	}
	if !slices.Equal(t.sortingKey(), slices.Sorted(slices.Values(key))) || slices.ContainsFunc(key, onlyInExpression) {
		return fmt.Errorf("it replaces rows by its ORDER BY (%s), and the key is %q; make them the same", t.orderBy, key)
	}
	return nil
}

var windowSetting = regexp.MustCompile(`\bnon_replicated_deduplication_window = (\d+)`)

// checkTokens checks that a table ignores an INSERT whose token it has seen.
func (c *client) checkTokens(ctx context.Context, t *table, info serverInfo) (err error) {
	var window string
	switch kind, m := t.kind(), windowSetting.FindStringSubmatch(t.engine); {
	case info.release < withTokens:
		return connectors.Permanent(fmt.Errorf("exactly-once delivery needs ClickHouse %v, and the server has %v", withTokens, info.release))
	case !strings.HasSuffix(kind, "MergeTree"):
		return connectors.Permanent(fmt.Errorf("exactly-once delivery needs an engine of the MergeTree family, and the table has %s", kind))
	case strings.HasPrefix(kind, "Replicated"), strings.HasPrefix(kind, "Shared"):
		if strings.Contains(t.engine, " replicated_deduplication_window = 0") {
			return connectors.Permanent(errors.New("exactly-once delivery needs a replicated_deduplication_window above 0"))
		}
		return nil
	case m != nil:
		window = m[1]
	default:
		window, err = c.value(ctx, request{
			text: "SELECT value AS _weir_value FROM system.merge_tree_settings WHERE name = 'non_replicated_deduplication_window'",
		})
	}
	if window == "0" {
		return connectors.Permanent(fmt.Errorf("exactly-once delivery needs deduplication; run: ALTER TABLE %s MODIFY SETTING "+
			"non_replicated_deduplication_window = 1000", quoted(t.name)))
	}
	return err
}

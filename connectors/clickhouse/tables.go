package clickhouse

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/clickhouse/internal/rowbinary"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// The columns that a pipeline adds to its tables. rowColumn is the key of a table that has none: the version that has inserted the row.
const versionColumn, deletedColumn, rowColumn = "_weir_version", "_weir_deleted", "_weir_row"

// Tables returns a server as the target of a pipeline. It is for package pipeline.
func Tables(s Server) (journal.Server, error) {
	c, err := s.client(connectors.WriterContext{})
	if err != nil {
		return nil, err
	}
	return tablesServer{Server: s, home: c.Database}, nil
}

// tablesServer is a journal.Server.
type tablesServer struct {
	Server
	home string // the database of names without one
}

func (s tablesServer) Place(name replica.Name) replica.Name {
	name.Database = cmp.Or(name.Database[strings.LastIndex(name.Database, ".")+1:], s.home)
	return name
}

func (s tablesServer) Beside(name replica.Name, id uint64) replica.Name {
	return replica.Name{Database: name.Database, Table: fmt.Sprintf("_weir_%x", id)}
}

func (s tablesServer) Open(ctx connectors.WriterContext) (journal.Store, error) {
	c, err := s.client(ctx)
	if err != nil {
		return nil, err
	}
	entries := quoted(replica.Name{Database: s.home, Table: journal.Table})
	return &store{client: c, entries: entries, checked: map[replica.Name][]string{}}, nil
}

// store is a journal.Store. A step can be repeated because its rows have the same versions each time.
type store struct {
	*client
	server  serverInfo // zero before the first Do
	entries string
	ready   bool                      // that table exists
	checked map[replica.Name][]string // the hashes of the parts that checkVersions has read
}

func (s *store) Close() error        { return nil }
func (s *store) Transactional() bool { return false }

func (s *store) Do(ctx context.Context, _ string, work func(ctx context.Context) error) error {
	return s.retry(ctx, func() (err error) {
		if s.server.zone == nil {
			if s.server, err = s.info(ctx); err != nil {
				return err
			}
		}
		if s.server.release < withDeletes {
			return connectors.Permanent(fmt.Errorf("a pipeline needs ClickHouse %v, and the server has %v", withDeletes, s.server.release))
		}
		return work(ctx)
	})
}

// run runs statements, and waits for their mutations.
func (s *store) run(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		settings := url.Values{"mutations_sync": {"2"}, "alter_sync": {"2"}}
		if err := s.exec(ctx, request{text: text, settings: settings, long: true}); err != nil {
			return err
		}
	}
	return nil
}

// discard runs a statement that drops a table of the sink's own, or one that a copy has replaced, however large that is.
func (s *store) discard(ctx context.Context, text string) error {
	settings := url.Values{anyPartitions: {"0"}} // CREATE OR REPLACE also inserts
	if s.server.release >= withDropSize {
		settings.Set("max_table_size_to_drop", "0")
	}
	return s.exec(ctx, request{text: text, settings: settings, long: true})
}

// prepare creates the table of entries. The rows of each commit have a partition, so they can be dropped at once.
func (s *store) prepare(ctx context.Context) error {
	if s.ready {
		return nil
	}
	err := s.createDatabase(ctx, s.Database)
	if err == nil {
		err = s.run(ctx, fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (id String, value String) ENGINE = ReplacingMergeTree "+
			"PARTITION BY if(startsWith(id, %s), substring(id, 1, %d), '') ORDER BY id SETTINGS old_parts_lifetime = 10", s.entries,
			literal(journal.StagedPrefix), journal.CommitPrefixLength))
	}
	s.ready = err == nil
	return err
}

func (s *store) Load(ctx context.Context, key string) (value []byte, err error) {
	if err := s.prepare(ctx); err != nil {
		return nil, err
	}
	err = s.send(ctx, request{
		text:     "SELECT value FROM " + s.entries + " FINAL WHERE id = " + literal(key) + " FORMAT RowBinary",
		settings: url.Values{"wait_end_of_query": {"1"}, "select_sequential_consistency": {"1"}},
	}, func(body io.Reader) error {
		encoded, err := io.ReadAll(body)
		if err != nil || len(encoded) == 0 {
			return err
		}
		text, _, err := replica.ReadText(encoded)
		value = []byte(text)
		return err
	})
	return value, err
}

func (s *store) Save(ctx context.Context, key string, value []byte) error {
	if err := s.prepare(ctx); err != nil {
		return err
	}
	return s.insert(ctx, block{
		Statement: "INSERT INTO " + s.entries + " (id, value) FORMAT RowBinary", Settings: url.Values{"async_insert": {"0"}},
		data: rowbinary.AppendString(rowbinary.AppendString(nil, key), string(value)),
	})
}

func (s *store) Discard(ctx context.Context, from, to string) error {
	partitions, err := query[onlyValue](ctx, s.client, request{
		text: fmt.Sprintf("SELECT DISTINCT _partition_id AS _weir_value FROM %s WHERE id >= %s AND id < %s", s.entries,
			literal(from), literal(to)),
	})
	for i := 0; err == nil && i < len(partitions); i++ {
		err = s.run(ctx, "ALTER TABLE "+s.entries+" DROP PARTITION ID "+literal(partitions[i].V))
	}
	return err
}

// describe fails for a table that the catalog hides from the user, and that must not be taken for absent.
func (s *store) describe(ctx context.Context, name replica.Name) (*table, error) {
	t, err := s.client.describe(ctx, name)
	if err != nil || t != nil {
		return t, err
	}
	return nil, s.send(ctx, request{text: "EXISTS TABLE " + quoted(name)}, func(io.Reader) error { return nil })
}

func (s *store) Describe(ctx context.Context, name replica.Name) (*journal.Stored, error) {
	t, err := s.describe(ctx, name)
	if err != nil || t == nil {
		return nil, err
	}
	stored := &journal.Stored{Key: slices.DeleteFunc(t.sortingKey(), func(name string) bool { return name == rowColumn })}
	for _, c := range t.columns {
		stored.Columns = append(stored.Columns, c.Name)
	}
	stored.Check = func(ctx context.Context, create *journal.Step) error {
		if create == nil {
			return nil
		}
		return s.checkVersions(ctx, t, create.Version)
	}
	return stored, nil
}

// maxCheckedParts bounds the parts that a store remembers of a table, most of which are merged by then.
const maxCheckedParts = 500

// checkVersions refuses a table with rows that the versions below end cannot replace. Parts never change, so it reads only the new ones.
func (s *store) checkVersions(ctx context.Context, t *table, end uint64) error {
	if !slices.ContainsFunc(t.columns, func(c column) bool { return c.Name == t.version && strings.HasSuffix(c.Type, "Int64") }) {
		return nil // the first write refuses it
	}
	checked := s.checked[t.name]
	if len(checked) == 0 || len(checked) > maxCheckedParts {
		checked = []string{"0"} // the list cannot be empty
	}
	// The UUID tells the parts from those of a table that has had the name before.
	text := fmt.Sprintf("WITH (SELECT toString(uuid) FROM system.tables WHERE database = %s AND name = %s) AS _weir_table, "+
		"cityHash64(_weir_table, _part) AS _weir_hash SELECT toString(_weir_hash) AS _weir_part, "+
		"toString(greatest(0, max(%s))) AS _weir_highest FROM %s WHERE _weir_hash NOT IN (%s) GROUP BY _weir_part",
		literal(t.name.Database), literal(t.name.Table), identifier(t.version), quoted(t.name), strings.Join(checked, ","))
	parts, err := query[struct {
		Part    string `json:"_weir_part"`
		Highest uint64 `json:"_weir_highest,string"`
	}](ctx, s.client, request{text: text, long: true})
	if connectors.IsPermanent(err) {
		return asRefusal(err)
	}
	for _, p := range parts {
		if p.Highest >= end {
			return journal.Refusef("another writer has given a row the version %d, which the sink cannot replace; stop that writer, and a "+
				"reload replaces its rows", p.Highest)
		}
		checked = append(checked, p.Part)
	}
	s.checked[t.name] = checked
	return err
}

// current is the end of a query of the rows that a table has now.
func (t *table) current() string {
	if t.deleted == "" {
		return " FROM " + quoted(t.name) + " WHERE 1"
	}
	return " FROM " + quoted(t.name) + " FINAL WHERE " + identifier(t.deleted) + " = 0"
}

// existing describes a table that must exist.
func (s *store) existing(ctx context.Context, name replica.Name) (*table, error) {
	t, err := s.describe(ctx, name)
	if err == nil && t == nil {
		err = journal.Refusef("it does not exist")
	}
	return t, err
}

func (s *store) HasRows(ctx context.Context, name replica.Name) (bool, error) {
	t, err := s.existing(ctx, name)
	if err != nil {
		return false, err
	}
	one, err := s.value(ctx, request{text: "SELECT '1' AS _weir_value" + t.current() + " LIMIT 1", long: true})
	return one != "", err
}

func (s *store) Apply(ctx context.Context, step *journal.Step) (err error) {
	if step.Action == journal.Write {
		err = s.write(ctx, step)
	} else {
		err = s.define(ctx, step)
	}
	if errors.As(err, new(*serverError)) && connectors.IsPermanent(err) {
		return asRefusal(err)
	}
	return err
}

func (*store) Obstacle(err error) journal.Obstacle {
	const readOnlyTable, tooManyParts, lockTimeout, accessDenied = 242, 252, 473, 497
	if e, ok := errors.AsType[*serverError](err); ok {
		switch e.code {
		case readOnlyTable, tooManyParts, lockTimeout:
			return journal.Locked
		case accessDenied:
			return journal.Forbidden
		}
	}
	return journal.NoObstacle
}

// asRefusal makes a permanent error one of a single table, unless it is the server's and may concern all tables.
func asRefusal(err error) error {
	if e, ok := errors.AsType[*serverError](err); ok && !slices.Contains(tableCodes, e.code) {
		return err
	}
	return journal.Refusef("%w", err)
}

func (s *store) write(ctx context.Context, step *journal.Step) error {
	t, err := s.existing(ctx, step.Table)
	if err != nil {
		return err
	}
	names, key, keyless := step.Names(nil), step.KeyNames(), len(step.Key) == 0
	if keyless {
		names, key = append(names, rowColumn), []string{rowColumn}
	}
	in, err := newInsert(t, s.server, names, key)
	if err = cmp.Or(t.checkKey(key), err); err != nil {
		return journal.Refusef("%w", err)
	} else if in.version == nil || in.deleted == nil {
		return journal.Refusef("its engine must be ReplacingMergeTree(version, is_deleted), with two columns that the source lacks")
	}
	declared := map[string]string{}
	for _, c := range t.columns {
		declared[c.Name] = c.Type
	}
	if err := step.CheckRounding(declared); err != nil {
		return err
	}
	if !step.Copy { // nobody else knows a copy
		if err := s.checkVersions(ctx, t, step.End); err != nil {
			return err
		}
	}
	if !keyless && t.scatters() {
		return s.writeScattered(ctx, t, in, step)
	}
	data, values := slices.Clone(in.header), make([]any, len(names))
	var deleted []journal.Row // of a table without a key
	for n, row := range step.Rows {
		if keyless && row.Deletes {
			deleted = append(deleted, row)
			continue
		}
		version := step.Version + uint64(n)
		values[len(values)-1] = version // the next lines overwrite it if the table has a key
		for i, v := range row.Values {
			values[i] = rowbinary.OfSQL(&step.Fields[i].Type, v)
		}
		if data, err = in.appendRow(data, values, row.Deletes, version); err != nil {
			return refusedValue(err)
		}
	}
	if len(deleted) < len(step.Rows) {
		err = s.insert(ctx, in.block(fmt.Sprintf("weir/%x", step.Version), data))
	}
	if err != nil || len(deleted) == 0 {
		return err
	}
	return s.deleteEqual(ctx, t, in, step, deleted)
}

func refusedValue(err error) error {
	return journal.Refusef("%w; a projection can replace the value, or cast the column to STRING", err)
}

// deleteEqual deletes one equal row for each of rows, with one INSERT. Its version shows whether that has happened before.
func (s *store) deleteEqual(ctx context.Context, t *table, in *insert, step *journal.Step, rows []journal.Row) error {
	version := step.Version + uint64(len(step.Rows))
	done, err := s.value(ctx, request{
		text: fmt.Sprintf("SELECT '1' AS _weir_value FROM %s WHERE %s = %d LIMIT 1", quoted(t.name), identifier(t.version), version), long: true,
	})
	if err != nil || done != "" {
		return err
	}
	wanted, compared, whole := map[string]int{}, step.Compared(), map[string][]types.Value{}
	var hashes []string
	for _, row := range rows {
		var encoded []byte
		for _, at := range compared {
			if encoded, err = in.types[at].Append(encoded, rowbinary.OfSQL(&step.Fields[at].Type, row.Values[at])); err != nil {
				return journal.Refusef("column %s: %w", step.Fields[at].Name, err)
			}
		}
		hash := fmt.Sprintf("%X", sha256.Sum256(encoded))
		wanted[hash], whole[hash] = wanted[hash]+1, row.Values
		hashes = append(hashes, literal(hash))
	}
	from := t.current()
	if step.DeletesFirst() { // a row's identity is the version of its insert
		from += fmt.Sprintf(" AND %s < %d", rowColumn, step.Version)
	}
	text := fmt.Sprintf("SELECT hex(SHA256(formatRowNoNewline('RowBinary', %s))) AS _weir_hash, toString(%s) AS _weir_id%s "+
		"AND _weir_hash IN (%s) LIMIT %d BY _weir_hash",
		identifiers(step.Names(compared)), rowColumn, from, strings.Join(hashes, ","), len(rows))
	found, err := query[struct {
		Hash string `json:"_weir_hash"`
		Row  string `json:"_weir_id"`
	}](ctx, s.client, request{text: text, long: true, settings: url.Values{"max_query_size": {fmt.Sprint(2 * len(text))}}})
	if err != nil {
		return err
	}
	data, values, n := slices.Clone(in.header), make([]any, len(in.types)), 0
	for _, f := range found {
		if wanted[f.Hash] == 0 {
			continue
		}
		wanted[f.Hash]--
		for i, v := range whole[f.Hash] { // the marker must have the partition and the TTL of its row
			values[i] = rowbinary.OfSQL(&step.Fields[i].Type, v)
		}
		values[len(values)-1], n = f.Row, n+1
		if data, err = in.appendRow(data, values, true, version); err != nil {
			return err
		}
	}
	if n < len(rows) {
		err = step.Missing()
	}
	if err != nil || n == 0 {
		return err
	}
	return s.insert(ctx, in.block(fmt.Sprintf("weir/%x", version), data))
}

// Keeps leaves out arrays, because NULL becomes an empty one.
func (s *store) Keeps(t types.Type) bool { return t.Kind != types.Array }

var floatTexts = map[string]string{`"nan"`: "NaN", `"-nan"`: "NaN", `"inf"`: "Infinity", `"-inf"`: "-Infinity"}

func (s *store) Read(ctx context.Context, name replica.Name, columns []types.Field, each func([]types.Value) error) error {
	t, err := s.existing(ctx, name)
	if err != nil {
		return err
	}
	var list []string
	for _, c := range columns {
		switch text := identifier(c.Name); {
		case c.Type.IsBytes():
			list = append(list, "base64Encode("+text+")")
		case c.Type.Kind == types.TimestampLtz:
			list = append(list, "toString("+text+", 'UTC')")
		default:
			list = append(list, "toString("+text+")")
		}
	}
	text := "SELECT " + strings.Join(list, ", ") + t.current() + " FORMAT JSONCompactEachRow"
	return s.send(ctx, request{text: text, long: true}, func(body io.Reader) error {
		values := make([]types.Value, len(columns))
		for d := json.NewDecoder(body); ; {
			var row []json.RawMessage
			if err := d.Decode(&row); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil || len(row) != len(columns) {
				return errors.Join(fmt.Errorf("clickhouse: the rows of %s end early: %.300s", name, row), err)
			}
			for i, c := range columns {
				if special := floatTexts[string(row[i])]; special != "" && c.Type.IsFloating() {
					row[i] = []byte(special)
				}
				if values[i], err = journal.ParseJSON(c.Type, row[i]); err != nil {
					return fmt.Errorf("column %s of %s: %w", c.Name, name, err)
				}
			}
			if err := each(values); err != nil {
				return err
			}
		}
	})
}

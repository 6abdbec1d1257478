package database

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// binlogTableState is the definition of a table at the position. DDL in the log keeps it up to date.
type binlogTableState struct {
	Layout layout `json:"layout,omitempty"`
	// Charset is the default for new columns.
	Charset string `json:"charset,omitempty"`
	// Hidden counts the columns that only the log has, for some kinds of index. If nil, it is learned from the next row.
	Hidden *int `json:"hidden,omitempty"`
	// Partial says that Layout lacks columns, or may lack them, because the user may not read the whole table. Hidden includes those.
	Partial bool `json:"partial,omitempty"`
	// Older has earlier layouts from state in the single-table format, whose Layout may be newer than the position.
	Older []layout `json:"older,omitempty"`
	// Described is set if Layout was taken from the catalog, and so includes all DDL up to that place. Assumed says
	// that rows from before that place were decoded with it.
	Described binlogPlace `json:"described,omitzero"`
	Assumed   bool        `json:"assumed,omitempty"`
	// Surveyed is for a Capture that has started at an earlier place of the log: the definitions include all DDL up to here.
	Surveyed binlogPlace `json:"surveyed,omitzero"`
	// Shadow marks the working table of an online schema change. Its DDL is tracked, and its rows are ignored.
	Shadow bool `json:"shadow,omitempty"`
	// UniqueKey is for Capture: a unique index stands in for the primary key.
	UniqueKey bool `json:"uniqueKey,omitempty"`
	// Doubt is for Capture: why the table that a working table replaces must then be read again.
	Doubt string `json:"doubt,omitempty"`
	// These are for a log. Declared is set if Definition does not describe Layout. Met says that the log has shown the table to exist.
	Declared *declaration `json:"declared,omitempty"`
	Met      bool         `json:"met,omitempty"`
}

// mysqlTable is a table as the catalog describes it now.
type mysqlTable struct {
	rowOrigin
	all     layout
	charset string
	key     []string
	unique  bool // see binlogTableState.UniqueKey
	hidden  int
	partial bool // see binlogTableState.Partial
	problem error
	details []ColumnSchema // without IDs
	comment string

	columns layout // those of the follower
	order   []int  // see keyOrder
}

func (t *mysqlTable) captured() capturedTable {
	state := binlogTableState{Layout: t.all, Charset: t.charset, UniqueKey: t.unique, Partial: t.partial}
	return capturedTable{tableName: t.tableName, Member: t.of.member, binlogTableState: state}
}

// knownHidden is binlogTableState.Hidden as of the catalog.
func (t *mysqlTable) knownHidden() *int {
	if t.partial {
		return nil
	}
	return &t.hidden
}

// selectRows is each for the follower's columns of a table. where is the rest of the query after that keyword.
func (f *binlogFollower) selectRows(ctx context.Context, t *mysqlTable, where string, args []any, row func([]*string) bool) error {
	list := make([]string, len(t.columns))
	var spatial []int
	for i := range t.columns {
		list[i] = t.columns[i].selected()
		if t.columns[i].isSpatial() {
			spatial = append(spatial, i)
		}
	}
	var failure error
	err := f.each(ctx, "SELECT "+strings.Join(list, ", ")+" FROM "+t.quoted("`")+" WHERE "+where, args, func(values []*string) bool {
		for i, v := range values {
			if v != nil && t.encodings[i].Hex {
				*v = `\x` + hex.EncodeToString([]byte(*v))
			}
		}
		for _, i := range spatial {
			if values[i] == nil {
				continue
			}
			*values[i], failure = spatialText(*values[i])
			if failure != nil {
				failure = fmt.Errorf("column %s of %s: %w", t.columns[i].Name, t.tableName, failure)
				return false
			}
		}
		if len(t.key) == 0 && f.capture != nil {
			t.columns.unsignZeros(values)
		}
		return row(values)
	})
	return cmp.Or(failure, err)
}

// oldFraction matches a type with fractional seconds in MariaDB's old format, whose length the log does not give.
var oldFraction = regexp.MustCompile(`\([1-6]\) /\* mariadb-5\.3`)

// describe reads a table's definition from the catalog. It returns nil if there is no such table. A table that the user may not read
// has a problem, and no columns.
func (f *binlogFollower) describe(ctx context.Context, name tableName) (*mysqlTable, error) {
	const noDatabase, noTable = 1049, 1146
	t := &mysqlTable{rowOrigin: rowOrigin{tableName: name, of: f.selection}}
	err := f.tryReading(ctx, name) // DDL is logged a moment before the catalog shows it. This waits for its lock.
	switch {
	case isMySQLError(err, noDatabase), isMySQLError(err, noTable):
		return nil, nil
	case isMySQLError(err, errTableDenied), isMySQLError(err, errColumnDenied), isMySQLError(err, errDatabaseDenied):
		t.problem = fmt.Errorf("the user may not read it: GRANT SELECT ON %s TO %s, or leave the table out", name.quoted("`"),
			enclose("`", f.config.User))
		return t, nil
	case err != nil:
		return nil, err
	}
	// This needs a privilege on the whole table, with which the catalog lists all columns.
	if _, err = f.query(ctx, "SHOW CREATE TABLE "+name.quoted("`")); isMySQLError(err, errTableDenied) {
		t.partial, err = true, nil
	} else if isMySQLError(err, noDatabase) || isMySQLError(err, noTable) {
		return nil, nil
	}
	ask := func(columns, view, order string, add func(row []*string)) {
		if err == nil {
			text := "SELECT " + columns + " FROM information_schema." + view + " WHERE table_schema = ? AND table_name = ?" + order
			err = f.each(ctx, text, []any{name.Schema, name.Name}, func(row []*string) bool { add(row); return true })
		}
	}
	var kind, engine string
	const properties = "table_type, SUBSTRING_INDEX(IFNULL(table_collation, ''), '_', 1), table_comment, IFNULL(engine, '')"
	ask(properties, "tables", "", func(row []*string) {
		kind, t.charset, t.comment, engine = *row[0], *row[1], *row[2], *row[3]
		if kind == "SYSTEM VERSIONED" {
			t.problem = errors.New("it is WITH SYSTEM VERSIONING, and the log mixes its history with its rows: drop the versioning, or read " +
				"it with jdbc")
		}
	})
	ask("column_name, data_type, column_type, IFNULL(character_set_name, ''), column_key, is_nullable, "+
		"IFNULL(NULLIF(column_default, 'NULL'), ''), column_comment, ordinal_position, privileges",
		"columns", " ORDER BY ordinal_position", t.addColumn)
	indexes := map[string][]string{}
	ask("index_name, column_name, index_type = 'HASH' AND non_unique = 0 AND seq_in_index = 1", "statistics", " ORDER BY seq_in_index",
		func(row []*string) {
			if row[1] == nil || *row[0] != "PRIMARY" && *row[2] == "1" && f.flavor == protocol.MariaDBFlavor {
				t.hidden++ // an expression, or a long unique key
			} else {
				indexes[*row[0]] = append(indexes[*row[0]], *row[1])
			}
		})
	t.chooseKey(indexes, engine)
	if t.partial && !t.seesKey(indexes) {
		t.key, t.problem = nil, errors.New("the user may not read all columns of its key, or the server does not show the key: GRANT SELECT on "+
			"those columns and, if the user has that, REFERENCES on the table")
	}
	if slices.ContainsFunc(t.all, func(c mysqlColumn) bool { return c.isSpatial() && slices.Contains(t.key, c.Name) }) {
		t.problem = errors.New("its key has a spatial column, which cannot be read in order: give it another primary key")
	}
	if err != nil || t.all == nil || kind == "SEQUENCE" || kind == "VIEW" && f.byPattern() {
		return nil, err
	}
	return t, nil
}

// seesKey reports whether the key is a whole index, of columns that the user may read. The catalog marks the readable part of any key.
func (t *mysqlTable) seesKey(indexes map[string][]string) bool {
	key := slices.Sorted(slices.Values(t.key))
	whole := slices.ContainsFunc(slices.Collect(maps.Values(indexes)), func(index []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(index)), key)
	})
	return key == nil || whole && !slices.ContainsFunc(key, func(name string) bool { return !t.all.has(name) })
}

// isSequence reports whether a table map is that of a sequence of MariaDB, which the log has as a table of one row.
func (f *binlogFollower) isSequence(ctx context.Context, m *replication.TableMapEvent) (bool, error) {
	const columns = 8
	if f.flavor != protocol.MariaDBFlavor || m.ColumnCount != columns {
		return false, nil
	}
	id := fmt.Sprint(nameOf(m), " ", m.TableID)
	if _, known := f.sequences[id]; !known {
		const query = "SELECT 1 FROM information_schema.tables WHERE table_schema = ? AND table_name = ? AND table_type <> 'SEQUENCE'"
		tables, err := f.query(ctx, query, string(m.Schema), string(m.Table))
		if err != nil {
			return false, err
		}
		// One that is gone, or hidden from the user, is known by its columns.
		const big, tiny = protocol.MYSQL_TYPE_LONGLONG, protocol.MYSQL_TYPE_TINY
		f.sequences[id] = len(tables) == 0 && slices.Equal(m.ColumnType, []byte{big, big, big, big, big, big, tiny, big})
	}
	return f.sequences[id], nil
}

// chooseKey orders the key as its index does. Without a primary key, the catalog has marked the columns of a unique index that stands in
// for one. Changes reads those in the table's order, which the positions of its snapshots depend on.
func (t *mysqlTable) chooseKey(indexes map[string][]string, engine string) {
	switch {
	case indexes["PRIMARY"] != nil:
		t.key = indexes["PRIMARY"]
	case t.of.capture == nil:
	case t.key != nil:
		t.unique = true
		marked := slices.Sorted(slices.Values(t.key))
		for _, name := range slices.Sorted(maps.Keys(indexes)) {
			if slices.Equal(slices.Sorted(slices.Values(indexes[name])), marked) {
				t.key = indexes[name]
				break
			}
		}
	case engine != "InnoDB":
		t.problem = fmt.Errorf("it has no primary key, and its engine %s has no snapshots that match the log: add a primary key, "+
			"convert it with ALTER TABLE … ENGINE = InnoDB, or leave the table out", engine)
	}
}

func (t *mysqlTable) addColumn(row []*string) {
	name, definition := *row[0], *row[2]
	if !maySelect(row[9]) {
		t.partial = true
		return
	}
	c := mysqlColumn{Name: name, Place: int(toNumber(row[8])) - 1}
	(&tokens{rest: tokenize(definition)}).columnType(&c)
	c.Type, c.Charset, c.NotNull = *row[1], *row[3], *row[5] == "NO"
	t.details = append(t.details, ColumnSchema{Name: name, Type: definition, NotNull: c.NotNull, Default: *row[6], Comment: *row[7]})
	if t.all = append(t.all, c); *row[4] == "PRI" {
		t.key = append(t.key, name)
	}
	if strings.HasSuffix(definition, "COMPRESSED*/") {
		t.problem = fmt.Errorf("column %s is COMPRESSED, and rows with such a column cannot be decoded: store it uncompressed", name)
	} else if oldFraction.MatchString(definition) {
		t.problem = fmt.Errorf("column %s has the temporal format of MariaDB 5.3, which cannot be decoded: "+
			"rebuild it with ALTER TABLE … FORCE", name)
	}
}

// inspect is describe for a table that must be fit for capture. Only a table of a pattern may be missing.
func (f *binlogFollower) inspect(ctx context.Context, name tableName) (*mysqlTable, error) {
	t, err := f.describe(ctx, name)
	if err == nil && t == nil && !f.byPattern() {
		err = f.errNoTable()
	}
	if err != nil || t == nil {
		return nil, err
	}
	if f.capture != nil {
		return t, f.checkWhole(t)
	}
	if t.columns, err = t.all.pick(f.columns); err != nil || t.problem != nil {
		return nil, fmt.Errorf("cannot capture table %s: %w", name, cmp.Or(t.problem, err))
	}
	if t.encodings = t.columns.encodings(); !f.byPattern() {
		if err := f.checkColumns(t.all.has); err != nil {
			return nil, err
		}
	}
	t.order, err = f.keyOrder(name, t.key, strings.EqualFold)
	return t, err
}

// inspectAll inspects the selected tables, and checks that the log has their changes.
func (f *binlogFollower) inspectAll(ctx context.Context) (tables []*mysqlTable, err error) {
	names := []tableName{f.single(f.selection)}
	if f.byPattern() {
		names, err = f.listNames(ctx)
	}
	if err == nil && f.capture != nil {
		err = errors.Join(f.capture.missing(names)...)
	}
	for i := 0; err == nil && i < len(names); i++ {
		var t *mysqlTable
		if t, err = f.inspect(ctx, names[i]); err == nil && t != nil {
			tables, err = append(tables, t), f.checkAccess(ctx, t)
		}
	}
	switch {
	case err != nil:
		return nil, err
	case tables == nil:
		return nil, f.errNoTable()
	}
	return tables, f.checkColumns(func(name string) bool {
		return slices.ContainsFunc(tables, func(t *mysqlTable) bool { return t.all.has(name) })
	})
}

// checkAccess fails if the server does not give the user what it takes to capture a table.
func (f *binlogFollower) checkAccess(ctx context.Context, t *mysqlTable) error {
	if err := f.checkLogged(ctx, t.tableName); err != nil {
		return err
	}
	if err := f.checkWholeValues(ctx, t); err != nil {
		return err
	}
	if err := f.checkCommitOrder(ctx, t); err != nil {
		return err
	}
	return f.checkLockable(ctx, t)
}

// checkWholeValues fails for Capture if MySQL logs only the changed parts of a table's JSON values. Each update would cause a new copy.
func (f *binlogFollower) checkWholeValues(ctx context.Context, t *mysqlTable) error {
	if f.capture == nil || f.snapshotOnly || !slices.ContainsFunc(t.all, func(c mysqlColumn) bool { return c.Type == "json" }) {
		return nil
	}
	rows, err := f.query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name = 'binlog_row_value_options' AND Value <> ''")
	if len(rows) > 0 {
		return fmt.Errorf("the table %s has a JSON column, and the server logs only the changed parts of such values: "+
			"run SET PERSIST binlog_row_value_options = ''", t.tableName)
	}
	return err
}

// checkLogged refuses a table whose database the server does not log, and warns about changes that it never logs.
func (f *binlogFollower) checkLogged(ctx context.Context, name tableName) error {
	status, err := f.logStatus(ctx)
	if err != nil && passing(err) {
		return err
	}
	const doDB, ignoreDB = 2, 3
	lists := func(column int) bool {
		return slices.ContainsFunc(strings.Split(*status[column], ","), func(db string) bool {
			return f.id(tableName{db, name.Name}) == f.id(name)
		})
	}
	// MariaDB shows its status only to users with the privilege BINLOG MONITOR.
	if err == nil && (*status[doDB] != "" && !lists(doDB) || *status[doDB] == "" && lists(ignoreDB)) {
		return fmt.Errorf("the server does not log the database %s: change its binlog-do-db or binlog-ignore-db", name.Schema)
	}
	if f.warned[f.id(name)] || f.capture != nil { // that has reportCascades
		return nil
	}
	cascades, err := f.query(ctx, "SELECT constraint_name FROM information_schema.referential_constraints WHERE constraint_schema = ? "+
		"AND table_name = ? AND "+cascadingRules, name.Schema, name.Name)
	if len(cascades) > 0 {
		f.ctx.Log.Warn("a foreign key cascades into a captured table, and InnoDB does not log the rows that it changes: "+
			"change or delete them with statements of their own", "table", name.String(), "constraint", *cascades[0][0])
	}
	f.warned[f.id(name)] = err == nil
	return err
}

// reconcile brings the tables of a restored position up to date with the configuration.
func (f *binlogFollower) reconcile(ctx context.Context) error {
	if f.capture != nil {
		return f.reselect(ctx)
	}
	if f.member != "" && !f.at.lists(f.selection) {
		return f.join(ctx)
	}
	if f.at.lists(f.selection) && f.byPattern() { // the log reports new tables
		return nil
	}
	tables, err := f.inspectAll(ctx)
	if err != nil || f.at.lists(f.selection) {
		return err
	}
	for _, id := range f.at.capturedIDs() {
		if !f.selects(f.at.Captured[id].tableName) {
			f.at.release(id)
		}
	}
	for _, t := range tables {
		switch id := f.id(t.tableName); {
		case f.at.Captured[id] != nil:
		case f.at.Layout != nil && (f.splitID == f.name() || f.splitID == t.String()): // the table of the single-table format
			captured := t.captured()
			if captured.Layout, captured.Older = f.at.Layout, f.at.Older; captured.Older != nil {
				captured.Hidden = new(f.at.Hidden)
			}
			f.at.capture(id, captured.withSizesOf(t.all))
			f.scheduleFirst(f.selection, id, t.order)
		default:
			if err := f.assume(ctx, t.tableName); err != nil {
				return err
			}
			f.at.schedule(snapshot{Table: id})
		}
	}
	return nil
}

// withSizesOf adds the widths of BIT columns, which the single-table format lacks.
func (t capturedTable) withSizesOf(now layout) capturedTable {
	t.Layout = slices.Clone(t.Layout)
	for i, c := range t.Layout {
		if k := now.index(c.Name); c.Type == "bit" && k >= 0 {
			t.Layout[i].Size = cmp.Or(c.Size, now[k].Size)
		}
	}
	return t
}

// assume captures a table whose definition at the position is unknown, and takes that of the catalog in its place.
func (f *binlogFollower) assume(ctx context.Context, name tableName) error {
	t, err := f.describe(ctx, name)
	if err != nil {
		return err
	} else if t == nil {
		t = &mysqlTable{rowOrigin: rowOrigin{tableName: name, of: f.selection}}
	} else if t.problem != nil && f.capture == nil && f.selects(name) {
		return fmt.Errorf("cannot capture table %s: %w", name, t.problem)
	}
	captured := t.captured()
	captured.Hidden, captured.Shadow = t.knownHidden(), !f.selects(name)
	if captured.Described, _, err = f.end(ctx); err == nil {
		f.redefine(captured)
	}
	return err
}

// redefine records a new definition of a table.
func (f *binlogFollower) redefine(t capturedTable) {
	t.Member = f.member
	f.at.capture(f.id(t.tableName), t)
	delete(f.decoders, f.id(t.tableName))
	clear(f.labels)
}

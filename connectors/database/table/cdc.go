package table

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// changesTable is a postgres-cdc or mysql-cdc table. Its options are those of Flink CDC.
type changesTable struct {
	connector.SourceOnly
	config  database.ChangesConfig
	pgName  string   // the database of PostgreSQL; empty for MySQL
	varying []string // the metadata keys in which the tables of a pattern differ
	shared  bool     // the option slot.shared
	binlog  string   // the option binlog.name
	onError connector.OnError
	columns []ast.ColumnDef // those that the source table has
	skipped map[string]bool // the option scan.skipped-columns
	zone    *time.Location  // in which a TIMESTAMP shows an instant

	attached bool               // the option scan.attached
	assumed  []plan.AssumedType // the option scan.assumed-types
	exact    bool               // the option scan.excess-digits is fail

	refusesCascades bool // the option scan.cascades is fail
	reloadsIndirect bool // the option scan.indirect-writes is reload
}

func newPostgresCDC(t *connector.Table) (plan.Connector, error) {
	o := t.Options
	p := &changesTable{SourceOnly: connector.SourceOnly{Name: "postgres-cdc"}, zone: time.UTC, onError: t.OnError()}
	db, schema, table := o.Require("database-name"), o.String("schema-name"), o.Require("table-name")
	o.String("slot.reserved") // the session obeys it
	p.pgName, p.shared = db, o.Bool("slot.shared")
	debezium := o.WithPrefix("debezium.")
	p.config = database.ChangesConfig{
		Server: postgresServer(o, db, o.Bool("scan.attached")), Publication: debezium["publication.name"],
		Slot:         cmp.Or(o.String("slot.name"), debezium["slot.name"], defaultSlot(schema, table)),
		SkipSnapshot: o.String("scan.startup.mode") != "initial" || debezium["snapshot.mode"] == "never",
	}
	p.selectTables(o, "schema_name", schema, table)
	return p.keyed(t)
}

func newMySQLCDC(t *connector.Table) (plan.Connector, error) {
	o := t.Options
	p := &changesTable{SourceOnly: connector.SourceOnly{Name: "mysql-cdc"}, zone: t.Env.Zone, onError: t.OnError()}
	db, table := o.Require("database-name"), o.Require("table-name")
	debezium := o.WithPrefix("debezium.")
	p.config = database.ChangesConfig{
		Server:       mysqlServer(o, db),
		SkipSnapshot: o.String("scan.startup.mode") != "initial" || debezium["snapshot.mode"] == "schema_only",
		Start:        startOf(o),
	}
	p.binlog = o.String("binlog.name")
	p.refusesCascades = o.String("scan.cascades") == "fail" || !o.Has("scan.cascades") && o.Bool("scan.attached")
	p.reloadsIndirect = o.String("scan.indirect-writes") == "reload"
	p.selectTables(o, "database_name", db, table)
	if !p.attached {
		o.Ignore("scan.indirect-writes", "only the tables of an attached database are read again")
	}
	if p.varying != nil && p.refusesCascades {
		p.refusesCascades = false
		o.Ignore("scan.cascades", "for a pattern of tables, a cascading foreign key is only a warning")
	}
	if o.Has("server-time-zone") {
		var err error
		if p.zone, err = connector.ParseZone(o.String("server-time-zone")); err != nil {
			o.Failf("the option 'server-time-zone': %w", err)
		}
	}
	return p.keyed(t)
}

// isPattern reports whether a name has a special character of regular expressions. '$' is common within plain names.
func isPattern(name string) bool {
	return strings.ContainsAny(name, `\.+*?()|[]{}^`) || strings.HasSuffix(name, "$")
}

// selectTables configures one table, or a pattern. schemaKey is the metadata key of the schema. The names of an attached table are
// never patterns.
func (p *changesTable) selectTables(o *connector.Options, schemaKey, schema, table string) {
	p.attached = o.Bool("scan.attached")
	if isPattern(schema) && !p.attached {
		p.varying = append(p.varying, schemaKey)
	}
	if isPattern(table) && !p.attached {
		p.varying = append(p.varying, "table_name")
	}
	if p.varying == nil {
		p.config.Schema, p.config.Table = schema, schema+"."+table
	} else {
		p.config.Tables = database.TablePattern{Schema: schema, Table: table}
	}
}

// KeyMetadata implements plan.MetadataKeyed: rows of different tables may have the same primary key.
func (p *changesTable) KeyMetadata() []string { return p.varying }

// defaultSlot names a slot after its table, or after a hash of its pattern.
func defaultSlot(schema, table string) string {
	if isPattern(schema + table) {
		return fmt.Sprintf("weir_pattern_%08x", crc32.ChecksumIEEE([]byte(schema+"."+table)))
	}
	return "weir_" + strings.ToLower(schema+"_"+table)
}

// startOf reads the position of the startup modes that begin at an earlier place of the log.
func startOf(o *connector.Options) database.BinlogStart {
	const prefix = "scan.startup.specific-offset."
	offset := o.Int(prefix + "pos")
	start := database.BinlogStart{GTIDs: o.String(prefix + "gtid-set"), File: o.String(prefix + "file"), Offset: uint32(offset)}
	switch specific := o.String("scan.startup.mode") == "specific-offset"; {
	case offset > math.MaxUint32:
		o.Failf("'%spos' is %d, but offsets in the binary log are below 4 GiB", prefix, offset)
	case specific && start.GTIDs == "" && (start.File == "" || !o.Has(prefix+"pos")):
		o.Failf("'scan.startup.mode' = 'specific-offset' needs '%sgtid-set', or '%[1]sfile' and '%[1]spos'", prefix)
	case !specific && start != database.BinlogStart{}:
		o.Failf("'%s*' needs 'scan.startup.mode' = 'specific-offset'", prefix)
	}
	const timeKey = "scan.startup.timestamp-millis"
	switch mode := o.String("scan.startup.mode"); {
	case (mode == "timestamp") != o.Has(timeKey):
		o.Failf("'scan.startup.mode' = 'timestamp' and '%s' need each other", timeKey)
	case mode == "timestamp", mode == "earliest-offset":
		start.Time = time.UnixMilli(o.Int(timeKey))
	}
	return start
}

// keyed completes the table with its primary key.
func (p *changesTable) keyed(t *connector.Table) (plan.Connector, error) {
	checkPassthrough(t)
	p.config.Snapshot = database.SnapshotConfig{
		Readers: int(t.Options.Int("scan.snapshot.readers")), RowsPerSecond: int(t.Options.Int("scan.snapshot.max-rows-per-second")),
		BytesPerSecond: int(t.Options.Size("scan.snapshot.max-bytes-per-second")),
	}
	if t.Options.String("scan.startup.mode") == "snapshot" {
		p.config.SnapshotOnly, p.config.SkipSnapshot = true, false
	}
	digits := t.Options.String("scan.excess-digits")
	p.exact = digits == "fail" || digits == "" && p.attached
	switch {
	case t.Def.PrimaryKey != nil:
		p.config.Key = t.Def.PrimaryKey.Columns
	case !p.attached:
		return nil, errors.New(p.Name + " needs the table's primary key: declare PRIMARY KEY (…) NOT ENFORCED, or attach its database " +
			"with CREATE CATALOG")
	case p.onError.Skips() && !p.config.SnapshotOnly: // a second snapshot would add to the first
		return nil, errors.New("a table without a key cannot skip bad records: remove 'scan.on-error'")
	default:
		p.config.Keyless = true
	}
	p.columns = slices.DeleteFunc(slices.Clone(t.Def.Columns), func(c ast.ColumnDef) bool { return c.As != nil || c.Metadata })
	assumed := t.Options.String("scan.assumed-types")
	if assumed != "" && json.Unmarshal([]byte(assumed), &p.assumed) != nil {
		return nil, errors.New("the option 'scan.assumed-types' is internal: remove it")
	}
	return p, p.skip(t.Options.String("scan.skipped-columns"))
}

// skip reads the option scan.skipped-columns.
func (p *changesTable) skip(list string) error {
	var names []string
	if list != "" && json.Unmarshal([]byte(list), &names) != nil {
		return errors.New(`'scan.skipped-columns' takes a list such as ["a", "b"]`)
	}
	p.skipped = map[string]bool{}
	for _, name := range names {
		if !slices.ContainsFunc(p.columns, func(c ast.ColumnDef) bool { return c.Name == name && !c.Type.NotNull }) {
			return fmt.Errorf("'scan.skipped-columns' names %s, which is no column that may be NULL", name)
		}
		p.skipped[name] = true
	}
	return nil
}

func (p *changesTable) Scan() (*plan.Scan, error) {
	source := p.onError.Guard(p.gathering(database.Changes))
	if p.config.SnapshotOnly {
		return &plan.Scan{Changelog: plan.Appends, Source: source}, nil
	} else if p.config.Keyless {
		return &plan.Scan{Changelog: plan.Retracts, Transactional: true, Source: source, Shared: p.sharedScan()}, nil
	}
	return &plan.Scan{Changelog: plan.Upserts, MarksInserts: true, Transactional: true, Source: source, Shared: p.sharedScan()}, nil
}

// configOf is the configuration that reads some columns.
func (p *changesTable) configOf(columns []plan.Column) database.ChangesConfig {
	config := p.config
	config.RefusesCascades = p.refusesCascades && !config.SnapshotOnly
	for _, c := range columns {
		if c.Metadata == "" && !p.skipped[c.Name] {
			config.Columns = append(config.Columns, c.Name)
		}
	}
	if config.Keyless && config.Columns == nil && len(p.columns) > 0 { // the rows are only counted
		config.Columns = []string{p.columns[0].Name}
	}
	return config
}

// changesMaker is database.Changes, or what replaces it for a table with a shared source.
type changesMaker = func(database.ChangesConfig) connectors.Source[database.Change]

// gathering makes sources of rows from sources of changes.
func (p *changesTable) gathering(changes changesMaker) connector.SourceMaker {
	return func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		return p.source(columns, changes)
	}
}

func (p *changesTable) source(columns []plan.Column, changes changesMaker) (connectors.Source[column.Batch], error) {
	config, g := p.configOf(columns), connector.Gather[database.Change]{Names: connector.ColumnNames(columns)}
	for _, c := range columns {
		switch g.Types = append(g.Types, c.Type); {
		case !p.reads(c.Type):
			return nil, fmt.Errorf("column %s: %s cannot read the type %s; declare the column as STRING", c.Name, p.Name, c.Type)
		case c.Metadata == "op_ts" && config.Keyless:
			return nil, fmt.Errorf("column %s: op_ts needs a primary key, because a row and its delete differ in it", c.Name)
		case c.Metadata == "", c.Metadata == "op_ts" && c.Type.IsTimestamp(), p.isName(c.Metadata) && c.Type.IsText():
		default:
			return nil, fmt.Errorf("column %s: the metadata columns are op_ts, a timestamp, and the strings database_name, table_name "+
				"and, for PostgreSQL, schema_name", c.Name)
		}
	}
	g.Start = func(_ connectors.ReaderContext, rows *formats.Rows) (connectors.Source[database.Change], func(*database.Change) error, error) {
		return changes(config), func(c *database.Change) error { return p.add(rows, columns, c) }, nil
	}
	return g.Source()
}

func (p *changesTable) isName(key string) bool {
	return key == "database_name" || key == "table_name" || key == "schema_name" && p.pgName != ""
}

// reads reports whether a column may have a type. Only PostgreSQL has arrays.
func (p *changesTable) reads(t types.Type) bool {
	if t.Kind == types.Array {
		return p.Name == "postgres-cdc" && p.reads(*t.Elem)
	}
	return t.Comparable() && !t.IsInterval()
}

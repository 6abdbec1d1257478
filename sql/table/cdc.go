package table

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	register("postgres-cdc", newPostgresCDC)
	register("mysql-cdc", newMySQLCDC)
}

// changesTable is a table of PostgreSQL or MySQL with its changes, under the options of Flink CDC.
type changesTable struct {
	sourceOnly
	config  database.ChangesConfig
	names   map[string]string // metadata that all rows share
	onError onError
	zone    *time.Location // in which a TIMESTAMP shows an instant
}

func newPostgresCDC(t *Table) (plan.Connector, error) {
	o := t.opts
	p := &changesTable{sourceOnly: sourceOnly{"postgres-cdc"}, zone: time.UTC, onError: t.onError(kafka.Cluster{})}
	db, schema, table := o.required("database-name"), o.text("schema-name", "public"), o.required("table-name")
	p.names = map[string]string{"database_name": db, "schema_name": schema, "table_name": table}
	debezium := o.below("debezium.")
	at := serverOf(o, "postgres", 5432, db)
	tls := url.Values{}
	for _, key := range []string{"sslmode", "sslrootcert", "sslcert", "sslkey"} {
		if v := debezium["database."+key]; v != "" {
			tls.Set(key, v)
		}
	}
	at.RawQuery = tls.Encode()
	p.config = database.ChangesConfig{
		Server: database.Server{URL: at.String()}, Table: schema + "." + table, Publication: debezium["publication.name"],
		Slot:         o.text("slot.name", cmp.Or(debezium["slot.name"], "weir_"+strings.ToLower(schema+"_"+table))),
		SkipSnapshot: o.oneOf("scan.startup.mode", "initial", "initial", "latest-offset", "committed-offset") != "initial" || debezium["snapshot.mode"] == "never",
	}
	o.ignored("decoding.plugin.name", "changelog-mode", "heartbeat.interval.ms")
	return p.keyed(t)
}

func newMySQLCDC(t *Table) (plan.Connector, error) {
	o := t.opts
	p := &changesTable{sourceOnly: sourceOnly{"mysql-cdc"}, zone: t.Env.Zone, onError: t.onError(kafka.Cluster{})}
	db, table := o.required("database-name"), o.required("table-name")
	p.names = map[string]string{"database_name": db, "table_name": table}
	at, driver := serverOf(o, "mysql", 3306, db), url.Values{}
	for key, value := range o.below("jdbc.properties.") {
		driver.Set(key, value)
	}
	debezium := o.below("debezium.")
	if mode := debezium["database.ssl.mode"]; mode != "" {
		driver.Set("sslMode", mode)
	}
	at.RawQuery = jdbc.MySQLOptions(driver).Encode()
	p.config = database.ChangesConfig{
		Server: database.Server{URL: at.String()}, Table: db + "." + table,
		SkipSnapshot: o.oneOf("scan.startup.mode", "initial", "initial", "latest-offset") != "initial" || debezium["snapshot.mode"] == "schema_only",
	}
	if o.has("server-time-zone") {
		var err error
		if p.zone, err = zoneOf(o.values["server-time-zone"]); err != nil {
			o.fail("the option 'server-time-zone': %w", err)
		}
	}
	o.ignored("server-id", "heartbeat.interval")
	return p.keyed(t)
}

func serverOf(o *options, scheme string, port int64, db string) url.URL {
	return url.URL{
		Scheme: scheme, Host: net.JoinHostPort(o.required("hostname"), strconv.FormatInt(o.int("port", port, 1), 10)), Path: "/" + db,
		User: url.UserPassword(o.required("username"), o.text("password", "")),
	}
}

// keyed reads what both connectors have in common.
func (p *changesTable) keyed(t *Table) (plan.Connector, error) {
	t.opts.below("scan.incremental.")
	t.opts.ignored("connect.timeout", "connect.max-retries", "connection.pool.size", "scan.snapshot.fetch.size")
	if t.Def.PrimaryKey == nil {
		return nil, errors.New(p.name + " needs the table's primary key, by which newer rows replace older ones: declare PRIMARY KEY (…) NOT ENFORCED")
	}
	p.config.Key = t.Def.PrimaryKey.Columns
	return p, nil
}

func (p *changesTable) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: plan.Upserts, Source: p.onError.guard(p.source)}, nil
}

func (p *changesTable) source(columns []plan.Column) (connectors.Source[column.Batch], error) {
	config, g := p.config, &gathered[database.Change]{}
	for _, c := range columns {
		switch g.types = append(g.types, c.Type); {
		case !c.Type.Comparable() || c.Type.IsInterval():
			return nil, fmt.Errorf("column %s: %s is not read from databases; take STRING", c.Name, c.Type)
		case c.Metadata == "":
			config.Columns = append(config.Columns, c.Name)
		case c.Metadata == "op_ts" && c.Type.IsTimestamp(), p.names[c.Metadata] != "" && c.Type.IsText():
		default:
			return nil, fmt.Errorf("column %s: the metadata of changes are the texts database_name, schema_name and table_name, and the timestamp op_ts", c.Name)
		}
	}
	g.start = func(_ connectors.ReaderContext, rows *formats.Rows) (connectors.Source[database.Change], func(*database.Change) error, error) {
		return database.Changes(config), func(c *database.Change) error { return p.add(rows, columns, c) }, nil
	}
	return g.checked()
}

func (p *changesTable) add(rows *formats.Rows, columns []plan.Column, change *database.Change) error {
	op, values := operators.UpdateAfter, change.Values
	if change.Deleted {
		op = operators.Delete
	}
	rows.Begin(op)
	for i, c := range columns {
		switch c.Metadata {
		case "":
			v, err := p.value(c.Type, values[0])
			if err != nil {
				rows.Undo(rows.Len() - 1)
				return fmt.Errorf("column %s: %w", c.Name, err)
			}
			rows.SetValue(i, v)
			values = values[1:]
		case "op_ts":
			rows.SetInt(i, c.Type.OfStd(change.Time.Std()))
		default:
			rows.SetText(i, p.names[c.Metadata])
		}
	}
	return nil
}

// value reads a value of a database.Change.
func (p *changesTable) value(t types.Type, text *string) (types.Value, error) {
	switch {
	case text == nil, t.IsTemporal() && strings.HasPrefix(*text, "0000-00-00"): // MySQL's date for none
		return nil, nil
	case t.IsTimestamp():
		at, err := format.ParseTime(*text, time.UTC)
		if err != nil {
			return nil, err
		}
		if instant := strings.HasSuffix(*text, "+00"); instant && t.Kind == types.Timestamp {
			at = sameClock(at.In(p.zone), time.UTC)
		} else if !instant && t.Kind == types.TimestampLtz && at.Location() == time.UTC {
			at = sameClock(at, p.zone)
		}
		return formats.OfTime(t, at)
	case t.IsBytes():
		b, err := hex.DecodeString(strings.TrimPrefix(*text, `\x`))
		return string(b), err
	}
	return formats.OfText(t, *text)
}

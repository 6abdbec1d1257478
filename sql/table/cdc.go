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
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

func init() { register("postgres-cdc", newPostgresCDC) }

// postgresCDC is a table of PostgreSQL with its changes, under the options of Flink CDC.
type postgresCDC struct {
	sourceOnly
	config  database.ChangesConfig
	names   map[string]string // metadata that all rows share
	onError onError
}

func newPostgresCDC(t *Table) (plan.Connector, error) {
	o := t.opts
	p := &postgresCDC{sourceOnly: sourceOnly{"postgres-cdc"}, onError: t.onError(kafka.Cluster{})}
	db, schema, table := o.required("database-name"), o.text("schema-name", "public"), o.required("table-name")
	p.names = map[string]string{"database_name": db, "schema_name": schema, "table_name": table}
	debezium := o.below("debezium.")
	at := url.URL{
		Scheme: "postgres", Host: net.JoinHostPort(o.required("hostname"), strconv.FormatInt(o.int("port", 5432, 1), 10)), Path: "/" + db,
		User: url.UserPassword(o.required("username"), o.text("password", "")),
	}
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
	o.below("scan.incremental.")
	o.ignored("decoding.plugin.name", "changelog-mode", "heartbeat.interval.ms", "connect.timeout", "connect.max-retries", "connection.pool.size", "scan.snapshot.fetch.size")
	if t.Def.PrimaryKey == nil {
		return nil, errors.New("postgres-cdc needs the table's primary key, by which newer rows replace older ones: declare PRIMARY KEY (…) NOT ENFORCED")
	}
	p.config.Key = t.Def.PrimaryKey.Columns
	return p, nil
}

func (p *postgresCDC) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: plan.Upserts, Source: p.onError.guard(p.source)}, nil
}

func (p *postgresCDC) source(columns []plan.Column) (connectors.Source[column.Batch], error) {
	config, g := p.config, &gathered[database.Change]{}
	for _, c := range columns {
		switch g.types = append(g.types, c.Type); {
		case !c.Type.Comparable() || c.Type.IsInterval():
			return nil, fmt.Errorf("column %s: %s is not read from PostgreSQL; take STRING", c.Name, c.Type)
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

func (p *postgresCDC) add(rows *formats.Rows, columns []plan.Column, change *database.Change) error {
	op, values := operators.UpdateAfter, change.Values
	if change.Deleted {
		op = operators.Delete
	}
	rows.Begin(op)
	for i, c := range columns {
		switch c.Metadata {
		case "":
			v, ok := fromPostgres(c.Type, values[0])
			if !ok {
				rows.Undo(rows.Len() - 1)
				return fmt.Errorf("column %s: %.60q is no %s", c.Name, *values[0], c.Type.Nullable())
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

// fromPostgres reads a value as PostgreSQL prints it.
func fromPostgres(t types.Type, text *string) (types.Value, bool) {
	switch {
	case text == nil:
		return nil, true
	case t.Kind == types.Boolean:
		return types.ParseBool(*text)
	case t.IsTimestamp():
		at, err := format.ParseTime(*text, time.UTC)
		return t.OfStd(at), err == nil
	case t.IsBytes():
		b, err := hex.DecodeString(strings.TrimPrefix(*text, `\x`))
		return string(b), err == nil
	}
	return formats.ParseText(t, *text)
}

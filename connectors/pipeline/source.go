package pipeline

import (
	"cmp"
	"math"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/types"
)

// source is the parsed section "source".
type source struct {
	sourceName   string
	capture      database.CaptureConfig
	database     string
	withDatabase bool     // the ids of tables begin with it
	decimals     string   // debezium.decimal.handling.mode
	metadata     []string // the further names that transforms may use
}

var sourceRefusals = []refusal{
	{[]string{"connect.max-retries"}, "the job's restart strategy bounds the retries; remove it"},
	{[]string{"heartbeat.interval", "scan.lsn-commit.*"}, "the slot advances with each checkpoint, also while the tables are idle; remove it"},
	{[]string{"server-time-zone"}, "timestamps are copied as they are stored, so no time zone applies; remove it"},
	{[]string{"debezium.*", "jdbc.properties.*"}, "Weir uses neither Debezium nor a JDBC driver"},
}

func (d *definition) readSource(k *keys) {
	if kind := k.required("type"); kind != "postgres" {
		if kind != "" {
			k.failf("type", "the type '%s' is not supported: there is only postgres", kind)
		}
		return
	}
	d.sourceName, d.withDatabase = k.text("name", "PostgreSQL"), k.flag("table-id.include-database")
	include, exclude := d.selectors(k, "tables", k.required("tables")), d.selectors(k, "tables.exclude", k.text("tables.exclude", ""))
	d.capture = database.CaptureConfig{
		Server: database.Server{URL: d.serverURL(k)}, Slot: k.required("slot.name"), Publication: k.text("debezium.publication.name", ""),
		Filter: func(name database.TableName) bool {
			matches := func(s selector) bool { return s.schema.MatchString(name.Schema) && s.table.MatchString(name.Name) }
			return slices.ContainsFunc(include, matches) && !slices.ContainsFunc(exclude, matches)
		},
	}
	if slot := d.capture.Slot; slot != "" && !slotName.MatchString(slot) {
		k.failf("slot.name", "'slot.name' takes 1 to 63 lower-case letters, digits and underscores")
	}
	d.readSnapshot(k)
	d.decimals = k.choice("debezium.decimal.handling.mode", "", "precise", "string", "double")
	d.metadata = splitList(k.text("metadata.list", ""))
	for _, name := range d.metadata {
		if !slices.Contains([]string{"op_ts", "database_name", "schema_name", "table_name"}, name) {
			k.failf("metadata.list", "'metadata.list' has %s, and takes op_ts, database_name, schema_name and table_name", name)
		}
	}
	k.choice("decoding.plugin.name", "", "pgoutput")
	k.choice("schema-change.enabled", "changes are always detected; to leave the sink's tables as they are, set schema.change.behavior "+
		"to ignore", "true")
	k.finish(slices.Concat(snapshotRefusals, sourceRefusals)...)
}

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

func (d *definition) serverURL(k *keys) string {
	port, query := k.text("port", "5432"), url.Values{}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		k.failf("port", "'port' takes an integer from 1 to 65535")
	}
	for _, name := range []string{"sslmode", "sslrootcert", "sslcert", "sslkey"} {
		if value := cmp.Or(k.text("debezium.database."+name, ""), k.text("jdbc.properties."+name, "")); value != "" {
			query.Set(name, value)
		}
	}
	timeout, err := types.ParseDuration(k.text("connect.timeout", "30s"))
	if err != nil || timeout <= 0 {
		k.failf("connect.timeout", "'connect.timeout' takes a duration, such as 30s")
	}
	query.Set("connect_timeout", strconv.Itoa(int(math.Ceil(timeout.Seconds()))))
	at := url.URL{
		Scheme: "postgres", Host: net.JoinHostPort(k.required("hostname"), port), Path: "/" + d.database, RawQuery: query.Encode(),
		User: url.UserPassword(k.required("username"), k.text("password", "")),
	}
	return at.String()
}

// selector matches tables of the source's database.
type selector struct{ schema, table *regexp.Regexp }

// selectors reads a list of patterns such as app.public.\.*, and sets the database.
func (d *definition) selectors(k *keys, key, list string) (all []selector) {
	for _, pattern := range splitList(list) {
		parts := splitPattern(pattern)
		if len(parts) != 3 {
			k.failf(key, `'%s': %s must be database.schema.table; a dot separates these, and \. matches any character`, key, pattern)
			continue
		}
		d.database = cmp.Or(d.database, parts[0])
		if parts[0] != d.database || strings.ContainsAny(parts[0], `.*+?[]|()\`) {
			k.failf(key, "'%s': all tables must be in one database, whose name is no pattern; %s is not", key, pattern)
		}
		schema, err := regexp.Compile("(?i)^(?:" + parts[1] + ")$")
		table, err2 := regexp.Compile("(?i)^(?:" + parts[2] + ")$")
		if err = cmp.Or(err, err2); err != nil {
			k.failf(key, "'%s': %s: %v", key, pattern, err)
			continue
		}
		all = append(all, selector{schema, table})
	}
	return all
}

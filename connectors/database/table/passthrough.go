package table

import (
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/connector"
)

// debeziumUsed has the options after 'debezium.' that each connector reads, apart from snapshot.mode.
var debeziumUsed = map[string][]string{
	"postgres-cdc": {"publication.name", "slot.name", "database.sslmode", "database.sslrootcert", "database.sslcert", "database.sslkey"},
	"mysql-cdc":    {"database.ssl.mode"},
}

// debeziumFilters begin the options of Debezium that select or alter rows and columns.
var debeziumFilters = []string{"column.", "snapshot.select.statement.overrides", "table.include", "table.exclude", "converters"}

// checkPassthrough looks at the options that Flink passes on to Debezium and to the JDBC driver. It refuses those that
// would change the rows, and warns of the others that have no effect.
func checkPassthrough(t *connector.Table) {
	o, options := t.Options, t.Options.WithPrefix("debezium.")
	noSnapshot := map[string]string{"postgres-cdc": "never", "mysql-cdc": "schema_only"}[t.Connector]
	for _, name := range slices.Sorted(maps.Keys(options)) {
		key, value := "debezium."+name, options[name]
		switch {
		case slices.Contains(debeziumUsed[t.Connector], name), name == "snapshot.mode" && (value == "initial" || value == noSnapshot):
		case name == "snapshot.mode" && value != "when_needed":
			o.Failf("'%s' = '%s' is not supported: choose where reading starts with 'scan.startup.mode'", key, value)
		case name == "skipped.operations" && strings.ContainsAny(strings.TrimSuffix(value, "none"), "cud"),
			slices.ContainsFunc(debeziumFilters, func(p string) bool { return strings.HasPrefix(name, p) }):
			o.Failf("'%s' is not supported, and ignoring it would change the result: select and convert rows in the query", key)
		default:
			o.Ignore(key, "Weir reads the log without Debezium")
		}
	}
	for name := range o.WithPrefix("jdbc.properties.") {
		if !jdbc.IsMySQLOption(name) {
			o.Ignore("jdbc.properties."+name, "only the JDBC driver's TLS settings are used")
		}
	}
}

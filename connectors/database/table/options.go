package table

import (
	"slices"

	"github.com/weirstream/weir/sql/connector"
)

func init() {
	connector.Register(connector.Spec{
		Name: "postgres-cdc", New: newPostgresCDC,
		Description:   "Reads a table of PostgreSQL and then its changes, by logical replication. It needs a primary key.",
		Options:       slices.Concat(serverOptions, postgresOptions, connector.OnErrorOptions),
		Metadata:      append(slices.Clip(metadata), connector.MetadataColumn{Key: "schema_name", Type: "STRING", Description: "The schema."}),
		Overview:      overview,
		Unpartitioned: true,
	})
	connector.Register(connector.Spec{
		Name: "mysql-cdc", New: newMySQLCDC,
		Description:   "Reads a table of MySQL or MariaDB and then its changes, from the binary log. It needs a primary key.",
		Options:       slices.Concat(serverOptions, mysqlOptions, connector.OnErrorOptions),
		Metadata:      metadata,
		Overview:      connector.Overview{Title: overview.Title},
		Unpartitioned: true,
	})
}

var overview = connector.Overview{
	Title: "[PostgreSQL CDC](postgres-cdc.md), [MySQL CDC](mysql-cdc.md)", Reads: "yes",
	Sources: []connector.SourceGuarantee{{
		Name: "PostgreSQL and MySQL CDC", Splits: "one",
		Resumes: "after the last row or the last complete transaction; applying the changes by key reproduces the table",
		Bounded: "with the startup mode `snapshot`",
	}},
}

var metadata = []connector.MetadataColumn{
	{Key: "op_ts", Type: "TIMESTAMP_LTZ(3)", Description: "When the change was made."},
	{Key: "database_name", Type: "STRING", Description: "The database."},
	{Key: "table_name", Type: "STRING", Description: "The table."},
}

var serverOptions = slices.Concat([]connector.Option{
	{Key: "hostname", Required: true, Description: "The server."},
	{Key: "username", Required: true, Description: "A user who may replicate."},
	{Key: "password", Secret: true, Description: "The user's password."},
	{Key: "database-name", Required: true, Description: "The database. For MySQL it may be a regular expression."},
	{Key: "table-name", Required: true, Description: "The table, or a regular expression that selects several."},
	{Key: "scan.assumed-types", Description: "Only for the job of materialized tables, which lists its collations and enums."},
	{Key: "scan.skipped-columns", Description: "Only for the job of materialized tables, which lists the columns that it does not need."},
	{Key: "scan.attached", Type: connector.Bool, Description: "Set by the catalog of an attached database, whose tables need no key."},
	{
		Key: "scan.excess-digits", Choices: []string{"fail", "round"},
		Description: "For a value with more decimals than its column. The default is `fail` in an attached database, and otherwise `round`.",
	},
	{Key: "scan.snapshot.readers", Type: connector.Int, Min: 1, Default: "1", Description: "The connections that read the snapshot."},
	{Key: "scan.snapshot.max-rows-per-second", Type: connector.Int, Min: 1, Description: "Limits all readers of the snapshot together."},
	{Key: "scan.snapshot.max-bytes-per-second", Type: connector.Size, Description: "The same for the text of the values."},
}, connector.IgnoredBecause("Weir has its own way to read the snapshot and to reconnect",
	"scan.incremental.*", "connect.timeout", "connect.max-retries", "connection.pool.size", "scan.snapshot.fetch.size"))

var postgresOptions = slices.Concat([]connector.Option{
	{Key: "port", Type: connector.Int, Min: 1, Default: "5432", Description: "The server's port."},
	{Key: "schema-name", Default: "public", Description: "The table's schema, or a regular expression."},
	{Key: "slot.name", Description: "The replication slot, which the tables of one job can share. " +
		"The default is `weir_SCHEMA_TABLE`, or `weir_pattern_` and a hash."},
	{Key: "slot.reserved", Description: "A slot that only materialized tables may read. The catalog of an attached database sets it."},
	{
		Key: "slot.shared", Type: connector.Bool, Default: "false",
		Description: "Reads the slot as a shared one even if no other table names it, so that a later version of the job can add tables.",
	},
	{
		Key: "scan.startup.mode", Choices: []string{"initial", "latest-offset", "committed-offset", "snapshot"}, Default: "initial",
		Description: "`initial` reads a snapshot first, and `snapshot` reads nothing else.",
	},
	{Key: "debezium.*", Description: "`publication.name`, `slot.name`, `snapshot.mode` and `database.ssl*` are used. " +
		"Filters are refused, the rest is ignored."},
}, connector.IgnoredBecause("changes are read with pgoutput, as upserts, and the slot advances with checkpoints",
	"decoding.plugin.name", "changelog-mode", "heartbeat.interval.ms"))

var mysqlOptions = slices.Concat([]connector.Option{
	{Key: "port", Type: connector.Int, Min: 1, Default: "3306", Description: "The server's port."},
	{
		Key: "scan.cascades", Choices: []string{"fail", "warn"},
		Description: "Whether a job may follow the changes of a table with a cascading foreign key, whose effects InnoDB does not " +
			"log. The default is `fail` in an attached database, and otherwise `warn`.",
	},
	{
		Key: "scan.indirect-writes", Choices: []string{"reload", "ignore"}, Default: "reload",
		Description: "Whether an attached table is read again after a write that is logged as a statement, and so may have changed it " +
			"through a view, a trigger or a function.",
	},
	{Key: "server-time-zone", Description: "Time zone in which a TIMESTAMP column shows an instant. The default is the session's."},
	{
		Key: "scan.startup.mode", Default: "initial",
		Choices:     []string{"initial", "earliest-offset", "latest-offset", "specific-offset", "timestamp", "snapshot"},
		Description: "`initial` reads a snapshot first, and `snapshot` reads nothing else.",
	},
	{Key: "scan.startup.specific-offset.gtid-set", Description: "For `specific-offset`: the transactions to skip."},
	{Key: "scan.startup.specific-offset.file", Description: "For `specific-offset` without GTIDs: the file of the binary log."},
	{Key: "scan.startup.specific-offset.pos", Type: connector.Int, Description: "The offset in that file at which a transaction starts."},
	{Key: "scan.startup.timestamp-millis", Type: connector.Int, Description: "For `timestamp`: milliseconds since 1970."},
	{Key: "binlog.name", Description: "The tables of one job that have the same name here share one connection to the binary log."},
	{Key: "jdbc.properties.*", Description: "Parameters of a JDBC URL, such as `sslMode`."},
	{Key: "debezium.*", Description: "`snapshot.mode` and `database.ssl.mode` are used. Filters are refused, the rest is ignored."},
}, connector.IgnoredBecause("Weir chooses its server ID and heartbeat itself", "server-id", "heartbeat.interval"))

package pipeline

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

// mysql is the system of the source type mysql, which includes MariaDB.
type mysql struct{ relational }

const (
	booleansKey  = "treat-tinyint1-as-boolean.enabled"
	asTextKey    = "treat-as-string.types"
	offsetPrefix = "scan.startup.specific-offset."
)

var mysqlSpec = connectorSpec{
	name: "mysql", title: "MySQL", read: (*definition).readMySQL,
	description: "Reads [MySQL or MariaDB](../connectors/pipeline-sources.md#mysql-and-mariadb).",
	options: slices.Concat(tableOptions("database.table"), relationalOptions("3306"), []connector.Option{
		flagOption(booleansKey, true, "With `false`, `TINYINT(1)` is `TINYINT`."),
		flagOption("jdbc.properties.tinyInt1isBit", true, "The same."),
		{Key: asTextKey, Description: "List of `time`, `date`, `datetime` and `timestamp`, which are then copied as strings."},
		advised(choice("debezium.bigint.unsigned.handling.mode", "`BIGINT UNSIGNED` is `DECIMAL(20, 0)`.", "precise"),
			"BIGINT UNSIGNED is always DECIMAL(20, 0)"),
		flagOption("use.legacy.json.format", false, "`true` is ignored."),
		{Key: "jdbc.properties.sslMode", Choices: mysqlTLSModes, Description: "Whether TLS is used, and what is verified."},
		{Key: "debezium.database.ssl.mode", Choices: mysqlTLSModes, Description: "The same. The stricter of the two applies."},
		flagOption("jdbc.properties.useSSL", false, "Uses TLS, as in Connector/J."),
		flagOption("jdbc.properties.requireSSL", false, "Requires TLS, as in Connector/J."),
		flagOption("jdbc.properties.verifyServerCertificate", false, "Verifies the server's certificate, as in Connector/J."),
	}, mysqlStoreOptions(), alwaysOnOptions(), startOptions("earliest-offset", "specific-offset", "timestamp"), []connector.Option{
		{Key: offsetPrefix + "gtid-set", Description: "For `specific-offset`: the transactions that are skipped."},
		{Key: offsetPrefix + "file", Description: "For `specific-offset`: the file of the binary log."},
		{Key: offsetPrefix + "pos", Description: "For `specific-offset`: the position in that file."},
		advised(choice(offsetPrefix+"skip-events", "A job starts between two transactions.", "0"), "a job starts between two transactions"),
		advised(choice(offsetPrefix+"skip-rows", "The same.", "0"), "a job starts between two transactions"),
	}, snapshotOptions("schema_only", "no_data"),
		connector.IgnoredBecause("Weir chooses a random ID for each connection to the log", "server-id", "debezium.database.server.id"),
	),
}

var mysqlTLSModes = []string{"disabled", "preferred", "required", "verify_ca", "verify_identity"}

// mysqlStoreOptions declares the trust store and the key store of Connector/J.
func mysqlStoreOptions() []connector.Option {
	const trust, client = "jdbc.properties.trustCertificateKeyStore", "jdbc.properties.clientCertificateKeyStore"
	const anyType = "Any value: the file's content says whether it is PEM, JKS or PKCS #12."
	return []connector.Option{
		{Key: trust + "Url", Description: "`file:PATH` of the authorities that verify the server. The default is those of the system."},
		{Key: trust + "Password", Secret: true, Description: "Its password."},
		{Key: trust + "Type", Description: anyType},
		{Key: client + "Url", Description: "`file:PATH` of the client's certificate and key."},
		{Key: client + "Password", Secret: true, Description: "Its password."},
		{Key: client + "Type", Description: anyType},
	}
}

// alwaysOn has the keys that cannot be turned off, with the reasons.
var alwaysOn = map[string]string{
	"scan.newly-added-table.enabled":           "tables that are selected later are always copied",
	"scan.binlog.newly-added-table.enabled":    "tables that are created later are always copied",
	"scan.parse.online.schema.changes.enabled": "online schema changes are always followed",
	"include-comments.enabled":                 "comments are always copied",
}

func alwaysOnOptions() (all []connector.Option) {
	for _, key := range slices.Sorted(maps.Keys(alwaysOn)) {
		all = append(all, flagOption(key, true, "`false` is ignored: "+alwaysOn[key]+"."))
	}
	return all
}

func (d *definition) readMySQL(k *keys) {
	s := mysql{readRelational(k)}
	s.mapper.AsText = splitList(strings.ToLower(k.String(asTextKey)))
	s.mapper.Booleans = k.Bool(booleansKey)
	s.mapper.Booleans = k.Bool("jdbc.properties.tinyInt1isBit") && s.mapper.Booleans
	for _, name := range s.mapper.AsText {
		if !slices.Contains([]string{"time", "date", "datetime", "timestamp"}, name) {
			k.failf(asTextKey, "'%s' has %s, and takes time, date, datetime and timestamp", asTextKey, name)
		}
	}
	d.system, d.capture.Server.URL = s, mysqlURL(k)
	d.readTables(k, "database.table")
	d.capture.Start, d.capture.Reads = readBinlogStart(k), d.columnsRead
	d.readSnapshot(k)
	d.readMetadata(k)
	d.readSchemaChanges(k)
	for key, reason := range alwaysOn {
		if !k.Bool(key) {
			k.Ignore(key, reason)
		}
	}
	if k.Bool("use.legacy.json.format") {
		k.Ignore("use.legacy.json.format", "JSON has the spaces that the server prints, in snapshots and changes alike")
	}
}

func mysqlURL(k *keys) string {
	driver := url.Values{}
	for _, name := range []string{"verifyServerCertificate", "requireSSL", "useSSL"} {
		driver.Set(name, strconv.FormatBool(k.Bool("jdbc.properties."+name)))
	}
	for _, key := range []string{"jdbc.properties.sslMode", "debezium.database.ssl.mode"} {
		driver.Add("sslMode", k.unlessEmpty(key))
	}
	for _, o := range mysqlStoreOptions() {
		driver.Set(strings.TrimPrefix(o.Key, "jdbc.properties."), k.String(o.Key))
	}
	for name, reason := range jdbc.UnusedMySQLStores(driver) {
		k.Ignore("jdbc.properties."+name, reason)
	}
	query := url.Values{"timeout": {readConnectTimeout(k).String()}}
	maps.Copy(query, jdbc.MySQLOptions(driver))
	at := url.URL{
		Scheme: "mysql", Host: readAddress(k), Path: "/", RawQuery: query.Encode(),
		User: url.UserPassword(k.String("username"), k.String("password")),
	}
	return at.String()
}

func readBinlogStart(k *keys) database.BinlogStart {
	const prefix = offsetPrefix
	mode, at := readStartMode(k)
	if mode == "earliest-offset" {
		at = time.Unix(0, 0)
	}
	if mode != "specific-offset" {
		k.ignoreAll(prefix, "'"+startModeKey+"' is not specific-offset")
		return database.BinlogStart{Time: at}
	}
	start := database.BinlogStart{GTIDs: k.String(prefix + "gtid-set"), File: k.String(prefix + "file")}
	offset, err := strconv.ParseUint(k.String(prefix+"pos"), 10, 32)
	if start.GTIDs == "" && (start.File == "" || err != nil) {
		k.failf(startModeKey, "specific-offset needs '%sgtid-set', or '%[1]sfile' and in '%[1]spos' an offset below 4 GiB", prefix)
	}
	start.Offset = uint32(offset)
	return start
}

func (s mysql) typeOf(declared string) types.Type { return s.mapper.MySQL(declared) }
func (s mysql) rounds(declared string) bool       { return s.mapper.RoundsMySQL(declared) }

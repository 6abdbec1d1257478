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
	"github.com/weirstream/weir/sql/types"
)

// mysql is the system of the source type mysql, which includes MariaDB.
type mysql struct{ relational }

const (
	startModeKey = "scan.startup.mode"
	booleansKey  = "treat-tinyint1-as-boolean.enabled"
	asTextKey    = "treat-as-string.types"
)

func (d *definition) readMySQL(k *keys) {
	d.sourceName = k.text("name", "MySQL")
	s := mysql{readRelational(k)}
	s.mapper.AsText = splitList(strings.ToLower(k.text(asTextKey, "")))
	s.mapper.Booleans = k.choice(booleansKey, "", "true", "false") == "true"
	s.mapper.Booleans = k.choice("jdbc.properties.tinyInt1isBit", "", "true", "false") == "true" && s.mapper.Booleans
	for _, name := range s.mapper.AsText {
		if !slices.Contains([]string{"time", "date", "datetime", "timestamp"}, name) {
			k.failf(asTextKey, "'%s' has %s, and takes time, date, datetime and timestamp", asTextKey, name)
		}
	}
	d.system, d.capture.Server.URL = s, mysqlURL(k)
	d.readTables(k, "database.table")
	d.capture.Start = readBinlogStart(k)
	if mode := k.settings["debezium.snapshot.mode"].value; mode == "schema_only" || mode == "no_data" {
		k.replace("debezium.snapshot.mode", "never")
	}
	d.readSnapshot(k)
	d.readMetadata(k)
	d.readSchemaChanges(k)
	k.choice("debezium.bigint.unsigned.handling.mode", "BIGINT UNSIGNED is always DECIMAL(20, 0)", "precise")
	for key, reason := range map[string]string{
		"scan.newly-added-table.enabled":           "tables that are selected later are always copied",
		"scan.binlog.newly-added-table.enabled":    "tables that are created later are always copied",
		"scan.parse.online.schema.changes.enabled": "online schema changes are always followed",
		"include-comments.enabled":                 "comments are always copied",
	} {
		if k.choice(key, "", "true", "false") == "false" {
			k.ignoreNow(key, reason)
		}
	}
	if k.flag("use.legacy.json.format") {
		k.ignoreNow("use.legacy.json.format", "JSON has the spaces that the server prints, in snapshots and changes alike")
	}
	k.ignore("Weir chooses a random ID for each connection to the log", "server-id", "debezium.database.server.id")
	k.finish(slices.Concat(snapshotRefusals, sourceRefusals)...)
}

// replace gives a key the value that means the same to the code that reads it next.
func (k *keys) replace(key, value string) {
	k.settings = maps.Clone(k.settings)
	k.settings[key] = setting{value: value, line: k.settings[key].line}
}

func mysqlURL(k *keys) string {
	driver := url.Values{}
	for _, name := range []string{"verifyServerCertificate", "requireSSL", "useSSL"} {
		driver.Set(name, strconv.FormatBool(k.flag("jdbc.properties."+name)))
	}
	modes := []string{"", "disabled", "preferred", "required", "verify_ca", "verify_identity"}
	for _, key := range []string{"jdbc.properties.sslMode", "debezium.database.ssl.mode"} {
		if mode := k.choice(key, "", modes...); slices.Index(modes, mode) > slices.Index(modes, driver.Get("sslMode")) {
			driver.Set("sslMode", mode)
		}
	}
	query := url.Values{"timeout": {readConnectTimeout(k).String()}}
	maps.Copy(query, jdbc.MySQLOptions(driver))
	at := url.URL{
		Scheme: "mysql", Host: readAddress(k, "3306"), Path: "/", RawQuery: query.Encode(),
		User: url.UserPassword(k.required("username"), k.text("password", "")),
	}
	return at.String()
}

// readStartMode returns the startup mode, which is one of those of all sources or of earlier. For one of the latter, the section then has
// latest-offset.
func readStartMode(k *keys, earlier ...string) (mode string, at time.Time) {
	const timeKey = "scan.startup.timestamp-millis"
	mode = k.choice(startModeKey, "", append([]string{"initial", "latest-offset", "snapshot"}, earlier...)...)
	if slices.Contains(earlier, mode) {
		k.replace(startModeKey, "latest-offset")
	} else {
		k.replace(startModeKey, mode)
	}
	if mode != "timestamp" {
		k.ignoreNow(timeKey, "'"+startModeKey+"' is not timestamp")
		return mode, at
	}
	text := k.required(timeKey)
	millis, err := strconv.ParseInt(text, 10, 64)
	if text != "" && (err != nil || millis < 0) {
		k.failf(timeKey, "'%s' takes milliseconds since 1970", timeKey)
	}
	return mode, time.UnixMilli(millis)
}

func readBinlogStart(k *keys) database.BinlogStart {
	const prefix = "scan.startup.specific-offset."
	mode, at := readStartMode(k, "earliest-offset", "specific-offset", "timestamp")
	if mode == "earliest-offset" {
		at = time.Unix(0, 0)
	}
	if mode != "specific-offset" {
		k.ignore("'"+startModeKey+"' is not specific-offset", prefix+"*")
		return database.BinlogStart{Time: at}
	}
	start := database.BinlogStart{GTIDs: k.text(prefix+"gtid-set", ""), File: k.text(prefix+"file", "")}
	offset, err := strconv.ParseUint(k.text(prefix+"pos", ""), 10, 32)
	if start.GTIDs == "" && (start.File == "" || err != nil) {
		k.failf(startModeKey, "specific-offset needs '%sgtid-set', or '%[1]sfile' and in '%[1]spos' an offset below 4 GiB", prefix)
	}
	for _, key := range []string{"skip-events", "skip-rows"} {
		k.choice(prefix+key, "a job starts between two transactions", "0")
	}
	start.Offset = uint32(offset)
	return start
}

func (s mysql) typeOf(declared string) types.Type { return s.mapper.MySQL(declared) }
func (s mysql) rounds(declared string) bool       { return s.mapper.RoundsMySQL(declared) }

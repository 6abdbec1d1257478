package pipeline

import (
	"cmp"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
)

// postgres is the system of the source type postgres.
type postgres struct{ relational }

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

func (d *definition) readPostgres(k *keys) {
	d.sourceName, d.withDatabase = k.text("name", "PostgreSQL"), k.flag("table-id.include-database")
	d.system = postgres{readRelational(k)}
	d.readTables(k, "database.schema.table")
	d.capture.Server.URL = d.postgresURL(k)
	d.capture.Slot, d.capture.Publication = k.required("slot.name"), k.text("debezium.publication.name", "")
	if slot := d.capture.Slot; slot != "" && !slotName.MatchString(slot) {
		k.failf("slot.name", "'slot.name' takes 1 to 63 lower-case letters, digits and underscores")
	}
	d.readSnapshot(k)
	d.readMetadata(k)
	k.choice("decoding.plugin.name", "", "pgoutput")
	d.readSchemaChanges(k)
	k.ignore("the slot advances with each checkpoint, also while the tables are idle", "scan.lsn-commit.*")
	k.finish(slices.Concat(snapshotRefusals, sourceRefusals)...)
}

func (d *definition) postgresURL(k *keys) string {
	query := url.Values{}
	for _, name := range []string{"sslmode", "sslrootcert", "sslcert", "sslkey"} {
		if value := cmp.Or(k.text("debezium.database."+name, ""), k.text("jdbc.properties."+name, "")); value != "" {
			query.Set(name, value)
		}
	}
	query.Set("connect_timeout", strconv.Itoa(int(math.Ceil(readConnectTimeout(k).Seconds()))))
	at := url.URL{
		Scheme: "postgres", Host: readAddress(k, "5432"), Path: "/" + d.database, RawQuery: query.Encode(),
		User: url.UserPassword(k.required("username"), k.text("password", "")),
	}
	return at.String()
}
